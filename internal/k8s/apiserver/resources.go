package apiserver

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
)

// Resource is a kind of objects that the server can list.
type Resource struct {
	Group, Version string // of which the objects are read
	Name, Kind     string
	Namespaced     bool
}

// String names the resource as kubectl does, for example "widgets.shop.example".
func (r Resource) String() string {
	if r.Group == "" {
		return r.Name
	}
	return r.Name + "." + r.Group
}

// path returns the path of the resource, or of one object.
func (r Resource) path(namespace, name string) string {
	path := groupVersion{r.Group, r.Version}.path()
	if namespace != "" {
		path += "/namespaces/" + namespace
	}
	path += "/" + r.Name
	if name != "" {
		path += "/" + name
	}
	return path
}

// groupVersion is one version of a group, with its place in the order of the server.
type groupVersion struct{ group, version string }

func (v groupVersion) path() string {
	if v.group == "" {
		return "/api/" + v.version
	}
	return "/apis/" + v.group + "/" + v.version
}

// versions returns all versions that the server has, the preferred one of each group first.
func (c *Client) versions(ctx context.Context) ([]groupVersion, error) {
	all := []groupVersion{{"", "v1"}}
	var groups struct {
		Groups []struct {
			Name             string
			Versions         []struct{ Version string }
			PreferredVersion struct{ Version string }
		}
	}
	if err := c.Get(ctx, "/apis", &groups); err != nil {
		return nil, fmt.Errorf("list API groups: %w", err)
	}
	for _, g := range groups.Groups {
		all = append(all, groupVersion{g.Name, g.PreferredVersion.Version})
		for _, v := range g.Versions {
			if v.Version != g.PreferredVersion.Version {
				all = append(all, groupVersion{g.Name, v.Version})
			}
		}
	}
	return all, nil
}

// Resources returns everything that the server can list, each once: custom resources in the version in which they are stored, because
// another one may need a webhook. Groups of other API servers, which nobody can ask here, are left out.
func (c *Client) Resources(ctx context.Context) ([]Resource, error) {
	versions, err := c.versions(ctx)
	if err != nil {
		return nil, err
	}
	found, err := collect(ctx, versions, c.resourcesOf)
	if err != nil {
		return nil, err
	}
	definitions, err := c.definitions(ctx)
	if err != nil {
		return nil, err
	}
	var all []Resource
	known := map[string]bool{}
	for _, r := range found {
		r.Version = cmp.Or(definitions[r.String()], r.Version)
		if !known[r.String()] {
			known[r.String()] = true
			all = append(all, r)
		}
	}
	return all, nil
}

// resourcesOf returns none for a group that does not answer.
func (c *Client) resourcesOf(ctx context.Context, v groupVersion) (all []Resource, err error) {
	var list struct {
		Resources []struct {
			Name, Kind string
			Namespaced bool
			Verbs      []string
		}
	}
	if err := c.Get(ctx, v.path(), &list); err != nil {
		return nil, ctx.Err()
	}
	for _, r := range list.Resources {
		// Component statuses are stored nowhere. To list them, the server calls the controller manager and the scheduler of this machine.
		if slices.Contains(r.Verbs, "list") && !strings.Contains(r.Name, "/") && r.Name != "componentstatuses" {
			all = append(all, Resource{Group: v.group, Version: v.version, Name: r.Name, Kind: r.Kind, Namespaced: r.Namespaced})
		}
	}
	return all, nil
}

// definitions returns the versions in which the objects of custom resources are stored, if they are served.
func (c *Client) definitions(ctx context.Context) (map[string]string, error) {
	var list struct {
		Items []struct {
			Metadata struct{ Name string }
			Spec     struct {
				Versions []struct {
					Name            string
					Served, Storage bool
				}
			}
		}
	}
	if err := c.Get(ctx, "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", &list); err != nil {
		return nil, fmt.Errorf("list definitions of custom resources: %w", err)
	}
	found := map[string]string{}
	for _, d := range list.Items {
		for _, v := range d.Spec.Versions {
			if v.Storage && v.Served {
				found[d.Metadata.Name] = v.Name
			}
		}
	}
	return found, nil
}
