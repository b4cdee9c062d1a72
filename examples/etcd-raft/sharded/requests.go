package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"time"
	"unicode/utf8"

	"go.etcd.io/raft/v3"
)

const timeout = 5 * time.Second

// A command is the payload of a log entry. A command without a key is a read barrier: once it is applied, all earlier
// writes have been applied.
type command struct {
	ID         uint64
	Key, Value string `json:",omitempty"`
}

func (s *store) put(ctx context.Context, key, value string) (string, error) {
	if !utf8.ValidString(key) || !utf8.ValidString(value) {
		return "", errors.New("key and value must be valid UTF-8")
	}
	return "", s.propose(ctx, s.groupOf(key), command{Key: key, Value: value})
}

func (s *store) get(ctx context.Context, key, _ string) (string, error) {
	group := s.groupOf(key)
	if err := s.propose(ctx, group, command{}); err != nil {
		return "", err
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.replicas[group-1].keys[key], nil
}

// getAll returns the local copy of all groups as JSON. It does not contact the leaders, so the result may be stale.
func (s *store) getAll(context.Context, string, string) (string, error) {
	all := map[string]string{}
	s.mutex.Lock()
	for _, r := range s.replicas {
		maps.Copy(all, r.keys)
	}
	s.mutex.Unlock()
	text, err := json.Marshal(all)
	return string(text), err
}

// propose proposes a command and waits until it is applied locally.
func (s *store) propose(ctx context.Context, group uint64, c command) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	c.ID = rand.Uint64()
	data, applied := must(json.Marshal(c)), make(chan struct{})
	defer func() {
		s.mutex.Lock()
		defer s.mutex.Unlock()
		delete(s.waiting, c.ID)
	}()
	for {
		var retry <-chan time.Time
		err := s.with(group, func(node *raft.RawNode) error {
			s.waiting[c.ID] = applied
			return node.Propose(data)
		})
		// Retry only if Raft rejected the proposal, for example because there is no leader. Retrying an accepted
		// proposal could apply it twice.
		if err != nil {
			retry = time.After(tick)
		}
		select {
		case <-applied:
			return nil
		case <-retry:
		case <-ctx.Done():
			if err != nil {
				return fmt.Errorf("proposal rejected by group %d: %w", group, err)
			}
			return fmt.Errorf("proposal outcome unknown for group %d: %w", group, ctx.Err())
		}
	}
}

// status returns the status as JSON. "leader" is the member that leads the most groups, and "elections" is the total
// number of terms started by all groups.
func (s *store) status(context.Context, string, string) (string, error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	leads, leader := map[uint64]int{}, raft.None
	var leaderless, elections uint64
	for _, r := range s.replicas {
		status := r.node.BasicStatus()
		elections += status.GetTerm() - initial
		if status.Lead == raft.None {
			leaderless++
			continue
		}
		member := s.memberOf(status.Lead)
		if leads[member]++; leads[member] > leads[leader] {
			leader = member
		}
	}
	return fmt.Sprintf(`{"id": "%x", "leader": "%x", "groups": %d, "leading": %d, "leaderless": %d, `+
		`"elections": %d, "snapshots": %d, "heartbeats": %d}`+"\n",
		s.local, leader, s.groups, leads[s.local], leaderless, elections, s.snapshots, s.heartbeats), nil
}
