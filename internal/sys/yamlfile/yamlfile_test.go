package yamlfile

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func mappingOf(keys int) string {
	var text strings.Builder
	for i := range keys {
		fmt.Fprintf(&text, "k%d: v, ", i)
	}
	return "{" + text.String() + "}"
}

func TestAMappingHasALimitedNumberOfKeys(t *testing.T) {
	for _, form := range []string{"%s", "- a: [%s]", "a: b\n---\n%s", "? %s\n: v"} {
		for keys, want := range map[int]error{MaxKeys: nil, MaxKeys + 1: ErrTooManyKeys} {
			text := fmt.Appendf(nil, form, mappingOf(keys))
			if lax, strict := Check(text), CheckStrict(text); !errors.Is(lax, want) || !errors.Is(strict, want) {
				t.Errorf("%q with %d keys: got %v and %v, want %v", form, keys, lax, strict, want)
			}
		}
	}
	if err := Unmarshal([]byte(mappingOf(MaxKeys+1)), new(struct{})); !errors.Is(err, ErrTooManyKeys) {
		t.Errorf("got %v, want too many keys", err)
	}
}

func TestOnlyTheStrictCheckRefusesARepeatedKey(t *testing.T) {
	text := []byte("name: a\nname: b\n")
	var config struct{ Name string }
	if err := Unmarshal(text, &config); err != nil || config.Name != "b" || CheckStrict(text) == nil {
		t.Errorf("got %+v and %v, want the last value as in etcd, and a refusal by CheckStrict", config, err)
	}
}
