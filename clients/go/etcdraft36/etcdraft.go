// Package etcdraft36 connects a go.etcd.io/raft 3.6 node to its peers through a rafthttp sidecar. It has the same API
// as etcdraft, which supports raft 3.7, except that messages are passed by value.
package etcdraft36

import (
	"context"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"rafthttp.dev/sidecar"
)

// Node is the subset of raft.Node that the client calls.
type Node interface {
	Step(context.Context, raftpb.Message) error
	ReportUnreachable(id uint64)
	ReportSnapshot(id uint64, status raft.SnapshotStatus)
}

// Client is a sidecar client for raftpb messages.
type Client = sidecar.Client[raftpb.Message]

// Start returns a client for node that connects as soon as the sidecar is available.
func Start(config sidecar.Config, node Node) (*Client, error) {
	return sidecar.Start(config, codec{}, adapter{node})
}

// Envelope is a Raft message together with its group and remote member.
type Envelope = sidecar.Envelope[raftpb.Message]

// Groups is a multi-group node, which usually runs one raft.RawNode per group.
type Groups = sidecar.Groups[raftpb.Message]

// StartGroups is like Start but for a multi-group node. Send its messages with Client.SendGroups.
func StartGroups(config sidecar.Config, groups Groups) (*Client, error) {
	return sidecar.StartGroups(config, codec{}, groups)
}

type adapter struct{ Node }

func (a adapter) ReportSnapshot(peer uint64, received bool) {
	status := raft.SnapshotFailure
	if received {
		status = raft.SnapshotFinish
	}
	a.Node.ReportSnapshot(peer, status)
}

type codec struct{}

func (codec) Marshal(m raftpb.Message) ([]byte, error) { return m.Marshal() }

func (codec) Unmarshal(data []byte) (m raftpb.Message, err error) {
	err = m.Unmarshal(data)
	return m, err
}

func (codec) Describe(m raftpb.Message) sidecar.Description {
	return sidecar.Description{To: m.To}
}

var _ sidecar.SnapshotCodec[raftpb.Message] = codec{}

func (codec) SnapshotData(m raftpb.Message) []byte {
	if m.Snapshot == nil {
		return nil
	}
	return m.Snapshot.Data
}

func (codec) WithSnapshotData(m raftpb.Message, data []byte) raftpb.Message {
	m.Snapshot = &raftpb.Snapshot{Data: data, Metadata: m.Snapshot.Metadata}
	return m
}
