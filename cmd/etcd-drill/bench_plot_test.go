package main

import (
	"encoding/xml"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestBenchChartShowsMedians(t *testing.T) {
	results := &benchResults{times: map[string]map[byteSize][]time.Duration{
		"members=3/etcd=a&b": {16 << 20: {9 * time.Second, time.Second, 2 * time.Second}, 80 << 20: {4 * time.Second}},
		"members=1":          {80 << 20: {3 * time.Second}},
	}}
	path := filepath.Join(t.TempDir(), "time.svg")
	if err := results.draw(path); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var picture struct {
		Marks []string `xml:"text"`
		Lines []struct {
			Name string `xml:"text"`
			Line struct {
				Points string `xml:"points,attr"`
			} `xml:"polyline"`
		} `xml:"g"`
	}
	if err := xml.Unmarshal(text, &picture); err != nil {
		t.Fatalf("%v in %s", err, text)
	}
	for i, want := range []struct{ name, points string }{
		{"members=1", "620,102.5 "},
		{"members=3/etcd=a&b", "172,185 620,20 "},
	} {
		if got := picture.Lines[i]; got.Name != want.name || got.Line.Points != want.points {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
	if len(picture.Marks) != 5+5+2 || picture.Marks[4] != "80" || picture.Marks[9] != "4" {
		t.Errorf("the axes have %q, want %v and %q and %q", picture.Marks, 5+5+2, "80", "4")
	}
}
