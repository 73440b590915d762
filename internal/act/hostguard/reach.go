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
	transfers        // it moves files, in a direction that the guard cannot see
	undecided        // that depends on a variable
	changes
)

// hostTools returns the tools that can change a different host, a container or a service.
func hostTools() []string {
	return []string{"systemctl", "service", "ssh", "scp", "sftp", "rsync", "kubectl", "crictl", "docker"}
}

// storageTools returns the clients for object storage. The guard does not read their arguments.
func storageTools() []string {
	return []string{"aws", "az", "gcloud", "gsutil", "mc", "rclone", "s3cmd"}
}

// reachOf judges a command by its operands and its options.
func reachOf(c command) reach {
	most, isHarmless := directionOf(c)
	if most != staysLocal && !isHarmless {
		return changes
	}
	return most
}

// directionOf judges a command by its operands, and reports whether each of its options is known to be harmless.
func directionOf(c command) (_ reach, isHarmless bool) {
	tool := c.tool()
	switch {
	case slices.Contains(storageTools(), tool):
		return transfers, true
	case !slices.Contains(hostTools(), tool):
		return staysLocal, true
	case c.isMention || tool == "service" || tool == "crictl":
		return changes, true
	case tool == "ssh":
		return sshReach(c.args[1:])
	case tool == "kubectl" || tool == "docker":
		return containerReach(c)
	}
	found, operands := harmless(tool).parse(c.args[1:])
	isHarmless = harmless(tool).knows(found)
	switch tool {
	case "systemctl": // with these queries, etcd-drill restore looks for a member
		return downloadsIf(len(operands) > 0 && slices.Contains([]string{"show", "list-units", "list-unit-files"}, operands[0])), isHarmless
	case "rsync":
		return copyReach(operands), isHarmless && hasHarmlessPrograms(found)
	case "scp":
		return copyReach(operands), isHarmless && hasHarmlessSettings(found)
	}
	return sftpReach(c, found, operands), isHarmless && hasHarmlessSettings(found)
}

func downloadsIf(onlyReads bool) reach {
	if onlyReads {
		return downloads
	}
	return changes
}

// localFiles returns the arguments of a transfer that refer to this machine's files.
func (c command) localFiles() []string {
	_, operands := harmless(c.tool()).parse(c.args[1:])
	if !slices.Contains([]string{"scp", "sftp", "rsync"}, c.tool()) && !slices.Contains(operands, "cp") {
		return nil
	}
	return slices.DeleteFunc(operands, remotePath.MatchString)
}

var (
	// remotePath matches an operand such as HOST:/dir, NAMESPACE/POD:dir or rsync://HOST/dir, but not ./a:b.
	remotePath = regexp.MustCompile(`^[^./` + unknown + `][^/:]*(/[^/:]+)?:|^` + unknown + `[^/:]*:`)
	// unknownHost matches an operand that has a variable where its host would be.
	unknownHost = regexp.MustCompile(`^([^./][^/]*)?` + unknown)
)

// copyReach takes the sources of a copy, followed by its destination.
func copyReach(operands []string) reach {
	switch last := len(operands) - 1; {
	case last > 0 && remotePath.MatchString(operands[last]):
		return changes
	case slices.ContainsFunc(operands, remotePath.MatchString):
		return downloads
	case last >= 0 && unknownHost.MatchString(operands[last]) && !strings.HasPrefix(operands[last], unknownLocal):
		return undecided
	}
	return staysLocal
}

// sftpReach judges the batch of commands in c.input.
func sftpReach(c command, found options, operands []string) reach {
	if len(operands) > 1 && !found.has("b") {
		return max(downloads, copyReach(operands))
	}
	if !c.hasInput {
		return undecided
	}
	reading := strings.Fields("bye cd df dir exit get lcd lmkdir lpwd ls lumask mget progress pwd quit reget version")
	most := downloads
	for line := range strings.Lines(c.input) {
		switch words := strings.Fields(strings.ToLower(strings.TrimLeft(line, "-@ \t"))); {
		case len(words) == 0 || strings.HasPrefix(words[0], "#") || slices.Contains(reading, words[0]):
		case words[0] == unknown:
			most = undecided
		default:
			return changes
		}
	}
	return most
}

// cutSSH returns the options of ssh, its destination and its remote command.
func cutSSH(args []string) (found options, destination string, remote []string) {
	ssh := valued(harmless("ssh").valued.short+"DLRWw", "")
	found = options{}
	if args = ssh.cut(args, found); len(args) == 0 {
		return found, "", nil
	}
	return found, args[0], ssh.cut(args[1:], found) // options may also follow the destination
}

func sshReach(args []string) (_ reach, isHarmless bool) {
	found, destination, remote := cutSSH(args)
	isHarmless = harmless("ssh").knows(found) && hasHarmlessSettings(found)
	switch {
	case found.has("V", "G", "Q", "O"): // these do not log in
		return staysLocal, true
	case found.has("s") && slices.Equal(remote, []string{"sftp"}): // as restic and rclone call it
		return transfers, isHarmless
	}
	most := remoteReach(remoteCommands(remote))
	if i := slices.Index(args, unknown); most == changes && destination == unknown { // the variable may hold options instead
		shifted, isHarmless := sshReach(slices.Delete(slices.Clone(args), i, i+1))
		return max(undecided, shifted), isHarmless
	}
	return most, isHarmless
}

// containerReach judges kubectl and docker.
func containerReach(c command) (_ reach, isHarmless bool) {
	flags, found := harmless(c.tool()), options{}
	args := flags.cut(c.args[1:], found)
	if len(args) > 0 && (args[0] == "container" || args[0] == "compose") {
		args = flags.cut(args[1:], found)
	}
	if len(args) == 0 {
		return changes, true
	}
	later, operands := flags.parse(args[1:])
	switch args[0] {
	case unknown:
		return undecided, flags.knows(found)
	case "get":
		return downloads, flags.knows(found) && flags.knows(later)
	case "cp":
		return max(downloads, copyReach(operands)), flags.knows(found) && flags.knows(later)
	case "exec":
		args = flags.cut(args[1:], found)
		isAmbiguous := len(args) > 0 && args[0] == unknown && !slices.Contains(args, "--") // it may hold options, or the container
		if i := slices.Index(args, "--"); i > 0 && c.tool() == "kubectl" {
			flags.cut(args[1:i], found)
			args = args[i:]
		}
		var remote program
		remote.add(command{args: args[min(1, len(args)):]}, 1)
		if most := remoteReach(remote.commands); most != changes || !isAmbiguous {
			return most, flags.knows(found)
		}
		return undecided, flags.knows(found)
	}
	return changes, true
}
