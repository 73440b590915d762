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
	var chart struct {
		Labels []string `xml:"text"`
		Lines  []struct {
			Name string `xml:"text"`
			Line struct {
				Points string `xml:"points,attr"`
			} `xml:"polyline"`
		} `xml:"g"`
	}
	if err := xml.Unmarshal(text, &chart); err != nil {
		t.Fatalf("parse the chart: %v\n%s", err, text)
	}
	// The x axis maps 0 to 80 MiB onto 60 to 620, and the y axis maps 0 to 4 s onto 350 to 20.
	for i, want := range []struct{ name, points string }{
		{"members=1", "620,102.5 "},
		{"members=3/etcd=a&b", "172,185 620,20 "},
	} {
		if got := chart.Lines[i]; got.Name != want.name || got.Line.Points != want.points {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
	const (
		ticksPerAxis = 5
		wantLabels   = 2*ticksPerAxis + 2 // the size ticks, the time ticks, and the two axis titles
	)
	if len(chart.Labels) != wantLabels || chart.Labels[ticksPerAxis-1] != "80" || chart.Labels[2*ticksPerAxis-1] != "4" {
		t.Errorf("got axis labels %q, want %v labels with the maximums %q and %q", chart.Labels, wantLabels, "80", "4")
	}
}
