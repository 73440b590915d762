package faults

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"syscall"

	"github.com/etcd-drill/etcd-drill/internal/sys/boltpage"
)

// Damage kills the victims and overwrites a page of their databases with zeros, as a failing disk does. The databases cannot be restored.
func Damage(target Target) Fault { return New(damagingPage(), target) }

// DamageValues kills the victims and changes a value in each of their databases. The databases can be restored, and nothing but another
// database shows the change: they have no checksums.
func DamageValues(target Target) Fault { return New(damagingValue(), target) }

// DamageLog kills the victims and damages a page of their write-ahead logs. etcd does not start on them. The databases are whole.
func DamageLog(target Target) Fault { return New(damagingLog(), target) }

// damaging is a kill that leaves a damaged file of the data directory. The change is made to its content, for the victim with this index of
// so many.
func damaging(name, past, path string, change func(data []byte, index, victims int) error) destroying {
	return destroying{
		traits:  Traits{Name: name, Past: past, Destroys: true, Damages: true, ByHand: "pkill -KILL -x etcd"},
		destroy: func(ctx context.Context, v Victim) error { return damage(ctx, v, path, change) },
	}
}

const (
	databasePath = "member/snap/db"
	logPath      = "member/wal/0000000000000000-0000000000000000.wal" // the first, which a cluster that did not write 64 MB still uses
)

func damagingPage() destroying {
	return damaging("damage", "killed, with a damaged database", databasePath, func(data []byte, index, victims int) error {
		keys, err := boltpage.Find(data)
		if err == nil {
			clear(keys.Leaves[len(keys.Leaves)*(index+1)/(victims+1)])
		}
		return err
	})
}

func damagingValue() destroying {
	const past = "killed, with a changed value in the database"
	return damaging("damage-values", past, databasePath, func(data []byte, index, victims int) error {
		keys, err := boltpage.Find(data)
		if err != nil {
			return err
		}
		for _, leaf := range keys.Leaves[len(keys.Leaves)*(index+1)/(victims+1):] {
			if leaf.ChangeValue() {
				return nil
			}
		}
		return boltpage.ErrTooSmall
	})
}

func damagingLog() destroying {
	return damaging("damage-log", "killed, with a damaged write-ahead log", logPath, func(data []byte, _, _ int) error {
		const page = 4096
		written := len(bytes.TrimRight(data, "\x00")) // etcd makes the file longer in advance
		if written < 2*page {
			return errors.New("the log is too short to damage a page in its middle")
		}
		middle := written / 2 / page * page
		for i := range data[middle : middle+page] {
			data[middle+i] ^= 0xff
		}
		return nil
	})
}

// damage changes a copy of the file, puts it in place, and reads it back.
func damage(ctx context.Context, v Victim, path string, change func(data []byte, index, victims int) error) (err error) {
	file, err := os.CreateTemp("", "etcd-drill-damage-*")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close(), os.Remove(file.Name())) }()
	before, after, found := sha256.New(), sha256.New(), sha256.New()
	if err := v.Disk().Fetch(ctx, path, file); err != nil {
		return err
	}
	info, err := file.Stat()
	if err != nil || info.Size() == 0 {
		return errors.Join(err, boltpage.ErrTooSmall)
	}
	data, err := syscall.Mmap(int(file.Fd()), 0, int(info.Size()), syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	if err != nil {
		return fmt.Errorf("map a copy of %s: %w", path, err)
	}
	before.Write(data)
	err = change(data, v.Index, len(v.Victims))
	after.Write(data)
	if err := errors.Join(err, syscall.Munmap(data)); err != nil {
		return err
	}
	if err := v.Disk().Put(ctx, path, file.Name()); err != nil {
		return err
	}
	if err := v.Disk().Fetch(ctx, path, found); err != nil {
		return err
	}
	if sum := found.Sum(nil); bytes.Equal(sum, before.Sum(nil)) || !bytes.Equal(sum, after.Sum(nil)) {
		return errors.New("the file on the disk is not the damaged one")
	}
	return nil
}
