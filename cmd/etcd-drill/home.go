package main

import "strings"

// expandHome replaces ~ with the home directory in flags such as --out=~/report and --etcd=~/old,~/new, where shells do not expand it.
func expandHome(proc *process, args []string) []string {
	home := proc.getenv("HOME")
	if home == "" {
		return args
	}
	replacer := strings.NewReplacer("=~/", "="+home+"/", ",~/", ","+home+"/", " ~/", " "+home+"/")
	var expanded []string
	for i, arg := range args {
		if arg == "--" { // the remaining arguments are not flags, and may belong to another command
			return append(expanded, args[i:]...)
		}
		if strings.HasPrefix(arg, "--") && !strings.HasPrefix(arg, "--canary=") { // --canary takes a key, not a path
			arg = replacer.Replace(arg)
		}
		expanded = append(expanded, arg)
	}
	return expanded
}
