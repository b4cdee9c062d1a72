package main

import (
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

const (
	maxGroups = 100_000
	// A replica's ID is that of its group, followed by a byte with the position of its member.
	positions = 256
)

// A layout says which group has a key, and which member has a replica. Here it is fixed, and each member has a replica of each
// group. A store that splits groups or moves replicas keeps its layout in a Raft group too.
type layout struct {
	groups  uint64
	local   uint64
	members []uint64 // Sorted.
}

func newLayout(groups, local uint64, members map[uint64][]string) (layout, error) {
	l := layout{groups, local, slices.Sorted(maps.Keys(members))}
	switch {
	case groups < 1 || groups > maxGroups:
		return l, fmt.Errorf("--groups is %d: expected 1 to %d", groups, maxGroups)
	case len(members) > positions:
		return l, fmt.Errorf("--members has %d members: expected at most %d", len(members), positions)
	case members[local] == nil:
		return l, fmt.Errorf("--id is %x: expected one of --members, %x", local, l.members)
	}
	return l, nil
}

// pin keeps the layout beside the log, and refuses another one: with that, keys and votes would be in the wrong places.
func (l layout) pin(folder string) error {
	path := filepath.Join(folder, "layout")
	wanted := fmt.Sprintf("member %x of %x with %d groups", l.local, l.members, l.groups)
	found, err := os.ReadFile(path)
	switch {
	case err != nil && !errors.Is(err, os.ErrNotExist):
		return err
	case len(found) == 0:
		return errors.Join(os.MkdirAll(folder, 0o700), os.WriteFile(path, []byte(wanted), 0o600))
	case string(found) != wanted:
		return fmt.Errorf("%s has the data of %s, but the options say %s", folder, found, wanted)
	}
	return nil
}

// groupOf numbers groups from 1, because the sidecar takes 0 for "no group".
func (l layout) groupOf(key string) uint64 {
	return uint64(crc32.ChecksumIEEE([]byte(key)))%l.groups + 1
}

// replicaOn returns the ID by which Raft knows a member in a group, or 0 if there is no such member.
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

// firstLeader spreads the groups evenly over the members.
func (l layout) firstLeader(group uint64) uint64 {
	return l.members[group%uint64(len(l.members))]
}
