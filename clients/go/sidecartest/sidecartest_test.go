//go:build sidecars

package sidecartest

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"rafthttp.dev/sidecar"
)

// A recorder is a test whose failures are expected.
type recorder struct {
	testing.TB
	cleanups []func()
	failures []string
}

func (r *recorder) Cleanup(f func())               { r.cleanups = append(r.cleanups, f) }
func (r *recorder) Fatalf(format string, a ...any) { r.Fatal(fmt.Sprintf(format, a...)) }
func (r *recorder) Fatal(a ...any) {
	r.failures = append(r.failures, fmt.Sprint(a...))
	runtime.Goexit()
}

func expectFailure(t *testing.T, text string, test func(testing.TB)) {
	t.Helper()
	r, done := &recorder{TB: t}, make(chan struct{})
	go func() {
		defer close(done)
		defer func() {
			for _, cleanup := range r.cleanups {
				defer cleanup()
			}
		}()
		test(r)
	}()
	<-done
	if len(r.failures) != 1 || !strings.Contains(r.failures[0], text) {
		t.Fatalf("got failures %q, want one with %q", r.failures, text)
	}
}

// An inbox receives the terms of the votes.
type inbox chan byte

func (i inbox) Receive(_ context.Context, m sidecar.Message) error {
	i <- m.Raftpb[len(m.Raftpb)-1]
	return nil
}

func (inbox) ReceiveSnapshot(context.Context, sidecar.Snapshot) error { return nil }

func connect(t testing.TB, m Member) (*sidecar.Client, inbox) {
	received := make(inbox, 10000)
	client, err := sidecar.Start(m.Config, received)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	return client, received
}

// vote returns a MsgVoteResp from member a.
func vote(to, term byte) sidecar.Message {
	return sidecar.Message{Member: uint64(to), Raftpb: []byte{0x08, 6, 0x10, to, 0x18, 0xa, 0x20, term}}
}

// deliver repeats a vote until it arrives, and returns the terms of all that have.
func deliver(from *sidecar.Client, to inbox, member, term byte) (terms []byte) {
	for !slices.Contains(terms, term) {
		from.Send(vote(member, term))
		select {
		case received := <-to:
			terms = append(terms, received)
		case <-time.After(100 * time.Millisecond):
		}
	}
	return terms
}

func TestIsolatesAndHeals(t *testing.T) {
	cluster := Start(t, "a", "b", "c")
	a, _ := connect(t, cluster.Members[0])
	_, b := connect(t, cluster.Members[1])
	_, c := connect(t, cluster.Members[2])
	deliver(a, b, 0xb, 1)

	cluster.Isolate("b")
	a.Send(vote(0xb, 2))
	deliver(a, c, 0xc, 3)
	cluster.Heal()

	if terms := deliver(a, b, 0xb, 4); slices.Contains(terms, 2) {
		t.Fatalf("the isolated member received terms %v", terms)
	}
}

func TestViolationFailsTestAtItsEnd(t *testing.T) {
	t.Setenv("JAVA_OPTS", "-Djava.io.tmpdir="+t.TempDir())
	expectFailure(t, "member a voted twice in term 1", func(t testing.TB) {
		cluster := Start(t, "a", "b", "c")
		a, _ := connect(t, cluster.Members[0])
		for _, m := range cluster.Members[1:] {
			_, received := connect(t, m)
			deliver(a, received, byte(m.ID), 1)
		}
	})
}

func TestRunWithoutNodesFails(t *testing.T) {
	t.Setenv("JAVA_OPTS", "-Djava.io.tmpdir="+t.TempDir())
	expectFailure(t, "inconclusive", func(t testing.TB) { Start(t, "a", "b").RunNemesis(Nemesis{Timeout: time.Millisecond}) })
}

func TestInvalidRuleFails(t *testing.T) {
	expectFailure(t, "nobody", func(t testing.TB) { Start(t, "a").Isolate("nobody") })
}

func TestMissingExecutableFails(t *testing.T) {
	t.Setenv("RAFTHTTP", "missing")
	expectFailure(t, "set RAFTHTTP to its path", func(t testing.TB) { Start(t, "a") })
}
