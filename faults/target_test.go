package faults

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
)

func TestQuorumTargetSize(t *testing.T) {
	for n := 1; n <= harness.MaxMembers; n++ {
		size, err := Quorum.Size(n)
		if err != nil {
			t.Fatal(err)
		}
		if remaining := n - size; remaining >= harness.QuorumOf(n) {
			t.Errorf("cluster size %d: got %d victims, but the remaining %d members still have quorum", n, size, remaining)
		}
		if remaining := n - size + 1; remaining < harness.QuorumOf(n) {
			t.Errorf("cluster size %d: got %d victims, but one fewer would be enough", n, size)
		}
		if !Quorum.CostsQuorum(n) || !All.CostsQuorum(n) {
			t.Errorf("cluster size %d: CostsQuorum is false for Quorum or All, want true", n)
		}
	}
}

func TestMinorityTargetSize(t *testing.T) {
	for n := 1; n <= harness.MaxMembers; n++ {
		size, err := Minority.Size(n)
		if n < 3 {
			if !errors.Is(err, ErrNoVictim) {
				t.Errorf("cluster size %d: got %d, %v, want ErrNoVictim", n, size, err)
			}
			continue
		}
		quorum, _ := Quorum.Size(n)
		if err != nil || size != quorum-1 || Minority.CostsQuorum(n) {
			t.Errorf("cluster size %d: got %d, %v, want %d victims and no loss of quorum", n, size, err, quorum-1)
		}
	}
}

func TestCountAndParseTarget(t *testing.T) {
	if _, err := Count(4).Size(3); !errors.Is(err, ErrTooMany) {
		t.Errorf("4 of 3 members: got %v, want ErrTooMany", err)
	}
	if size, err := Count(3).Size(3); size != 3 || err != nil {
		t.Errorf("3 of 3 members: got %d, %v, want 3", size, err)
	}
	for _, text := range []string{"", "0", "-1", "some", "1.5"} {
		if target, err := ParseTarget(text); err == nil {
			t.Errorf("ParseTarget(%q) = %q, want an error", text, target)
		}
	}
	for _, text := range []string{"quorum", "minority", "all", "leader", "2"} {
		if target, err := ParseTarget(text); err != nil || string(target) != text {
			t.Errorf("ParseTarget(%q) = %q, %v, want the same text", text, target, err)
		}
	}
}

func TestChooseIsDeterministic(t *testing.T) {
	names := []string{"m1", "m2", "m3", "m4", "m5"}
	choose := func(seed uint64) []string {
		victims, err := Quorum.Choose(names, rand.New(rand.NewPCG(seed, 1)))
		if err != nil {
			t.Fatal(err)
		}
		return victims
	}
	seen := map[string]bool{}
	for seed := range uint64(200) {
		first := choose(seed)
		again := choose(seed)
		if !slices.Equal(first, again) {
			t.Fatalf("seed %d chose %v and then %v, want the same victims", seed, first, again)
		}
		if len(first) != 3 || !slices.IsSorted(first) {
			t.Fatalf("seed %d chose %v, want 3 victims in member order", seed, first)
		}
		for _, name := range first {
			seen[name] = true
		}
	}
	if len(seen) != len(names) {
		t.Errorf("200 seeds chose only %v, want every member", seen)
	}
}

func TestParse(t *testing.T) {
	_, err := Parse("meteor", All)
	if err == nil {
		t.Fatal("got no error for an unknown fault, want one")
	}
	for _, name := range append(Names(), "pause,kill") {
		if fault, parseErr := Parse(name, All); parseErr != nil || fault.Name() != name {
			t.Errorf("Parse(%q) = %v, %v, want a fault with that name", name, fault, parseErr)
		}
	}
	want := `unknown fault "meteor": choose one of ` +
		`crash-loop, damage, damage-log, damage-values, expire-cert, fail-disk, full-disk, hang-disk, isolate, kill, lag, lose-node, ` +
		`lose-power, lossy-network, partition, pause, roll, slow-disk, slow-network, stop, tear-log, wipe`
	if err.Error() != want {
		t.Errorf("got error %q, want %q", err, want)
	}
}

func TestNamedMembersAndFollower(t *testing.T) {
	names := []string{"m1", "m2", "m3"}
	pick := rand.New(rand.NewPCG(1, 1))
	target, err := ParseTarget("m3,m1,m3")
	if got, _ := target.Choose(names, pick); err != nil || !slices.Equal(got, []string{"m1", "m3"}) || !target.CostsQuorum(3) {
		t.Errorf("got %v, %v, want m1 and m3, which are a majority", got, err)
	}
	if got, err := Members("m4").Choose(names, pick); err == nil {
		t.Errorf("got %v for a member that does not exist", got)
	}
	if _, err := Follower.Size(1); !errors.Is(err, ErrNoVictim) || Follower.CostsQuorum(3) {
		t.Errorf("got %v, want a single member to have no follower", err)
	}
}
