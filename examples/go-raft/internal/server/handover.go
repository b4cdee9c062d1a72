package server

import (
	"log"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"
)

// Raft gives a transfer up after one election timeout. The sidecar waits longer, 5 s by default.
const handOverTimeout = 2 * time.Second

// Successor returns the follower that can take over soonest: one that responds, with the longest log. It returns
// raft.None if this member does not lead, or is alone.
func Successor(status raft.Status) uint64 {
	best, longest := raft.None, uint64(0)
	for id, progress := range status.Progress {
		if id != status.ID && progress.State == tracker.StateReplicate && progress.Match >= longest {
			best, longest = id, progress.Match
		}
	}
	return best
}

// AwaitHandOver returns when isDone says that other members lead, so that they need not wait for an election timeout
// when this one ends. It gives up after 2 s.
func AwaitHandOver(isDone func() bool) {
	for deadline := time.Now().Add(handOverTimeout); !isDone(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			log.Print("no other member has taken over within ", handOverTimeout)
			return
		}
	}
}
