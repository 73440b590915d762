package repo_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// pageAnchors returns the path of each documentation page, with the link anchors that GitHub generates for its headings.
func pageAnchors(t *testing.T) map[string][]string {
	t.Helper()
	heading := regexp.MustCompile(`^#+ (.*)`)
	punctuation := regexp.MustCompile(`[^\p{L}\p{N} _-]`)
	pages := map[string][]string{}
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md", "deploy/*.md"} {
		paths, err := filepath.Glob(pattern)
		if err != nil || len(paths) == 0 {
			t.Fatalf("no pages match %s (%v)", pattern, err)
		}
		for _, path := range paths {
			var anchors []string
			for line := range strings.Lines(readText(t, path)) {
				if match := heading.FindStringSubmatch(line); match != nil {
					anchors = append(anchors, "#"+strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(match[1]), ""), " ", "-"))
				}
			}
			pages[path] = anchors
		}
	}
	return pages
}

func TestLinksInDocs(t *testing.T) {
	// link matches a relative Markdown link, and captures its path and its #anchor. Either can be empty.
	link := regexp.MustCompile(`\]\(([^):#]*)(#[^)]*)?\)`)
	pages := pageAnchors(t)
	for path := range pages {
		for _, match := range link.FindAllStringSubmatch(readText(t, path), -1) {
			target := path
			if match[1] != "" {
				target = filepath.Join(filepath.Dir(path), match[1])
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s: dead link: %v", path, err)
			}
			if match[2] != "" && !slices.Contains(pages[target], match[2]) {
				t.Errorf("%s: dead link: %s has no heading %s", path, target, match[2])
			}
		}
	}
}

// The binary, its comments, the units and the manifests point to pages of the manual.
func TestPrintedAddresses(t *testing.T) {
	address := regexp.MustCompile(`(?:^|main/|[^/\w])(docs/(?:developers/|etcd-bugs/)?[a-z-]+\.md)(#[a-z0-9-]+)?`)
	pages := pageAnchors(t)
	checked := 0
	err := filepath.WalkDir(".", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains([]string{".git", ".drill", "build", "testdata"}, entry.Name()):
			return fs.SkipDir
		case !entry.Type().IsRegular() || strings.HasSuffix(path, "_test.go") || strings.HasSuffix(path, ".md"):
			return nil
		}
		for line := range strings.Lines(readText(t, path)) {
			if !strings.Contains(line, "docs/") { // the expression is too slow for the whole repository
				continue
			}
			for _, match := range address.FindAllStringSubmatch(line, -1) {
				checked++
				if anchors, exists := pages[match[1]]; !exists || match[2] != "" && !slices.Contains(anchors, match[2]) {
					t.Errorf("%s links to %s%s, which does not exist", path, match[1], match[2])
				}
			}
		}
		return nil
	})
	if err != nil || checked == 0 {
		t.Errorf("checked %d addresses: %v", checked, err)
	}
}
