package server

import (
	"log"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"
)

// How long to wait for a leadership transfer. The timeout is longer than one election timeout, after which Raft aborts
// the transfer, but shorter than the sidecar's 5 s shutdown grace period.
const handOverTimeout = 2 * time.Second

// Successor returns the most up-to-date active follower. It returns raft.None if this member is not the leader or has
// no active follower.
func Successor(status raft.Status) uint64 {
	best, longest := raft.None, uint64(0)
	for id, progress := range status.Progress {
		if id != status.ID && progress.State == tracker.StateReplicate && progress.Match >= longest {
			best, longest = id, progress.Match
		}
	}
	return best
}

// AwaitHandOver waits up to 2 s for isDone to report that leadership has been transferred. Transferring leadership
// before this member stops means that the cluster does not have to wait for an election timeout.
func AwaitHandOver(isDone func() bool) {
	for deadline := time.Now().Add(handOverTimeout); !isDone(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			log.Print("leadership transfer timed out after ", handOverTimeout)
			return
		}
	}
}
