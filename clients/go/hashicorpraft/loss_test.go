package hashicorpraft

import (
	"context"
	"testing"

	"rafthttp.dev/sidecar"
)

func TestTooLargeFailsOnlyAppendsAndLowersLimitOnce(t *testing.T) {
	transport := &Transport{session: context.Background(), members: &membership{}, pending: map[callKey]*call{},
		sizeLimits: map[uint64]int{}}
	start := func(kind uint64) *call { return transport.newCall(header{kind: kind, to: 2}, nil) }
	first, second, heartbeat := start(msgApp), start(msgApp), start(msgHeartbeat)
	for range 2 { // One report for each append.
		transport.onLoss(sidecar.Loss{Member: 2, Reason: "too_large"})
	}
	is(t, first.err, ErrLost)
	is(t, second.err, ErrLost)
	equal(t, heartbeat.isDone(), false)
	equal(t, transport.sizeLimits[2], maxAppendBytes/2)
}
