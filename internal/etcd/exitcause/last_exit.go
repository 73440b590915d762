package exitcause

import (
	"cmp"
	"regexp"
	"strings"
	"time"
)

var (
	// startLine matches what etcd logs first, and what it logs first if it is embedded.
	startLine = regexp.MustCompile(`^(Running: |(etcdmain: )?etcd Version: |starting an etcd server)`)
	// signalLine matches the messages of etcd 3.5 and later, of etcd 3.4, and of systemd.
	signalLine = regexp.MustCompile(`received signal; shutting down.*"signal": ?"(\w+)"|received (\w+) signal, shutting down|` +
		`Main process exited, code=killed, status=\d+/(\w+)|killed by the (OOM) killer`)
)

// Exit describes how etcd's last run has ended.
type Exit struct {
	// Time is zero if the log shows neither a signal nor a fatal message.
	Time time.Time
	// Signal is the signal that stopped etcd, such as SIGTERM, or "".
	Signal string
	// IsRequested is set if systemd has been asked to stop etcd.
	IsRequested bool
	// Previous is the last earlier exit that was not requested, or zero.
	Previous time.Time
}

// LastExit returns how the last run in etcd's log has ended.
func LastExit(log string) (exit Exit) {
	for now, e := range entries(log) {
		signal := signalIn(e.line)
		switch {
		case startLine.MatchString(e.text):
			if !exit.Time.IsZero() && !exit.IsRequested {
				exit.Previous = exit.Time
			}
			exit = Exit{Previous: exit.Previous}
		case !e.isLogged && strings.HasPrefix(e.text, "Stopping "):
			exit.IsRequested = true
		case exit.Signal == "" && (signal != "" || e.explainsExit()):
			exit.Time = now
			exit.Signal = signal
		}
	}
	return exit
}

// signalIn returns the signal that a line reports, or "".
func signalIn(line string) string {
	match := signalLine.FindStringSubmatch(line)
	if match == nil {
		return ""
	}
	name := cmp.Or(match[1:]...)
	names := map[string]string{"terminated": "SIGTERM", "interrupt": "SIGINT", "OOM": "SIGKILL from the OOM killer"}
	return cmp.Or(names[name], "SIG"+strings.ToUpper(name))
}
