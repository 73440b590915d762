package recovery

import (
	"slices"
	"strings"
	"testing"
)

func TestBetter(t *testing.T) {
	sources := []Source{
		{Path: "monday", Kind: SavedSnapshot, RestorePoint: 5}, {Path: "copy", Kind: DBCopy, RestorePoint: 9},
		{Path: "unverified", Kind: SavedSnapshot, HashSkipped: true, RestorePoint: 9},
		{Path: "tuesday", Kind: SavedSnapshot, RestorePoint: 9}, {Path: "old copy", Kind: DBCopy, RestorePoint: 7},
	}
	slices.SortStableFunc(sources, Better)
	var paths []string
	for _, source := range sources {
		paths = append(paths, source.Path)
	}
	if want := []string{"tuesday", "copy", "unverified", "old copy", "monday"}; !slices.Equal(paths, want) {
		t.Errorf("got %q, want %q", paths, want)
	}
}

func TestOtherWarningsIncludeV2Keys(t *testing.T) {
	source := Source{V2Keys: 15, Warnings: []string{NoChecksum}}
	if got := source.OtherWarnings(); len(got) != 1 || !strings.Contains(got[0], "15 v2 API keys") {
		t.Errorf("got %q, want one warning about 15 v2 API keys", got)
	}
}
