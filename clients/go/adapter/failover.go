package adapter

import (
	"context"
	"errors"
	"slices"
	"time"
)

const (
	// The time between two voters' turns in the first round. Two candidates split the vote unless it exceeds half a
	// round trip, so it doubles in each round.
	firstTurn = 30 * time.Millisecond

	// After these rounds, a typical election timeout has passed.
	rounds = 4
)

// A Candidate is the part of raft.Node with which a follower replaces its leader.
type Candidate interface {
	ForgetLeader(context.Context) error
	Campaign(context.Context) error
}

// A View is what a node knows of its group. Leader is 0 if it knows none.
type View struct {
	ID, Leader, Term uint64
	Voters           []uint64
}

// A Failover starts an election as soon as the leader is reported as down.
type Failover struct {
	Node Candidate
	View func() View

	// PreVote, CheckQuorum and UsesLease describe the node's raft.Config.
	PreVote, CheckQuorum, UsesLease bool
}

// OnDown returns the value for the OnDown field of sidecar.Config, or an error if a wrong report could do harm.
func (f Failover) OnDown() (func(session context.Context, member uint64), error) {
	if !f.PreVote {
		return nil, errors.New("fast failover needs PreVote, because a false alarm would otherwise depose the leader")
	}
	if !f.CheckQuorum {
		return nil, errors.New("fast failover needs CheckQuorum, because voters that still hear the leader would " +
			"otherwise grant the pre-vote after a false alarm")
	}
	if f.UsesLease {
		return nil, errors.New("fast failover needs ReadOnlySafe, because an early election would break a leader's lease")
	}
	return f.down, nil
}

// down runs between two messages, so no append can set the leader again before it is forgotten. Raft's methods fail
// only if the session has ended or the node has stopped.
func (f Failover) down(session context.Context, member uint64) {
	if view := f.View(); view.Leader == member && f.Node.ForgetLeader(session) == nil {
		go f.campaign(session, view, time.After)
	}
}

// campaign takes this node's turns until there is a leader. The other voters may learn of the outage later or have a
// longer log, and then ignore or reject a pre-vote.
func (f Failover) campaign(session context.Context, before View, after func(time.Duration) <-chan time.Time) {
	voters := slices.DeleteFunc(slices.Sorted(slices.Values(before.Voters)), func(id uint64) bool {
		return id == before.Leader
	})
	rank := slices.Index(voters, before.ID)
	if rank < 0 {
		return
	}
	term, restOfRound := before.Term, time.Duration(0)
	for round := range rounds {
		turn := firstTurn << round
		select {
		case <-after(restOfRound + time.Duration(rank)*turn):
		case <-session.Done():
			return
		}
		restOfRound = time.Duration(len(voters)-rank) * turn
		// A new term shows an election in progress, which gets one round to finish.
		now := f.View()
		if now.Leader != 0 || (now.Term == term && f.Node.Campaign(session) != nil) {
			return
		}
		term = now.Term
	}
}
