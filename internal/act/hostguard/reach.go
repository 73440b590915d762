package hostguard

import (
	"regexp"
	"slices"
	"strings"
)

// reach is what a command does to a different host, a container or a service. A larger value includes the smaller ones.
type reach int

const (
	staysLocal reach = iota
	downloads        // it only reads
	undecided        // that depends on a variable
	uploads          // it only writes files, outside etcd's usual directories
	controls
)

// hostTools returns the tools whose reach can be more than staysLocal.
func hostTools() []string {
	return []string{"systemctl", "service", "ssh", "scp", "sftp", "rsync", "kubectl", "crictl", "docker"}
}

func isHostTool(word string) bool {
	return slices.Contains(hostTools(), command{args: []string{word}}.tool())
}

func reachOf(c command) reach {
	switch c.tool() {
	case "systemctl": // with these queries, etcd-drill restore looks for a member
		verb := valued{"HMPpt", "host machine property type"}.operands(c.args[1:])
		return downloadsIf(len(verb) > 0 && slices.Contains([]string{"show", "list-units", "list-unit-files"}, verb[0]), controls)
	case "service", "crictl":
		return controls
	case "ssh":
		return sshReach(c.args[1:])
	case "scp", "rsync":
		if slices.Contains(c.args, "--remove-source-files") {
			return controls
		}
		return copyReach(copyOptions(c.tool()).operands(c.args[1:]))
	case "sftp":
		return sftpReach(c)
	case "kubectl", "docker":
		return containerReach(c)
	}
	return staysLocal
}

// localFiles returns the arguments of a download that refer to this machine's files.
func (c command) localFiles() []string {
	operands := copyOptions(c.tool()).operands(c.args[1:])
	isCopy := slices.Contains([]string{"scp", "sftp", "rsync"}, c.tool()) || slices.Contains(operands, "cp")
	if last := len(operands) - 1; isCopy && last >= 0 && !remotePath.MatchString(operands[last]) {
		return operands[last:]
	}
	return nil
}

func copyOptions(tool string) valued {
	switch tool {
	case "rsync":
		return valued{"BefMT", "bwlimit chmod chown exclude exclude-from files-from filter include link-dest log-file password-file port " +
			"rsh rsync-path timeout"}
	case "sftp":
		return valued{short: "BbcDFiJloPRSsX"}
	case "kubectl":
		return valued{"cnsv", "as cluster container context kubeconfig namespace request-timeout retries server token user"}
	case "docker":
		return valued{"cefHlpuw", "config context env env-file file host log-level user workdir"}
	}
	return valued{short: "cDFiJloPSX"}
}

// remotePath matches an operand such as HOST:/dir, NAMESPACE/POD:dir or rsync://HOST/dir, but not ./a:b.
var remotePath = regexp.MustCompile(`^[^./` + unknown + `][^/:]*(/[^/:]+)?:|^` + unknown + `[^/:]*:`)

// copyReach takes the sources of a copy, followed by its destination.
func copyReach(operands []string) reach {
	switch last := len(operands) - 1; {
	case last > 0 && remotePath.MatchString(operands[last]):
		return uploadTo(operands[last])
	case slices.ContainsFunc(operands, remotePath.MatchString):
		return downloads
	}
	return staysLocal
}

func uploadTo(paths ...string) reach {
	if usualDir(paths) != "" {
		return controls
	}
	return uploads
}

// sftpReach judges the batch of commands in c.input.
func sftpReach(c command) reach {
	most := downloads
	for line := range strings.Lines(c.input) {
		words := tokens(strings.TrimLeft(line, "-@ \t"))
		if len(words) == 0 {
			continue
		}
		switch strings.ToLower(words[0]) {
		case "put", "mput", "reput", "mkdir", "rename", "ln", "symlink", "chmod", "chown", "chgrp", "cp", "copy":
			most = max(most, uploadTo(slices.Concat(c.args, tokens(c.input))...))
		case "rm", "rmdir":
			most = controls
		}
	}
	return most
}

// cutSSH returns the options of ssh, its destination and its remote command.
func cutSSH(args []string) (found options, destination string, remote []string) {
	ssh := valued{short: "BbcDEeFIiJLlmOoPpQRSWw"}
	if found, args = ssh.cut(args); len(args) == 0 {
		return found, "", nil
	}
	later, remote := ssh.cut(args[1:]) // options may also follow the destination
	for name, value := range later {
		found[name] = value
	}
	return found, args[0], remote
}

