package scenario

import (
	"strings"
	"testing"
)

// placesOfNumbers returns a file for each place that takes a number, with N for that number, as Scenario.String prints it.
func placesOfNumbers() (files []string) {
	for _, setting := range []string{"keys: N", "workers: N", "value-size: N", "seed: N", "max-lost: N", "etcd-flag: [snapshot-count=N]"} {
		files = append(files, setting+"\nsteps:\n  - compact\n")
	}
	return append(files, "steps:\n  - writes: N\n", "steps:\n  - restore: {name: a, bump: N}\n")
}

func TestANumberMeansTheSameEverywhere(t *testing.T) {
	expect := func(template, given, want string) {
		t.Helper()
		text := strings.Replace(template, "N", given, 1)
		if got, err := Parse(text); err != nil || got.String() != strings.Replace(template, "N", want, 1) {
			t.Errorf("%q: got %q, %v", text, got, err)
		}
	}
	for _, template := range placesOfNumbers() {
		for given, want := range map[string]string{
			"0300": "300", "0900": "900", "10_000": "10000", "0x10": "16", "0o17": "15", "0b11": "3", "1e3": "1000", "1.5E+03": "1500",
			"+5": "5", "5.0": "5",
		} {
			expect(template, given, want)
		}
		if !strings.Contains(template, "=") {
			expect(template, `" 0300"`, "300")
		}
	}
	for _, template := range []string{
		"members: N\nsteps:\n  - compact\n", "steps:\n  - kill: N\n", "steps:\n  - restore: {name: a, members: N}\n",
	} {
		for _, given := range []string{"08", "+8", "0x8", "8e0", "8.0", "'8'"} {
			expect(template, given, "8")
		}
	}
	expect("seed: N\nsteps:\n  - compact\n", "0xffff_ffff_ffff_ffff", "18446744073709551615")
	expect("value-size: N\nsteps:\n  - compact\n", "4Ki", "4Ki")
	expect("zones:\n  0x1: [m2]\nsteps:\n  - kill: N\n  - backup: 007\n", "0x1", "0x1") // these are names
}

func TestAmbiguousAndFractionalNumbersAreRejected(t *testing.T) {
	for _, given := range []string{"1.000", "1,000", "1 000", "1.5", "1e-1", "1e99", "1e999999999", "_1", "0x", "0x1p4", "4/2", "-5", ".inf"} {
		for _, template := range []string{"keys: N\nsteps: [compact]", "steps:\n- writes: N", "steps:\n- kill: N"} {
			text := strings.Replace(template, "N", given, 1)
			if got, err := Parse(text); err == nil {
				t.Errorf("%q was read as %q", text, got)
			}
		}
	}
}
