package hostguard

import (
	"slices"
	"strings"
)

// harmless returns the options with which a tool's download or query changes nothing on the other host. Any other option may, such as
// rsync's --remove-source-files, or may take a value that the guard would mistake for an operand.
func harmless(tool string) grammar {
	switch tool {
	case "ssh":
		return grammar{optionSet{short: "BbcEeFIiJlmOoPpQS"}, optionSet{short: "46AaCGKknqsTtVvXxYy"}}
	case "scp":
		return grammar{optionSet{short: "cFiJloPX"}, optionSet{short: "346ABCOpqRrsTv"}}
	case "sftp":
		return grammar{optionSet{short: "BbcFiJloPRX"}, optionSet{short: "46AaCfNpqrv"}}
	case "rsync":
		return grammar{
			optionSet{"BefT", "address backup-dir block-size bwlimit checksum-choice chmod chown compare-dest compress-choice compress-level " +
				"contimeout copy-dest exclude exclude-from files-from filter include include-from info link-dest log-file log-file-format " +
				"max-delete max-size min-size modify-window out-format partial-dir password-file port rsh rsync-path suffix temp-dir timeout"},
			optionSet{"0468AabCcDdEFgHhIiJKkLlmNnOoPpqRrSstUuVvWXxyz", "acls append append-verify archive backup checksum compress " +
				"copy-dirlinks copy-links del delay-updates delete delete-after delete-before delete-delay delete-during delete-excluded " +
				"devices dirs dry-run existing force from0 fsync group hard-links help human-readable ignore-existing ignore-missing-args " +
				"ignore-times inplace ipv4 ipv6 itemize-changes keep-dirlinks links list-only mkpath no-g no-group no-motd no-o no-owner " +
				"no-p no-perms no-relative no-times numeric-ids omit-dir-times one-file-system owner partial perms progress protect-args " +
				"prune-empty-dirs quiet recursive relative safe-links secluded-args size-only sparse specials stats times update verbose " +
				"version whole-file xattrs"},
		}
	case "kubectl":
		return grammar{
			optionSet{"cfLlnosv", "as as-group cache-dir certificate-authority chunk-size client-certificate client-key cluster container " +
				"context field-selector filename kubeconfig label-columns namespace output pod-running-timeout raw request-timeout " +
				"retries selector server sort-by subresource template tls-server-name token user"},
			optionSet{"Aiqtw", "all-namespaces ignore-not-found insecure-skip-tls-verify no-headers no-preserve quiet show-kind " +
				"show-labels stdin tty watch"},
		}
	case "docker":
		return grammar{
			optionSet{"cefHlpuw", "config context env env-file file host index log-level project-directory project-name tlscacert " +
				"tlscert tlskey user workdir"},
			optionSet{"aiLqTt", "archive follow-link interactive no-TTY no-tty quiet tls tlsverify tty"},
		}
	case "systemctl":
		return grammar{
			optionSet{"HMPpt", "host machine property state type"},
			optionSet{"alq", "all full no-legend no-pager plain quiet system user value"},
		}
	}
	return harmlessRemotely(tool)
}

// harmlessRemotely is like harmless, for those commands on the other host that can also write.
func harmlessRemotely(tool string) grammar {
	switch tool {
	case "sort":
		return grammar{optionSet{"kt", "field-separator key"}, optionSet{"bdfghnrsuVz", "numeric-sort reverse unique version-sort"}}
	case "date":
		return grammar{optionSet{"dr", "date reference"}, optionSet{"IRu", "iso-8601 utc"}}
	case "gzip", "gunzip", "xz", "zstd":
		return grammar{optionSet{"T", "threads"}, optionSet{"0123456789cdfknq", "best decompress fast keep quiet stdout"}}
	case "tar":
		return grammar{
			optionSet{"Cf", "directory exclude file strip-components"},
			optionSet{"chJjPpSvz", "bzip2 create dereference gzip numeric-owner sparse verbose xz zstd"},
		}
	}
	return grammar{}
}

// hasHarmlessSettings reports whether the values of ssh's -o only affect how it connects.
func hasHarmlessSettings(found options) bool {
	keywords := strings.Fields("addressfamily batchmode certificatefile checkhostip ciphers clearallforwardings compression " +
		"connectionattempts connecttimeout controlmaster controlpath controlpersist forwardagent forwardx11 globalknownhostsfile " +
		"gssapiauthentication hostkeyalgorithms hostkeyalias hostname identitiesonly identityagent identityfile " +
		"kbdinteractiveauthentication kexalgorithms loglevel macs numberofpasswordprompts passwordauthentication port " +
		"preferredauthentications proxyjump pubkeyacceptedalgorithms pubkeyacceptedkeytypes pubkeyauthentication requesttty sendenv " +
		"serveralivecountmax serveraliveinterval stricthostkeychecking tcpkeepalive updatehostkeys user userknownhostsfile")
	return !slices.ContainsFunc(found["o"], func(setting string) bool {
		words := tokens(strings.ToLower(setting))
		return len(words) == 0 || words[0] != unknown && !slices.Contains(keywords, words[0])
	})
}

// hasHarmlessPrograms reports whether rsync's options start nothing but a plain ssh on this host, and rsync on the other one.
func hasHarmlessPrograms(found options) bool {
	runsOnly := func(tool string, values []string) bool {
		return !slices.ContainsFunc(values, func(value string) bool {
			commands := remoteCommands([]string{value})
			if len(commands) != 1 || commands[0].tool() != tool {
				return value != unknown
			}
			given, operands := harmless(tool).parse(commands[0].args[1:])
			operands = slices.DeleteFunc(operands, func(operand string) bool { return operand == unknown })
			return len(operands) > 0 || !harmless(tool).knows(given) || !hasHarmlessSettings(given)
		})
	}
	return runsOnly("ssh", found.values("e", "rsh")) && runsOnly("rsync", found["rsync-path"])
}

// isHarmlessFind reports whether find only selects files and prints their names.
func isHarmlessFind(args []string) bool {
	withValue := strings.Fields("-amin -atime -cmin -ctime -iname -ipath -maxdepth -mindepth -mmin -mtime -name -newer -newermt -path " +
		"-printf -regex -size -type -user")
	without := strings.Fields("-a -and -daystart -empty -H -L -ls -not -o -or -P -print -print0 -prune -quit -xdev")
	for i := 0; i < len(args); i++ {
		if slices.Contains(withValue, args[i]) {
			i++
		} else if strings.HasPrefix(args[i], "-") && !slices.Contains(without, args[i]) {
			return false
		}
	}
	return true
}
