//go:build sidecars

package calls

import (
	"testing"
	"time"

	"rafthttp.dev/sidecar/sidecartest"
)

// A follower grants every vote, and accepts every append.
type follower struct{}

func (follower) RequestVote(args *RequestVoteArgs, reply *RequestVoteReply) {
	*reply = RequestVoteReply{Term: args.Term, VoteGranted: true}
}

func (follower) AppendEntries(args *AppendEntriesArgs, reply *AppendEntriesReply) {
	*reply = AppendEntriesReply{Term: args.Term, Success: true}
}

// Plays an election and a commit. The cluster fails the test unless the described messages justify both.
func TestWithSidecars(t *testing.T) {
	cluster := sidecartest.Start(t, "a", "b")
	connect := func(member sidecartest.Member) *Transport {
		transport, err := Connect(member.Config, follower{})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(transport.Close)
		return transport
	}
	leader := connect(cluster.Members[0])
	peer := connect(cluster.Members[1]).member
	call := func(c Call) Call {
		// A call is lost until both nodes are attached.
		for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); {
			if reply, ok := leader.Call(peer, c); ok {
				return reply
			}
		}
		t.Fatalf("no reply to %+v", c)
		return Call{}
	}

	vote := call(Call{Vote: &RequestVoteArgs{Term: 1, LastLogIndex: -1, LastLogTerm: -1}})
	if want := (RequestVoteReply{Term: 1, VoteGranted: true}); *vote.VoteReply != want {
		t.Errorf("got %+v, want %+v", *vote.VoteReply, want)
	}
	for _, args := range []AppendEntriesArgs{
		{Term: 1, PrevLogIndex: -1, PrevLogTerm: -1, LeaderCommit: -1, Entries: []LogEntry{{1, []byte("x")}}},
		{Term: 1, PrevLogIndex: 0, PrevLogTerm: 1, LeaderCommit: 0},
	} {
		reply := call(Call{Append: &args}).AppendReply
		if want := (AppendEntriesReply{Term: 1, Success: true}); *reply != want {
			t.Errorf("got %+v, want %+v", *reply, want)
		}
	}
}
