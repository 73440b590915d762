package main

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

const (
	testNameFlag = "test-name"
	maxTestName  = 200 // characters
)

// testNaming is the user's name for a command's tests.
type testNaming struct {
	name string
	// explores is set if the command also varies the cluster, so that runs with the same disaster do not repeat each other.
	explores bool
}

func addTestNameFlag(flags *pflag.FlagSet) {
	flags.String(testNameFlag, "", "name of the test on the summary page, where a run replaces the earlier runs with the same name")
}

// parseTestName reads --test-name, if the command has that flag.
func parseTestName(flags *pflag.FlagSet) (testNaming, error) {
	if !flags.Changed(testNameFlag) {
		return testNaming{}, nil
	}
	name := flags.Lookup(testNameFlag).Value.String()
	if err := checkTestName(name); err != nil {
		return testNaming{}, usage(fmt.Errorf("invalid --%s %.60q: %w", testNameFlag, name, err))
	}
	return testNaming{name: name, explores: flags.Changed("duration")}, nil
}

// checkTestName returns an error unless the name is one short line of text.
func checkTestName(name string) error {
	switch {
	case strings.TrimSpace(name) == "":
		return errors.New("it is empty")
	case !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl):
		return errors.New("it must be one line of UTF-8 text, without control characters")
	case utf8.RuneCountInString(name) > maxTestName:
		return fmt.Errorf("it has %d characters, but the limit is %d", utf8.RuneCountInString(name), maxTestName)
	}
	return nil
}

// apply returns the test with the name, if there is one.
func (n testNaming) apply(test report.Test) report.Test {
	test = test.Named(n.name)
	isNamedByFault := test.Part != "" && test.Disaster == "" && test.Scenario == ""
	if n.explores && isNamedByFault {
		test.Part = strings.Join([]string{test.Part, test.Members, test.Etcd, test.Options}, "; ")
	}
	return test
}
