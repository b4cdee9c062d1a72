package main

import (
	"context"
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"sync"

	"github.com/hashicorp/raft"
)

// A command is the payload of a log entry: a write, a new leader's client URL, or nothing.
type command struct {
	Key, Value, LeaderURL string `json:",omitempty"`
}

type leader struct {
	Term uint64
	URL  string
}

// state is the replicated state. A copy of it is a raft.FSMSnapshot.
type state struct {
	Applied uint64
	Leader  leader
	Keys    map[string]string
}

func (s state) Persist(sink raft.SnapshotSink) error {
	if err := gob.NewEncoder(sink).Encode(s); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

func (state) Release() {}

// A machine is the raft.FSM. It is safe for concurrent use.
type machine struct {
	mutex   sync.Mutex
	changed sync.Cond
	state   state
}

func newMachine() *machine {
	m := &machine{state: state{Keys: map[string]string{}}}
	m.changed.L = &m.mutex
	return m
}

// update changes the state and wakes the waiting reads.
func (m *machine) update(change func(*state)) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	change(&m.state)
	m.changed.Broadcast()
}

func (m *machine) Apply(entry *raft.Log) any {
	var c command
	must(0, json.Unmarshal(entry.Data, &c))
	m.update(func(s *state) {
		if s.Applied = entry.Index; c.LeaderURL != "" {
			s.Leader = leader{entry.Term, c.LeaderURL}
		} else if c.Key != "" {
			s.Keys[c.Key] = c.Value
		}
	})
	return nil
}

// StoreConfiguration implements raft.ConfigurationStore, because a read may wait for a configuration's index.
func (m *machine) StoreConfiguration(index uint64, _ raft.Configuration) {
	m.update(func(s *state) { s.Applied = index })
}

func (m *machine) Snapshot() (raft.FSMSnapshot, error) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	return state{m.state.Applied, m.state.Leader, maps.Clone(m.state.Keys)}, nil
}

func (m *machine) Restore(snapshot io.ReadCloser) error {
	restored := state{Keys: map[string]string{}}
	if err := gob.NewDecoder(snapshot).Decode(&restored); err != nil {
		return err
	}
	m.update(func(s *state) { *s = restored })
	return nil
}

// read waits until index is applied, and returns the key's value. If the key is empty, it returns all pairs as JSON.
func (m *machine) read(ctx context.Context, index uint64, key string) (string, error) {
	defer context.AfterFunc(ctx, func() { m.update(func(*state) {}) })()
	m.mutex.Lock()
	defer m.mutex.Unlock()
	for ; m.state.Applied < index; m.changed.Wait() {
		if ctx.Err() != nil {
			return "", fmt.Errorf("entry %d is not applied yet: %w", index, ctx.Err())
		}
	}
	if key == "" {
		return string(must(json.Marshal(m.state.Keys))), nil
	}
	return m.state.Keys[key], nil
}

func (m *machine) leader() leader {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	return m.state.Leader
}

func (m *machine) progress() (applied uint64, keys int) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	return m.state.Applied, len(m.state.Keys)
}
