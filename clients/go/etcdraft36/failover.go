package etcdraft36

import (
	"context"
	"maps"
	"slices"

	"go.etcd.io/raft/v3"
	"rafthttp.dev/sidecar/adapter"
)

// FastFailover returns a value for the OnDown field of sidecar.Config, with which a follower replaces a dead leader
// without waiting for its election timeout. config is the one that node was started with. Every member must set
// PreVote and CheckQuorum, and none may use [raft.ReadOnlyLeaseBased].
func FastFailover(node raft.Node, config *raft.Config) (func(session context.Context, member uint64), error) {
	view := func() adapter.View {
		status := node.Status()
		voters := slices.Collect(maps.Keys(status.Config.Voters.IDs()))
		return adapter.View{ID: status.ID, Leader: status.Lead, Term: status.Term, Voters: voters}
	}
	usesLease := config.ReadOnlyOption == raft.ReadOnlyLeaseBased
	return adapter.Failover{
		Node: node, View: view, PreVote: config.PreVote, CheckQuorum: config.CheckQuorum, UsesLease: usesLease,
	}.OnDown()
}
