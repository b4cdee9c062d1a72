// Package etcdraft connects a go.etcd.io/raft 3.7 node to its peers through a rafthttp sidecar. For raft 3.6, use
// etcdraft36.
//
//	client, err := etcdraft.Start(sidecar.Config{URL: "http://127.0.0.1:2381", Member: id, Cluster: cluster}, node)
//
// Then pass the Messages of each Ready to client.Send.
package etcdraft

import (
	"context"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
	"rafthttp.dev/sidecar"
)

// Node is the subset of raft.Node that the client calls.
type Node interface {
	Step(context.Context, *raftpb.Message) error
	ReportUnreachable(id uint64)
	ReportSnapshot(id uint64, status raft.SnapshotStatus)
}

// Client is a sidecar client for raftpb messages.
type Client = sidecar.Client[*raftpb.Message]

// Start returns a client for node that connects as soon as the sidecar is available.
func Start(config sidecar.Config, node Node) (*Client, error) {
	return sidecar.Start(config, codec{}, adapter{node})
}

// Envelope is a Raft message together with its group and remote member.
type Envelope = sidecar.Envelope[*raftpb.Message]

// Groups is a multi-group node, which usually runs one raft.RawNode per group.
type Groups = sidecar.Groups[*raftpb.Message]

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

func (codec) Marshal(m *raftpb.Message) ([]byte, error) { return proto.Marshal(m) }

func (codec) Unmarshal(data []byte) (*raftpb.Message, error) {
	m := &raftpb.Message{}
	return m, proto.Unmarshal(data, m)
}

func (codec) Describe(m *raftpb.Message) sidecar.Description {
	return sidecar.Description{To: m.GetTo()}
}

var _ sidecar.SnapshotCodec[*raftpb.Message] = codec{}

func (codec) SnapshotData(m *raftpb.Message) []byte { return m.GetSnapshot().GetData() }

func (codec) WithSnapshotData(m *raftpb.Message, data []byte) *raftpb.Message {
	m = shallowCopy(m)
	m.Snapshot = shallowCopy(m.Snapshot)
	m.Snapshot.Data = data
	return m
}

func shallowCopy[M proto.Message](m M) M {
	from, to := m.ProtoReflect(), m.ProtoReflect().New()
	for field, value := range from.Range {
		to.Set(field, value)
	}
	to.SetUnknown(from.GetUnknown())
	return to.Interface().(M)
}
