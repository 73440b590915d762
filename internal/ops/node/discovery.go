package node

import (
	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/internal/sys/yamlfile"
)

// discoveryFlags lists the flags that make etcd discover its peers, which rules out --initial-cluster (Validate in server/embed/config.go).
// The other --discovery-* flags have no effect without them.
func discoveryFlags() []string {
	return []string{"discovery", "discovery-srv", "discovery-srv-name", "discovery-token", "discovery-endpoints"}
}

// findDiscovery returns the first discovery setting and the file that holds it, or "".
func findDiscovery(flags, variables map[string]word) string {
	for _, name := range discoveryFlags() {
		if flag := flags[name]; flag.text != "" {
			return "--" + name + " in " + flag.origin
		}
		if variable := variables[variableOf(name)]; variable.text != "" {
			return variableOf(name) + " in " + variable.origin
		}
	}
	return ""
}

// findDiscoveryInFile is findDiscovery for etcd's configuration file.
func findDiscoveryInFile(path string) string {
	var file map[string]any
	text, _ := bounded.ReadFile(path, bounded.Text) // readConfigFile has reported any error
	_ = yamlfile.Unmarshal(text, &file)
	for _, name := range append(discoveryFlags(), "discovery-config") {
		if value := file[name]; value != nil && value != "" {
			return name + " in " + shell.Path(path)
		}
	}
	return ""
}