func sshReach(args []string) reach {
	found, destination, remote := cutSSH(args)
	switch {
	case found.has("V", "G", "Q", "O"): // these do not log in
		return staysLocal
	case found.has("s") && slices.Equal(remote, []string{"sftp"}): // as restic and rclone call it
		return downloads
	}
	most := remoteReach(remoteCommands(remote))
	if i := slices.Index(args, unknown); most == controls && destination == unknown { // the variable may hold options instead
		return min(most, max(undecided, sshReach(slices.Delete(slices.Clone(args), i, i+1))))
	}
	return most
}

// remoteCommands returns the commands that ssh runs for the arguments that follow its destination.
func remoteCommands(args []string) []command {
	var remote program
	remote.addShell(strings.Join(args, " "), command{}, 1)
	return remote.commands
}

// containerReach judges kubectl and docker.
func containerReach(c command) reach {
	flags := copyOptions(c.tool())
	_, args := flags.cut(c.args[1:])
	if len(args) > 0 && (args[0] == "container" || args[0] == "compose") {
		_, args = flags.cut(args[1:])
	}
	if len(args) == 0 {
		return controls
	}
	switch args[0] {
	case unknown:
		return undecided
	case "get":
		return downloads
	case "cp":
		return max(downloads, copyReach(flags.operands(args[1:])))
	case "exec":
		_, args = flags.cut(args[1:])
		isAmbiguous := len(args) > 0 && args[0] == unknown && !slices.Contains(args, "--") // it may hold options, or the container
		if i := slices.Index(args, "--"); i >= 0 && c.tool() == "kubectl" {
			args = args[i:]
		}
		if len(args) < 2 {
			return controls
		}
		var remote program
		remote.add(command{args: args[1:]}, 1)
		if most := remoteReach(remote.commands); most != controls || !isAmbiguous {
			return most
		}
		return undecided
	}
	return controls
}

// remoteReach judges the commands that run on a different host. They must transfer a file, and do nothing else.
func remoteReach(commands []command) reach {
	most := staysLocal
	var words []string
	for _, c := range commands {
		most = max(most, fileReach(c))
		if c.writes {
			most = max(most, uploads)
		}
		words = slices.Concat(words, c.args, c.values)
	}
	switch most {
	case staysLocal:
		return controls
	case uploads:
		return uploadTo(words...)
	}
	return most
}

// fileReach judges one remote command. A command that is not known to be a part of a transfer controls the host.
func fileReach(c command) reach {
	if len(c.args) == 0 || c.code() != "" { // the commands of that code follow
		return staysLocal
	}
	found, operands := valued{short: "C"}.cut(c.args[1:])
	has := func(prefixes ...string) bool {
		return slices.ContainsFunc(c.args[1:], func(arg string) bool {
			return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(arg, prefix) })
		})
	}
	switch c.tool() {
	case unknown:
		return undecided
	case "cd", "set", "umask", "echo", "printf", "true", "exit", "sort", "grep", "cut", "tr", "wc", "basename", "date":
		return staysLocal
	case "cat", "zcat", "base64", "head", "tail", "ls", "stat", "readlink", "test", "[", "sha256sum", "md5sum", "git-upload-pack":
		return downloads
	case "tee", "mkdir", "mv", "ln", "chmod", "touch", "sync":
		return uploads
	case "gzip", "gunzip", "xz", "zstd":
		return downloadsIf(found.has("c", "stdout") || len(operands) == 0, uploads)
	case "tar":
		return downloadsIf(found.has("c", "create") || len(operands) > 0 && strings.HasPrefix(operands[0], "c"), uploads)
	case "dd":
		return downloadsIf(!has("of="), uploads)
	case "rsync":
		return max(downloadsIf(has("--server"), controls), downloadsIf(has("--sender"), uploads))
	case "scp":
		return max(downloadsIf(found.has("f", "t"), controls), downloadsIf(found.has("f"), uploads))
	case "find":
		return downloadsIf(!has("-delete", "-exec", "-ok"), controls)
	case "borg":
		return downloadsIf(has("serve"), controls)
	case "etcdctl":
		return downloadsIf(strings.Contains(strings.Join(c.args, " "), " snapshot save "), controls)
	}
	return controls
}

func downloadsIf(onlyReads bool, otherwise reach) reach {
	if onlyReads {
		return downloads
	}
	return otherwise
}
