// Package etcdraft36 connects a node of go.etcd.io/raft 3.6 to its peers through a rafthttp sidecar. It is used like etcdraft,
// which is for 3.7. In 3.6 messages are values, and write themselves.
package etcdraft36

import (
	"context"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"rafthttp.dev/sidecar"
)

// Node is the part of raft.Node that the client calls.
type Node interface {
	Step(context.Context, raftpb.Message) error
	ReportUnreachable(id uint64)
	ReportSnapshot(id uint64, status raft.SnapshotStatus)
}

// Client is what Start returns.
type Client = sidecar.Client[raftpb.Message]

// Start begins to send a node's messages and to give it those of its peers, now or as soon as there is a sidecar.
func Start(config sidecar.Config, node Node) (*Client, error) {
	return sidecar.Start(config, codec{}, adapter{node})
}

// Envelope is a message of one of many groups.
type Envelope = sidecar.Envelope[raftpb.Message]

// Groups is a node with replicas of many groups, usually a raft.RawNode for each.
type Groups = sidecar.Groups[raftpb.Message]

// StartGroups is Start for a node with many groups. Give client.SendGroups their messages.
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
