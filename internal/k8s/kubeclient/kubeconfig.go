package kubeclient

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"
)

// kubeconfig is the subset of a kubeconfig file that this package reads (https://kubernetes.io/docs/reference/config-api/kubeconfig.v1/).
type kubeconfig struct {
	CurrentContext string `json:"current-context"`
	Contexts       []namedContext
	Clusters       []namedCluster
	Users          []namedUser
}

type namedContext struct {
	Name    string
	Context struct{ Cluster, User, Namespace string }
}

type namedCluster struct {
	Name    string
	Cluster Cluster
}

type namedUser struct {
	Name string
	User User
}

// Cluster holds an API server's address and the settings for verifying its certificate.
type Cluster struct {
	Server                   string      `json:"server"`
	TLSServerName            string      `json:"tls-server-name"`
	InsecureSkipTLSVerify    bool        `json:"insecure-skip-tls-verify"`
	CertificateAuthority     string      `json:"certificate-authority"`
	CertificateAuthorityData []byte      `json:"certificate-authority-data"`
	ProxyURL                 string      `json:"proxy-url"`
	Extensions               []extension `json:"extensions"`
}

type extension struct {
	Name      string
	Extension any
}

// User holds a client's credentials.
type User struct {
	ClientCertificate     string                 `json:"client-certificate"`
	ClientCertificateData []byte                 `json:"client-certificate-data"`
	ClientKey             string                 `json:"client-key"`
	ClientKeyData         []byte                 `json:"client-key-data"`
	Token                 string                 `json:"token"`
	TokenFile             string                 `json:"tokenFile"`
	Username              string                 `json:"username"`
	Password              string                 `json:"password"`
	Impersonate           string                 `json:"as"`
	ImpersonateUID        string                 `json:"as-uid"`
	ImpersonateGroups     []string               `json:"as-groups"`
	ImpersonateExtra      map[string][]string    `json:"as-user-extra"`
	AuthProvider          *struct{ Name string } `json:"auth-provider"`
	Exec                  *plugin                `json:"exec"`
}

// serviceAccountDir is the directory in which Kubernetes mounts a pod's service account.
const serviceAccountDir = "/var/run/secrets/kubernetes.io/serviceaccount/"

// Load returns a client for the cluster that kubectl would use with these values of --kubeconfig and --context. Both may be empty. Without
// a kubeconfig, Load uses the service account of the pod that this process runs in.
func Load(file, context string) (*Client, error) {
	config, err := readKubeconfigs(file)
	if err != nil {
		return nil, err
	}
	cluster, user, namespace, err := config.choose(context)
	if err != nil && context == "" && isInPod() {
		server := "https://" + net.JoinHostPort(os.Getenv("KUBERNETES_SERVICE_HOST"), os.Getenv("KUBERNETES_SERVICE_PORT"))
		cluster = Cluster{Server: server, CertificateAuthority: serviceAccountDir + "ca.crt"}
		user = User{TokenFile: serviceAccountDir + "token"}
		err = nil
	}
	if err != nil {
		return nil, err
	}
	client, err := New(cluster, user)
	if err != nil {
		return nil, err
	}
	podNamespace, _ := os.ReadFile(serviceAccountDir + "namespace") // exists only in a pod
	client.Namespace = cmp.Or(namespace, os.Getenv("POD_NAMESPACE"), string(podNamespace), "default")
	return client, nil
}

// isInPod reports whether this process runs in a pod that has a service account token.
func isInPod() bool {
	if os.Getenv("KUBERNETES_SERVICE_HOST") == "" {
		return false
	}
	_, err := os.Stat(serviceAccountDir + "token")
	return err == nil
}

// readKubeconfigs reads the file or, if file is empty, merges the files that kubectl would read. If several clusters, users or contexts
// have the same name, the first one wins.
func readKubeconfigs(file string) (merged kubeconfig, err error) {
	files := []string{file}
	if file == "" {
		home, _ := os.UserHomeDir() // without a home directory, the file is not found
		files = filepath.SplitList(cmp.Or(os.Getenv("KUBECONFIG"), filepath.Join(home, ".kube", "config")))
	}
	for _, path := range files {
		text, err := os.ReadFile(path)
		missing := path == "" || errors.Is(err, fs.ErrNotExist)
		if missing && file == "" {
			continue // only an explicitly specified file must exist
		}
		var config kubeconfig
		if err == nil {
			err = yaml.Unmarshal(text, &config)
		}
		if err != nil {
			return merged, fmt.Errorf("read kubeconfig %s: %w", path, err)
		}
		config.resolve(filepath.Dir(path))
		merged.CurrentContext = cmp.Or(merged.CurrentContext, config.CurrentContext)
		merged.Contexts = append(merged.Contexts, config.Contexts...)
		merged.Clusters = append(merged.Clusters, config.Clusters...)
		merged.Users = append(merged.Users, config.Users...)
	}
	return merged, nil
}

// resolve interprets relative paths as relative to dir, the kubeconfig's directory.
func (k *kubeconfig) resolve(dir string) {
	var paths []*string
	for i := range k.Clusters {
		paths = append(paths, &k.Clusters[i].Cluster.CertificateAuthority)
	}
	for i := range k.Users {
		user := &k.Users[i].User
		paths = append(paths, &user.ClientCertificate, &user.ClientKey, &user.TokenFile)
		if user.Exec != nil && strings.Contains(user.Exec.Command, "/") {
			paths = append(paths, &user.Exec.Command)
		}
	}
	for _, path := range paths {
		if *path != "" && !filepath.IsAbs(*path) {
			*path = filepath.Join(dir, *path)
		}
	}
}

// choose returns the cluster, user and namespace of the context, or of the current context if the name is empty.
func (k *kubeconfig) choose(context string) (cluster Cluster, user User, namespace string, err error) {
	if len(k.Contexts) == 0 {
		return cluster, user, "", errors.New("no kubeconfig found, and not running in a pod; specify a file with --kubeconfig or $KUBECONFIG")
	}
	name := cmp.Or(context, k.CurrentContext)
	i := slices.IndexFunc(k.Contexts, func(c namedContext) bool { return c.Name == name })
	if i < 0 {
		var names []string
		for _, c := range k.Contexts {
			names = append(names, c.Name)
		}
		slices.Sort(names)
		problem := "the kubeconfig has no current-context"
		if name != "" {
			problem = fmt.Sprintf("the kubeconfig has no context %q", name)
		}
		return cluster, user, "", fmt.Errorf("%s; choose one with --context: %s", problem, strings.Join(names, ", "))
	}
	entry := k.Contexts[i].Context
	if i = slices.IndexFunc(k.Users, func(u namedUser) bool { return u.Name == entry.User }); i >= 0 {
		user = k.Users[i].User
	}
	if i = slices.IndexFunc(k.Clusters, func(c namedCluster) bool { return c.Name == entry.Cluster }); i < 0 {
		return cluster, user, "", fmt.Errorf("kubeconfig context %q refers to an undefined cluster", name)
	}
	return k.Clusters[i].Cluster, user, entry.Namespace, nil
}
