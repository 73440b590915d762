package hostguard

import (
	"slices"
	"strings"
)

// remoteCommands returns the commands that ssh runs for the arguments that follow its destination.
func remoteCommands(args []string) []command {
	var remote program
	remote.addShell(strings.Join(args, " "), command{}, 1)
	return slices.DeleteFunc(remote.commands, func(c command) bool { return c.isMention || c.isGuess })
}

// remoteReach judges the commands that run on a different host. They must read a file, and do nothing else.
func remoteReach(commands []command) reach {
	most := staysLocal
	for _, c := range commands {
		if c.writes {
			return changes
		}
		if !c.isMention && !c.isGuess { // the command that they were taken from counts
			most = max(most, fileReach(c))
		}
	}
	if most == staysLocal {
		return changes
	}
	return most
}

// fileReach judges one remote command. A command that is not known to be a part of a download changes the host.
func fileReach(c command) reach {
	if len(c.args) == 0 || c.code() != "" { // the commands of that code follow
		return staysLocal
	}
	tool, args := c.tool(), c.args[1:]
	if tool == "tar" && len(args) > 0 && !strings.HasPrefix(args[0], "-") { // its first options need no dash
		args = append([]string{"-" + args[0]}, args[1:]...)
	}
	found, operands := harmlessRemotely(tool).parse(args)
	isHarmless := harmlessRemotely(tool).knows(found)
	switch tool {
	case unknown:
		return undecided
	case "cd", "set", "umask", "echo", "printf", "true", "exit", "grep", "cut", "tr", "wc", "basename":
		return staysLocal
	case "sort":
		return staysLocalIf(isHarmless)
	case "date": // any other operand sets the clock
		return staysLocalIf(isHarmless && !slices.ContainsFunc(operands, func(operand string) bool { return !strings.HasPrefix(operand, "+") }))
	case "cat", "zcat", "head", "tail", "ls", "stat", "readlink", "test", "[", "sha256sum", "md5sum", "git-upload-pack":
		return downloads
	case "base64":
		return downloadsIf(!found.has("o", "output"))
	case "gzip", "gunzip", "xz", "zstd":
		return downloadsIf(isHarmless && (found.has("c", "stdout") || len(operands) == 0))
	case "tar":
		writesFile := slices.ContainsFunc(found.values("f", "file"), func(file string) bool { return file != "-" })
		return downloadsIf(isHarmless && found.has("c", "create") && !writesFile)
	case "dd":
		return downloadsIf(!slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "of=") }))
	case "rsync": // as a local rsync calls it that no stand-in has seen
		found, _ = harmless(tool).parse(slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return arg == "--server" }))
		isSender := found.has("sender")
		delete(found, "sender")
		return downloadsIf(isSender && harmless(tool).knows(found))
	case "scp":
		return downloadsIf(found.has("f") && !found.has("t"))
	case "find":
		return downloadsIf(isHarmlessFind(args))
	case "borg":
		return max(transfers, downloadsIf(slices.Contains(args, "serve")))
	}
	return changes
}

func staysLocalIf(onlyPrints bool) reach {
	if onlyPrints {
		return staysLocal
	}
	return changes
}
