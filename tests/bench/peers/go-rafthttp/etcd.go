package main

import (
	"context"
	"io"
	"strconv"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/etcdserver/api/rafthttp"
	"go.etcd.io/etcd/server/v3/etcdserver/api/snap"
	stats "go.etcd.io/etcd/server/v3/etcdserver/api/v2stats"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"
)

// name prefixes each result line.
const name = "go"

type (
	message   = *raftpb.Message
	transport = *rafthttp.Transport
)

type raftNode struct{ *node }

func (r raftNode) Process(_ context.Context, m *raftpb.Message) error {
	switch m.GetType() {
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
	log := zap.NewNop()
	return &rafthttp.Transport{
		Logger: log, ID: types.ID(id), ClusterID: 1, Raft: raftNode{n}, DialTimeout: time.Second,
		ServerStats: stats.NewServerStats("", ""), LeaderStats: stats.NewLeaderStats(log, strconv.FormatUint(id, 16)),
		Snapshotter: snap.New(log, snapshotDir),
	}
}

// sendSnapshot waits for the end of the transfer, and returns whether it succeeded.
func sendSnapshot(t transport, index uint64, data io.ReadCloser, size int64) bool {
	from, to, term := uint64(sender), uint64(receiver), uint64(1)
	m := snap.NewMessage(&raftpb.Message{Type: raftpb.MsgSnap.Enum(), From: &from, To: &to, Term: &term,
		Snapshot: &raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{Term: &term, Index: &index}}}, data, size)
	t.SendSnapshot(m)
	return <-m.CloseNotify()
}

func newMsgApp(first uint64, count, size int, at int64) message {
	term := uint64(1)
	entries := make([]*raftpb.Entry, count)
	for i := range entries {
		index := first + uint64(i) + 1
		entries[i] = &raftpb.Entry{Term: &term, Index: &index, Data: stamped(size, at)}
	}
	from, to := uint64(sender), uint64(receiver)
	return &raftpb.Message{Type: raftpb.MsgApp.Enum(), From: &from, To: &to, Term: &term, LogTerm: &term, Index: &first,
		Commit: &first, Entries: entries}
}

func newMsgProp(count, size int, at int64) message {
	entries := make([]*raftpb.Entry, count)
	for i := range entries {
		entries[i] = &raftpb.Entry{Data: stamped(size, at)}
	}
	from, to := uint64(sender), uint64(receiver)
	return &raftpb.Message{Type: raftpb.MsgProp.Enum(), From: &from, To: &to, Entries: entries}
}

func unmarshal(bytes []byte) message {
	m := &raftpb.Message{}
	fail(proto.Unmarshal(bytes, m))
	return m
}

func newHeartbeat(at int64) message {
	from, to, term := uint64(sender), uint64(receiver), uint64(1)
	return &raftpb.Message{Type: raftpb.MsgHeartbeat.Enum(), From: &from, To: &to, Term: &term, Context: stamped(8, at)}
}
