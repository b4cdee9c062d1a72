// Package calls connects a Raft that is written like the paper, with calls and replies, to a sidecar. Copy it, and
// replace the argument and reply types with your own. See docs/guides/fault-testing.md.
package calls

import "go.etcd.io/raft/v3/raftpb"

// The arguments and replies of the paper's figure 2.
type (
	RequestVoteArgs struct {
		Term, LastLogIndex, LastLogTerm int
	}
	RequestVoteReply struct {
		Term        int
		VoteGranted bool
	}
	AppendEntriesArgs struct {
		Term, PrevLogIndex, PrevLogTerm, LeaderCommit int
		Entries                                       []LogEntry
	}
	AppendEntriesReply struct {
		Term    int
		Success bool
	}
	LogEntry struct {
		Term    int
		Command []byte
	}
)

// A Call has one kind of arguments, and gets the matching reply on its way back.
type Call struct {
	ID          uint64
	Vote        *RequestVoteArgs
	VoteReply   *RequestVoteReply
	Append      *AppendEntriesArgs
	AppendReply *AppendEntriesReply
}

// This log starts at 0, and -1 means "none". Omit the 1 if your log starts at 1.
func index(i int) *uint64 { return new(uint64(i + 1)) }
func term(t int) *uint64  { return new(uint64(max(t, 0))) }

// describe returns the fields that the nemesis and the safety checker read. The receiver ignores them.
func describe(c Call) *raftpb.Message {
	switch {
	case c.VoteReply != nil:
		return &raftpb.Message{Type: new(raftpb.MsgVoteResp), Term: term(c.VoteReply.Term),
			Reject: new(!c.VoteReply.VoteGranted)}
	case c.Vote != nil:
		return &raftpb.Message{Type: new(raftpb.MsgVote), Term: term(c.Vote.Term),
			Index: index(c.Vote.LastLogIndex), LogTerm: term(c.Vote.LastLogTerm)}
	case c.AppendReply != nil:
		return &raftpb.Message{Type: new(raftpb.MsgAppResp), Term: term(c.AppendReply.Term),
			Reject: new(!c.AppendReply.Success), Index: index(c.Append.PrevLogIndex + len(c.Append.Entries))}
	}
	m := &raftpb.Message{Type: new(raftpb.MsgApp), Term: term(c.Append.Term), Commit: index(c.Append.LeaderCommit),
		Index: index(c.Append.PrevLogIndex), LogTerm: term(c.Append.PrevLogTerm)}
	for i, e := range c.Append.Entries {
		m.Entries = append(m.Entries,
			&raftpb.Entry{Index: index(c.Append.PrevLogIndex + 1 + i), Term: term(e.Term), Data: e.Command})
	}
	return m
}
