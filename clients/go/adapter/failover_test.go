package adapter

import (
	"context"
	"slices"
	"testing"
	"time"
)

// A candidate runs in virtual time, and records when it campaigns.
type candidate struct {
	now       time.Duration
	campaigns []time.Duration
	forgot    bool
}

func (c *candidate) ForgetLeader(context.Context) error {
	c.forgot = true
	return nil
}

func (c *candidate) Campaign(context.Context) error {
	c.campaigns = append(c.campaigns, c.now/time.Millisecond)
	return nil
}

func (c *candidate) after(delay time.Duration) <-chan time.Time {
	c.now += delay
	return time.After(0)
}

func TestVotersCampaignInTurns(t *testing.T) {
	const never = time.Hour
	for name, test := range map[string]struct {
		id                 uint64
		newTerm, newLeader time.Duration
		want               []time.Duration
	}{
		"first voter":          {1, never, never, []time.Duration{0, 60, 180, 420}},
		"second voter":         {3, never, never, []time.Duration{30, 120, 300, 660}},
		"learner":              {4, never, never, nil},
		"until a leader":       {1, 10 * time.Millisecond, 20 * time.Millisecond, []time.Duration{0}},
		"after the split vote": {3, 10 * time.Millisecond, never, []time.Duration{120, 300, 660}},
	} {
		t.Run(name, func(t *testing.T) {
			node := &candidate{}
			failover := Failover{Node: node, View: func() (view View) {
				if node.now >= test.newTerm {
					view.Term = 1
				}
				if node.now >= test.newLeader {
					view.Leader = 3
				}
				return view
			}}

			failover.campaign(context.Background(), View{ID: test.id, Leader: 2, Voters: []uint64{3, 2, 1}}, node.after)

			if !slices.Equal(node.campaigns, test.want) {
				t.Errorf("campaigned after %d ms, want %d", node.campaigns, test.want)
			}
		})
	}
}

func TestOnlyTheLeaderIsForgotten(t *testing.T) {
	node := &candidate{}
	view := func() View { return View{ID: 1, Leader: 2} }
	onDown := must(Failover{Node: node, View: view, PreVote: true, CheckQuorum: true}.OnDown())
	for _, member := range []uint64{3, 2} {
		if onDown(context.Background(), member); node.forgot != (member == 2) {
			t.Errorf("forgot the leader: %t, after member %d was down", node.forgot, member)
		}
	}
}
