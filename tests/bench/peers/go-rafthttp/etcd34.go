//go:build ignore

// This file replaces etcd.go for etcd 3.4, which is not a Go module. Build it explicitly with main.go:
//
//	GO111MODULE=off GOPATH=/usr/share/gocode go build -o go-3.4 main.go etcd34.go
package main

import (
	"context"
	"io"
	"time"

	"go.etcd.io/etcd/etcdserver/api/rafthttp"
	"go.etcd.io/etcd/etcdserver/api/snap"
	stats "go.etcd.io/etcd/etcdserver/api/v2stats"
	"go.etcd.io/etcd/pkg/types"
	"go.etcd.io/etcd/raft"
	"go.etcd.io/etcd/raft/raftpb"
)

// name prefixes each result line.
const name = "go-3.4"

type (
	message   = raftpb.Message
	transport = *rafthttp.Transport
)

type raftNode struct{ *node }

func (r raftNode) Process(_ context.Context, m raftpb.Message) error {
	switch m.Type {
	case raftpb.MsgApp, raftpb.MsgProp:
		var stamp []byte
		if len(m.Entries) > 0 {
			stamp = m.Entries[0].Data
		}
		r.step(app, stamp)
	case raftpb.MsgHeartbeat:
		r.step(heartbeat, m.Context)
	default:
		r.step(other, nil)
	}
	return nil
}

func (raftNode) IsIDRemoved(uint64) bool                    { return false }
func (raftNode) ReportUnreachable(uint64)                   {}
func (raftNode) ReportSnapshot(uint64, raft.SnapshotStatus) {}

func newTransport(id uint64, n *node, snapshotDir string) transport {
	return &rafthttp.Transport{
		ID: types.ID(id), ClusterID: 1, Raft: raftNode{n}, DialTimeout: time.Second,
		ServerStats: stats.NewServerStats("", ""), LeaderStats: stats.NewLeaderStats(types.ID(id).String()),
		Snapshotter: snap.New(nil, snapshotDir),
	}
}

// sendSnapshot waits for the end of the transfer, and returns whether it succeeded.
func sendSnapshot(t transport, index uint64, data io.ReadCloser, size int64) bool {
	m := snap.NewMessage(raftpb.Message{Type: raftpb.MsgSnap, From: sender, To: receiver, Term: 1,
		Snapshot: raftpb.Snapshot{Metadata: raftpb.SnapshotMetadata{Term: 1, Index: index}}}, data, size)
	t.SendSnapshot(*m)
	return <-m.CloseNotify()
}

func newMsgApp(first uint64, count, size int, at int64) message {
	entries := make([]raftpb.Entry, count)
	for i := range entries {
		entries[i] = raftpb.Entry{Term: 1, Index: first + uint64(i) + 1, Data: stamped(size, at)}
	}
	return raftpb.Message{Type: raftpb.MsgApp, From: sender, To: receiver, Term: 1, LogTerm: 1, Index: first,
		Commit: first, Entries: entries}
}

func newMsgProp(count, size int, at int64) message {
	entries := make([]raftpb.Entry, count)
	for i := range entries {
		entries[i] = raftpb.Entry{Data: stamped(size, at)}
	}
	return raftpb.Message{Type: raftpb.MsgProp, From: sender, To: receiver, Entries: entries}
}

func unmarshal(bytes []byte) (m message) {
	fail(m.Unmarshal(bytes))
	return m
}

func newHeartbeat(at int64) message {
	return raftpb.Message{Type: raftpb.MsgHeartbeat, From: sender, To: receiver, Term: 1, Context: stamped(8, at)}
}
