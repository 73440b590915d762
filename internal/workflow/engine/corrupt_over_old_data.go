package engine

import (
	"context"
	"errors"
	"fmt"

	"github.com/etcd-drill/etcd-drill/internal/act/ownrecovery"
	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// This file has the option "data: kept" of the step restore-corrupt.

// restoreOverOldData repeats the restore of a corrupt copy that the code has refused, with the members' data in its directories. It records
// a defect if the code destroys that data. The first attempt needs empty directories, because the code may refuse any used one.
func (t *corruptTrial) restoreOverOldData(ctx context.Context, c corruption) error {
	t.hasUsedPlaces = true
	attempt, err := t.restore(ctx, c.apply)
	t.hasUsedPlaces = false
	if err != nil {
		return fmt.Errorf("restore %s over the old data: %w", c.text, err)
	}
	if attempt.refusal == "" { // it has skipped the directories, or has restored the data in them
		if _, err := t.read(ctx, attempt); !errors.As(err, new(*evidence.ViolationError)) {
			return err
		}
	}
	for _, name := range t.engine.state.WithData() {
		destroyed, err := attempt.old[name].Destroyed(ctx)
		if err != nil {
			return err
		}
		if len(destroyed) == 0 {
			continue
		}
		t.checksOldData = false // one finding is enough
		t.engine.defects = append(t.engine.defects, verdict.Finding{
			Kind:    verdict.UsedDirectory,
			Outcome: verdict.Damaged,
			Text: fmt.Sprintf("%s destroyed the old data of %s, although it could not restore %s. These files are gone: %s",
				t.name(), name, c.text, ownrecovery.QuoteFiles(destroyed)),
			Do: "Restore into a new directory before you touch the old data, or move the old data aside instead of deleting it.",
		})
		return nil
	}
	t.observe("kept the old data when it was given " + c.text)
	return nil
}
