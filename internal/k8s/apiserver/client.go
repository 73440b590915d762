package apiserver

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"
	"sigs.k8s.io/yaml"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubeclient"
)

// Client asks an API server.
type Client struct {
	*kubeclient.Client
	token     string
	authority []byte // PEM
}

// atATime is the number of requests at a time.
const atATime = 8

// collect asks several questions at a time, and returns the answers in the order of the questions.
func collect[Q, A any](ctx context.Context, questions []Q, ask func(context.Context, Q) ([]A, error)) ([]A, error) {
	answers := make([][]A, len(questions))
	work, ctx := errgroup.WithContext(ctx)
	work.SetLimit(atATime)
	for i, question := range questions {
		work.Go(func() (err error) {
			answers[i], err = ask(ctx, question)
			return err
		})
	}
	err := work.Wait()
	return slices.Concat(answers...), err
}

func newClient(url, token string, authority []byte) (*Client, error) {
	client, err := kubeclient.New(kubeclient.Cluster{Server: url, CertificateAuthorityData: authority}, kubeclient.User{Token: token})
	return &Client{client, token, authority}, err
}

// Kubeconfig returns the file with which kubectl reaches the server.
func (c *Client) Kubeconfig() ([]byte, error) {
	type named map[string]any
	return yaml.Marshal(named{
		"apiVersion": "v1", "kind": "Config", "current-context": user,
		"clusters": []named{{"name": user, "cluster": named{"server": c.Server, "certificate-authority-data": c.authority}}},
		"users":    []named{{"name": user, "user": named{"token": c.token}}},
		"contexts": []named{{"name": user, "context": named{"cluster": user, "user": user}}},
	})
}
