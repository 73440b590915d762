//go:build integration

package drilltest_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"
	"github.com/onsi/gomega/format"

	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

// failureOf returns the lines of the message with which call ends the test of a fatalRecorder.
func failureOf(call func()) (lines []string) {
	defer func() {
		message, _ := recover().(fatalMessage)
		lines = strings.Split(string(message), "\n")
	}()
	call()
	return nil
}

func TestNoMessageHasRootsPassword(t *testing.T) {
	spec := smallSpec(t)
	spec.Members = 1
	spec.Auth = true
	etcd := drilltest.Start(t, spec)
	member := etcd.Member("m1")
	etcd.Inject(faults.Stop(faults.All))
	_, err := matchers.BeIntact().Match(etcd)
	text := fmt.Sprintln(etcd, err, format.Object([]any{etcd, member, etcd.Outage(), etcd.CopyDirs()}, 0))
	if strings.Contains(text, etcd.Config().Password) || len(text) > 1000 {
		t.Errorf("got a long description, or one with the password:\n%s", text)
	}
}

func TestAPolledQuorumIsObservedAgain(t *testing.T) {
	g := gomega.NewWithT(t)
	spec := smallSpec(t)
	spec.EtcdFlags = "strict-reconfig-check=false"
	etcd := drilltest.Start(t, spec)
	etcd.Inject(faults.Kill(faults.Members("m3")))
	g.Consistently(etcd).Should(matchers.HaveKeptQuorum())
	earlier := etcd.Outage()

	client := value(etcd.Member("m1").Dial(context.Background()))
	defer client.Close()                                                 //nolint:errcheck // every request has returned
	value(client.MemberAdd(t.Context(), []string{"http://127.0.0.1:1"})) // two of four members are no quorum
	g.Eventually(etcd, time.Minute).Should(matchers.HaveLostQuorum())
	g.Expect(etcd).NotTo(matchers.HaveKeptQuorum())
	g.Expect(earlier).To(matchers.HaveKeptQuorum())
}
