package etcdraft

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

const maxMergedBytes = 64 << 10

// merging applies the sidecar's rules to the messages of one Ready. It shows how much of the sidecar's gain a node can
// have with any transport.
type merging struct{ transport }

func (t merging) Send(messages []*raftpb.Message) {
	type pending struct {
		*raftpb.Message
		bytes int
	}
	var merged []*raftpb.Message
	last := map[uint64]pending{}
	for _, m := range messages {
		size := proto.Size(m)
		if p, ok := last[m.GetTo()]; ok && p.bytes+size <= maxMergedBytes && merge(p.Message, m) {
			last[m.GetTo()] = pending{p.Message, p.bytes + size}
			continue
		}
		m.Entries = slices.Clip(m.Entries) // The array belongs to Raft's log.
		last[m.GetTo()] = pending{m, size}
		merged = append(merged, m)
	}
	t.transport.Send(merged)
}

// merge adds m to p if it can. go.etcd.io/raft varies no fields other than those compared here.
func merge(p, m *raftpb.Message) bool {
	if p.GetType() != m.GetType() || p.GetTerm() != m.GetTerm() || p.GetReject() || m.GetReject() {
		return false
	}
	switch {
	case m.GetType() == raftpb.MsgApp && m.GetIndex() == p.GetIndex()+uint64(len(p.Entries)):
		p.Entries, p.Commit = append(p.Entries, m.Entries...), m.Commit
		return true
	case m.GetType() == raftpb.MsgAppResp && m.GetIndex() >= p.GetIndex():
		p.Index = m.Index
		return true
	}
	return false
}
