// Package etcdraft connects a go.etcd.io/raft 3.7 node to its peers through a rafthttp sidecar. For raft 3.6, use
// [rafthttp.dev/sidecar/etcdraft36].
package etcdraft

import (
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
	"rafthttp.dev/sidecar"
	"rafthttp.dev/sidecar/adapter"
)

// Node is the part of [raft.Node] that the client calls.
type Node = adapter.Node[*raftpb.Message, raft.SnapshotStatus]

// Groups is a node with many groups, which usually has a [raft.RawNode] for each.
type Groups = adapter.Groups[*raftpb.Message]

// An Envelope is a message with its group and remote member.
type Envelope = adapter.Envelope[*raftpb.Message]

// A Client sends a node's messages, and delivers received messages and reports to it. It embeds [sidecar.Client].
type Client = adapter.Client[*raftpb.Message]

// Start returns a client that connects in the background. It fails only if the configuration is invalid.
func Start(config sidecar.Config, node Node) (*Client, error) {
	return StartStreaming(config, node, nil)
}

// StartStreaming is like [Start], but passes separate snapshot data to step, so that it need not fit in memory.
func StartStreaming(config sidecar.Config, node Node, step adapter.StepSnapshot[*raftpb.Message]) (*Client, error) {
	return adapter.Start(config, codec{}, node, step, raft.SnapshotFinish, raft.SnapshotFailure)
}

// StartGroups is like [Start] for a node with many groups.
func StartGroups(config sidecar.Config, node Groups) (*Client, error) {
	return StartStreamingGroups(config, node, nil)
}

// StartStreamingGroups is like [StartStreaming] for a node with many groups.
func StartStreamingGroups(config sidecar.Config, node Groups, step adapter.StepSnapshot[Envelope]) (*Client, error) {
	return adapter.StartGroups(config, codec{}, node, step)
}

type codec struct{}

func (codec) To(m *raftpb.Message) uint64               { return m.GetTo() }
func (codec) Type(m *raftpb.Message) int32              { return int32(m.GetType()) }
func (codec) Marshal(m *raftpb.Message) ([]byte, error) { return proto.Marshal(m) }

func (codec) Unmarshal(data []byte) (*raftpb.Message, error) {
	m := &raftpb.Message{}
	return m, proto.Unmarshal(data, m)
}

func (codec) SwapSnapshotData(m *raftpb.Message, data []byte) (*raftpb.Message, []byte) {
	old := m.GetSnapshot().GetData()
	m = shallowCopy(m)
	m.Snapshot = shallowCopy(m.Snapshot)
	m.Snapshot.Data = data
	return m, old
}

func shallowCopy[M proto.Message](m M) M {
	from, to := m.ProtoReflect(), m.ProtoReflect().New()
	for field, value := range from.Range {
		to.Set(field, value)
	}
	to.SetUnknown(from.GetUnknown())
	return to.Interface().(M)
}
