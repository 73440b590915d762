//go:build integration

package collect

import (
	"fmt"
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
)

func TestReadGap(t *testing.T) {
	ctx := t.Context()
	client := loadtest.StartMember(t).Dial(t)
	for i := range 5 {
		_, err := client.Put(ctx, "k", fmt.Sprint(i))
		check(t, err)
	}
	_, err := client.Compact(ctx, 5) // the current revision is 6
	check(t, err)
	for _, row := range []struct {
		spec GapSpec
		want Gap
	}{
		{GapSpec{Ranges: []int64{1, 4}, Watch: 4}, Gap{WatchCompacted: 5}},
		{GapSpec{Ranges: []int64{4, 5, 6}, Watch: 5}, Gap{Served: []int64{5, 6}}},
		{GapSpec{Watch: 6}, Gap{}},
	} {
		gap, err := ReadGap(ctx, client, row.spec)
		check(t, err)
		if gap.WatchCompacted != row.want.WatchCompacted || !slices.Equal(gap.Served, row.want.Served) {
			t.Errorf("ReadGap(%+v): got %+v, want %+v", row.spec, gap, row.want)
		}
	}
	if gap, err := ReadGap(ctx, client, GapSpec{Ranges: []int64{99}, Watch: 4}); err == nil {
		t.Errorf("future revision: got %+v, want an error", gap)
	}
}
