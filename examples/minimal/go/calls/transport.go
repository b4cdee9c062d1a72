package calls

import (
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
	"rafthttp.dev/sidecar"
)

// Several election timeouts, so that late replies reach Raft too.
const callTimeout = 5 * time.Second

// Raft has the handlers of the two calls.
type Raft interface {
	RequestVote(*RequestVoteArgs, *RequestVoteReply)
	AppendEntries(*AppendEntriesArgs, *AppendEntriesReply)
}

// A Transport turns a sidecar's one-way messages into calls: a request, and a reply with the same ID.
type Transport struct {
	member  uint64
	raft    Raft
	client  *sidecar.Client
	started chan struct{} // Closed when client is set.
	pending sync.Map      // The channel for each call's reply, by ID.
}

// Connect attaches a Raft node to its sidecar.
func Connect(config sidecar.Config, raft Raft) (t *Transport, err error) {
	t = &Transport{member: config.Member, raft: raft, started: make(chan struct{})}
	defer close(t.started)
	t.client, err = sidecar.Start(config, t)
	return t, err
}

// Close detaches the node, which can then send nothing more.
func (t *Transport) Close() { t.client.Close() }

// Call replaces the RPC library's method. It returns false if no reply arrives in time.
func (t *Transport) Call(to uint64, c Call) (reply Call, ok bool) {
	c.ID = rand.Uint64() // A restarted node must not mistake an old reply for the one that it awaits.
	replies := make(chan Call, 1)
	t.pending.Store(c.ID, replies)
	defer t.pending.Delete(c.ID)
	t.send(to, c)
	select {
	case reply = <-replies:
		return reply, true
	case <-time.After(callTimeout):
		return Call{}, false
	}
}

func (t *Transport) send(to uint64, c Call) {
	<-t.started
	m := describe(c)
	m.From, m.To, m.Context = &t.member, &to, must(json.Marshal(c))
	t.client.Send(sidecar.Message{Member: to, Raftpb: must(proto.Marshal(m))})
}

// Receive serves a request, or passes a reply to its caller.
func (t *Transport) Receive(_ context.Context, in sidecar.Message) error {
	var m raftpb.Message
	var c Call
	if err := proto.Unmarshal(in.Raftpb, &m); err != nil {
		return err
	}
	if err := json.Unmarshal(m.Context, &c); err != nil {
		return err
	}
	if c.VoteReply == nil && c.AppendReply == nil {
		go t.serve(in.Member, c) // Raft may block, and replies arrive through this method too.
	} else if replies, ok := t.pending.LoadAndDelete(c.ID); ok {
		replies.(chan Call) <- c
	}
	return nil
}

func (t *Transport) serve(from uint64, c Call) {
	if c.Vote != nil {
		c.VoteReply = &RequestVoteReply{}
		t.raft.RequestVote(c.Vote, c.VoteReply)
	} else {
		c.AppendReply = &AppendEntriesReply{}
		t.raft.AppendEntries(c.Append, c.AppendReply)
	}
	t.send(from, c)
}

// ReceiveSnapshot rejects snapshots, because this example has no InstallSnapshot.
func (t *Transport) ReceiveSnapshot(context.Context, sidecar.Snapshot) error {
	return errors.ErrUnsupported
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
