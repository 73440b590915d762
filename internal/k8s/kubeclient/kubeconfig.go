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

// kubeconfig is what this package reads of the files of kubectl (https://kubernetes.io/docs/reference/config-api/kubeconfig.v1/).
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

// Cluster says where an API server is, and how it proves its identity.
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

// User says how a client proves its identity.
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

// podFiles is the folder in which Kubernetes gives each pod an account.
const podFiles = "/var/run/secrets/kubernetes.io/serviceaccount/"

// Load returns a client for the cluster that kubectl would use with these values of --kubeconfig and --context. Both may be empty. Without
// a kubeconfig it is the cluster of the pod in which this program runs.
func Load(file, context string) (*Client, error) {
	config, err := readKubeconfigs(file)
	if err != nil {
		return nil, err
	}
	cluster, user, namespace, err := config.choose(context)
	if host := os.Getenv("KUBERNETES_SERVICE_HOST"); err != nil && context == "" && host != "" {
		if _, missing := os.Stat(podFiles + "token"); missing == nil {
			server := "https://" + net.JoinHostPort(host, os.Getenv("KUBERNETES_SERVICE_PORT"))
			cluster, user, err = Cluster{Server: server, CertificateAuthority: podFiles + "ca.crt"}, User{TokenFile: podFiles + "token"}, nil
		}
	}
	if err != nil {
		return nil, err
	}
	client, err := New(cluster, user)
	if err != nil {
		return nil, err
	}
	own, _ := os.ReadFile(podFiles + "namespace") // outside of a pod there is none
	client.Namespace = cmp.Or(namespace, os.Getenv("POD_NAMESPACE"), string(own), "default")
	return client, nil
}

// readKubeconfigs reads this file, or else those that kubectl reads. Of several clusters, users or contexts with one name, the first one
// counts.
func readKubeconfigs(file string) (all kubeconfig, err error) {
	files := []string{file}
	if file == "" {
		home, _ := os.UserHomeDir() // without one there is no file
		files = filepath.SplitList(cmp.Or(os.Getenv("KUBECONFIG"), filepath.Join(home, ".kube", "config")))
	}
	for _, path := range files {
		text, err := os.ReadFile(path)
		if file == "" && (path == "" || errors.Is(err, fs.ErrNotExist)) {
			continue
		}
		var one kubeconfig
		if err == nil {
			err = yaml.Unmarshal(text, &one)
		}
		if err != nil {
			return all, fmt.Errorf("read kubeconfig %s: %w", path, err)
		}
		one.resolve(filepath.Dir(path))
		all.CurrentContext = cmp.Or(all.CurrentContext, one.CurrentContext)
		all.Contexts = append(all.Contexts, one.Contexts...)
		all.Clusters = append(all.Clusters, one.Clusters...)
		all.Users = append(all.Users, one.Users...)
	}
	return all, nil
}

// resolve makes relative paths begin at the folder of the kubeconfig.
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

// choose returns what the context names, or the current one if its name is empty.
func (k *kubeconfig) choose(context string) (cluster Cluster, user User, namespace string, err error) {
	if len(k.Contexts) == 0 {
		return cluster, user, "", errors.New("there is no kubeconfig, and this is no pod; name a file with --kubeconfig or $KUBECONFIG")
	}
	name := cmp.Or(context, k.CurrentContext)
	at := slices.IndexFunc(k.Contexts, func(c namedContext) bool { return c.Name == name })
	if at < 0 {
		var names []string
		for _, one := range k.Contexts {
			names = append(names, one.Name)
		}
		slices.Sort(names)
		missing := "the kubeconfig has no current-context"
		if name != "" {
			missing = fmt.Sprintf("the kubeconfig has no context %q", name)
		}
		return cluster, user, "", fmt.Errorf("%s; choose one with --context: %s", missing, strings.Join(names, ", "))
	}
	chosen := k.Contexts[at].Context
	if at = slices.IndexFunc(k.Users, func(u namedUser) bool { return u.Name == chosen.User }); at >= 0 {
		user = k.Users[at].User
	}
	if at = slices.IndexFunc(k.Clusters, func(c namedCluster) bool { return c.Name == chosen.Cluster }); at < 0 {
		return cluster, user, "", fmt.Errorf("the context %q of the kubeconfig names a cluster that is not in it", name)
	}
	return k.Clusters[at].Cluster, user, chosen.Namespace, nil
}
