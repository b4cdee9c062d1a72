package main

import (
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"rafthttp-example/etcd-raft/internal/wal"
)

const (
	maxGroups = 100_000
	// The maximum number of members. A replica ID stores the member's index in its low byte and the group ID in the
	// remaining bytes.
	positions = 256
)

// A layout maps keys to groups and replicas to members. In this example it is fixed, and every member has a replica of
// every group. A store that splits groups or moves replicas would replicate its layout through Raft.
type layout struct {
	groups  uint64
	local   uint64
	members []uint64 // Sorted.
}

func newLayout(groups, local uint64, members map[uint64][]string) (layout, error) {
	l := layout{groups, local, slices.Sorted(maps.Keys(members))}
	switch {
	case groups < 1 || groups > maxGroups:
		return l, fmt.Errorf("invalid --groups %d: must be between 1 and %d", groups, maxGroups)
	case len(members) > positions:
		return l, fmt.Errorf("too many members in --members: %d (limit %d)", len(members), positions)
	case members[local] == nil:
		return l, fmt.Errorf("invalid --id %x: not listed in --members (member IDs: %x)", local, l.members)
	}
	return l, nil
}

// pin stores the layout next to the log, or fails if a different layout is already stored. Changing the layout would
// assign existing keys and votes to the wrong replicas.
func (l layout) pin(dir string) error {
	path := filepath.Join(dir, "layout")
	want := fmt.Sprintf("member %x of %x with %d groups", l.local, l.members, l.groups)
	found, err := os.ReadFile(path)
	switch {
	case errors.Is(err, os.ErrNotExist):
		// A partly written file would look like a different layout, and prevent the next start.
		return errors.Join(os.MkdirAll(dir, 0o700), wal.ReplaceFile(path, []byte(want)))
	case err != nil:
		return err
	case string(found) != want:
		return fmt.Errorf("layout mismatch: %s was created for %s, but the options specify %s", dir, found, want)
	}
	return nil
}

// groupOf returns the group that owns key. Groups start at 1 because the sidecar reserves 0 for ungrouped messages.
func (l layout) groupOf(key string) uint64 {
	return uint64(crc32.ChecksumIEEE([]byte(key)))%l.groups + 1
}

func (l layout) checkGroup(group uint64) error {
	if group < 1 || group > l.groups {
		return fmt.Errorf("unknown group %d (valid groups are 1 to %d)", group, l.groups)
	}
	return nil
}

// replicaOn returns the member's replica ID in the group, or 0 if the member is unknown.
func (l layout) replicaOn(member, group uint64) uint64 {
	position, isMember := slices.BinarySearch(l.members, member)
	if !isMember {
		return 0
	}
	return group*positions + uint64(position)
}

func (l layout) memberOf(replica uint64) uint64 {
	return l.members[replica%positions]
}

// firstLeader returns the group's initial leader. Leaders are spread evenly over the members.
func (l layout) firstLeader(group uint64) uint64 {
	return l.members[group%uint64(len(l.members))]
}
