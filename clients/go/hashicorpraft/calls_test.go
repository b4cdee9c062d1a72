//go:build sidecars

package hashicorpraft

import (
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"rafthttp.dev/sidecar"
)

// batch returns an append with entries of the given sizes, which follow entry 1 of term 1.
func batch(term, commit uint64, sizes ...int) *raft.AppendEntriesRequest {
	args := &raft.AppendEntriesRequest{Term: term, PrevLogEntry: 1, PrevLogTerm: 1, LeaderCommitIndex: commit}
	for i, size := range sizes {
		args.Entries = append(args.Entries, &raft.Log{Index: uint64(2 + i), Term: term, Data: make([]byte, size)})
	}
	return args
}

func (s *server) append(to *server, args *raft.AppendEntriesRequest) <-chan error {
	transport := s.Transport
	return async(func() error { return transport.AppendEntries(to.id, to.address, args, &raft.AppendEntriesResponse{}) })
}

func (s *server) heartbeat(to *server) <-chan error {
	return s.append(to, &raft.AppendEntriesRequest{})
}

func (s *server) replicate(t *testing.T, to *server, args *raft.AppendEntriesRequest) {
	result := s.append(to, args)
	accept(next(t, to.Consumer()))
	is(t, next(t, result), nil)
}

func (s *server) install(t *testing.T, to *server, args *raft.InstallSnapshotRequest, data string) {
	result := async(func() error {
		return s.InstallSnapshot(to.id, to.address, args, &raft.InstallSnapshotResponse{}, strings.NewReader(data))
	})
	select {
	case err := <-result:
		t.Fatal("the snapshot did not reach Raft: ", err)
	case rpc := <-to.Consumer():
		received, err := io.ReadAll(rpc.Reader)
		is(t, err, nil)
		equal(t, string(received), data)
		equal(t, rpc.Command, any(args))
		rpc.Respond(&raft.InstallSnapshotResponse{Success: true}, nil)
	}
	is(t, next(t, result), nil)
}

// A sidecar reports a peer at most once per second, so a loss on the old streams can fail a call that much later.
const lateReports = 1500 * time.Millisecond

// awaitLink waits until calls have succeeded for so long that no report of an earlier loss is pending.
func (s *server) awaitLink(t *testing.T, to *server) {
	to.SetHeartbeatHandler(accept)
	healthySince := time.Now()
	await(t, func() bool {
		// Appends have their own stream. A probe for a planted response tests it without involving Raft.
		c := s.newCall(header{kind: msgApp, to: to.member, probe: true}, nil)
		to.mu.Lock()
		to.served[callKey{s.member, c.request.call}] = encode(header{kind: msgAppResp, from: to.member, to: s.member,
			call: c.request.call}, nil)
		to.mu.Unlock()
		s.client.Send(c.message)
		if c.wait(nil) != nil || next(t, s.heartbeat(to)) != nil {
			healthySince = time.Now()
		}
		return time.Since(healthySince) > lateReports
	})
}

func (s *server) pipeline(t *testing.T, to *server, batches ...*raft.AppendEntriesRequest) raft.AppendPipeline {
	p, err := s.AppendEntriesPipeline(to.id, to.address)
	is(t, err, nil)
	t.Cleanup(func() { p.Close() })
	for _, args := range batches {
		_, err := p.AppendEntries(args, &raft.AppendEntriesResponse{})
		is(t, err, nil)
	}
	return p
}

func accept(rpc raft.RPC) { rpc.Respond(&raft.AppendEntriesResponse{Success: true}, nil) }

// testCalls takes the place of Raft. Calls time out only after an hour, so each failure was detected in another way.
func testCalls(t *testing.T, a, b, c *server) {
	config := Config{Timeout: time.Hour, MaxRPCsInFlight: 32}
	run := func(name string, test func(*testing.T)) {
		t.Run(name, func(t *testing.T) {
			for _, s := range []*server{a, b, c} {
				s.attach(t, config)
				defer func() { s.Close() }()
				for _, peer := range []*server{a, b, c} {
					s.members.resolve(peer.id, peer.address)
				}
			}
			a.awaitLink(t, b)
			b.request(t, "DELETE", "/v1/safety", "")
			test(t)
		})
	}

	run("BusyRaftDelaysNoHeartbeatAndKeepsOrder", func(t *testing.T) {
		var batches []*raft.AppendEntriesRequest
		for i := range 20 {
			batches = append(batches, batch(1, uint64(i), 100))
		}
		awaitLine := b.tap(t, "MsgApp")
		p := a.pipeline(t, b, batches...)
		awaitLine("term 0") // A probe, which must not fail its call.
		is(t, next(t, a.heartbeat(b)), nil)
		for _, args := range batches {
			rpc := next(t, b.Consumer())
			equal(t, rpc.Command, any(args))
			accept(rpc)
			f := next(t, p.Consumer())
			is(t, f.Error(), nil)
			equal(t, f.Request(), args)
		}
	})
	run("RejectionEndsPipeline", func(t *testing.T) {
		p := a.pipeline(t, b, batch(1, 0))
		rpc := next(t, b.Consumer())
		rpc.Respond(&raft.AppendEntriesResponse{}, nil)
		is(t, next(t, p.Consumer()).Error(), nil)
		_, err := p.AppendEntries(batch(1, 1), &raft.AppendEntriesResponse{})
		is(t, err, raft.ErrPipelineShutdown)
	})
	// Each request is accepted once. One that reached Raft again would block the later ones.
	for _, kind := range []string{"MsgApp", "MsgAppResp"} {
		for _, action := range []string{`"drop", "limit": 2`, `"duplicate"`, `"reorder", "delay": "400ms"`,
			`"delay", "delay": "800ms", "limit": 1`} {
			run("CallSurvives/"+kind+"/"+strings.Split(action, `"`)[1], func(t *testing.T) {
				for _, call := range []func(){
					func() { a.replicate(t, b, batch(1, 0)) },
					func() { a.install(t, b, &raft.InstallSnapshotRequest{Term: 1, Size: 4}, "data") },
				} {
					a.fault(t, `{"types": [%q], "action": %s}`, kind, action)
					call()
				}
			})
		}
	}
	run("ReportedLossFailsCall", func(t *testing.T) {
		result := a.append(b, batch(1, 0))
		next(t, b.Consumer())
		b.Close()
		is(t, next(t, result), ErrLost)
		is(t, next(t, b.heartbeat(a)), raft.ErrTransportShutdown)
	})
	run("UnansweredCallTimesOut", func(t *testing.T) {
		a.attach(t, Config{Timeout: time.Second})
		a.awaitLink(t, b)
		is(t, next(t, a.append(b, batch(1, 0))), ErrTimeout)
	})
	run("StaleResponsesMatchNoCall", func(t *testing.T) {
		for _, restart := range []func() error{
			func() error { a.attach(t, config); return raft.ErrTransportShutdown },
			func() error { a.killSidecar(); a.startSidecar(t); return sidecar.ErrNotConnected },
		} {
			b.SetHeartbeatHandler(nil)
			result := a.heartbeat(b)
			stale := next(t, b.Consumer())
			lastCall := a.lastCall.Load()
			cause := restart()
			is(t, next(t, result), cause)
			a.awaitLink(t, b)

			b.SetHeartbeatHandler(nil)
			result = a.heartbeat(b)
			current := next(t, b.Consumer())
			accept(stale)
			if cause == raft.ErrTransportShutdown { // The old process could have made more calls than the new one.
				for id := range uint64(200) {
					h := header{kind: msgHeartbeatResp, from: b.member, to: a.member, call: lastCall - 100 + id}
					b.client.Send(encode(h, &raft.AppendEntriesResponse{Success: true}))
				}
			}
			b.awaitLink(t, a)
			current.Respond(nil, errors.New("current"))
			equal(t, next(t, result), errors.New("current"))
		}
	})
	run("PartialBatchNeitherCommitsNorSucceeds", func(t *testing.T) {
		p := a.pipeline(t, b)
		go p.AppendEntries(batch(1, 3, 3<<20, 3<<20), &raft.AppendEntriesResponse{})
		rpc := next(t, b.Consumer())
		equal(t, rpc.Command.(*raft.AppendEntriesRequest).LeaderCommitIndex, 2)
		accept(rpc)
		rpc = next(t, b.Consumer())
		equal(t, rpc.Command.(*raft.AppendEntriesRequest).PrevLogEntry, 2)
		rpc.Respond(nil, errors.New("disk full"))
		equal(t, next(t, p.Consumer()).Response().Success, false)
	})
	run("UnreadSnapshotReturnsRaftsError", func(t *testing.T) {
		result := async(func() error {
			args := &raft.InstallSnapshotRequest{Term: 1, LastLogIndex: 1, LastLogTerm: 1, Size: 4}
			return a.InstallSnapshot(b.id, b.address, args, &raft.InstallSnapshotResponse{}, strings.NewReader("data"))
		})
		rpc := next(t, b.Consumer())
		rpc.Respond(nil, errors.New("disk full"))
		equal(t, next(t, result), errors.New("disk full"))
	})
	run("SnapshotDataMayDifferFromSize", func(t *testing.T) {
		for _, size := range []int64{1, 1 << 20} {
			a.install(t, b, &raft.InstallSnapshotRequest{Term: 1, Size: size}, "compressed")
		}
	})
	run("TermBelowSnapshotsIsReplicated", func(t *testing.T) {
		a.install(t, b, &raft.InstallSnapshotRequest{Term: 2, LastLogIndex: 1, LastLogTerm: 6, Size: 4}, "data")
		first := batch(2, 1, 1)
		first.PrevLogTerm = 6
		a.replicate(t, b, first)
		a.replicate(t, b, &raft.AppendEntriesRequest{Term: 2, PrevLogEntry: 2, PrevLogTerm: 2, LeaderCommitIndex: 2})
		equal(t, b.violations(t), nil)
		equal(t, b.safety(t).Skipped, 2)
	})
	run("DeposedLeaderRaisesNoAlarm", func(t *testing.T) {
		b.awaitLink(t, a)
		a.replicate(t, b, batch(1, 1, 1))
		b.replicate(t, a, batch(2, 2, 1))
		a.replicate(t, b, batch(1, 2))
		c.awaitLink(t, b)
		newer := batch(2, 2, 1)
		newer.Term = 1
		c.replicate(t, b, newer)
		equal(t, b.violations(t), nil)
		equal(t, b.safety(t).Skipped, 2)
	})
	run("DoubleVoteIsFound", func(t *testing.T) {
		c.awaitLink(t, b)
		vote := func(candidate *server, granted bool) {
			result := async(func() error {
				return candidate.RequestVote(b.id, b.address, &raft.RequestVoteRequest{Term: 5}, &raft.RequestVoteResponse{})
			})
			rpc := next(t, b.Consumer())
			rpc.Respond(&raft.RequestVoteResponse{Term: 5, Granted: granted}, nil)
			is(t, next(t, result), nil)
		}
		awaitLine := b.tap(t, "MsgVoteResp")
		vote(a, true)
		vote(c, false)
		awaitLine("term 5 .* rejected$")
		equal(t, b.violations(t), nil)
		vote(c, true)
		equal(t, b.violations(t), []string{"single-vote"})
	})
	run("VoteUnderPreviousTermIsUnchangedAndSkipped", func(t *testing.T) {
		var resp raft.RequestVoteResponse
		result := async(func() error { return a.RequestVote(b.id, b.address, &raft.RequestVoteRequest{Term: 5}, &resp) })
		rpc := next(t, b.Consumer())
		rpc.Respond(&raft.RequestVoteResponse{Term: 4, Granted: true}, nil)
		is(t, next(t, result), nil)
		equal(t, resp.Term, 4)
		equal(t, b.safety(t).Skipped, 1)
	})
	run("LostEntryIsFound", func(t *testing.T) {
		c.awaitLink(t, b)
		a.replicate(t, b, batch(1, 2, 1))
		c.replicate(t, b, batch(2, 1, 1))
		equal(t, b.violations(t), []string{"leader-completeness"})
	})
	run("SentHistoryKeepsAddresses", func(t *testing.T) {
		former := raft.Configuration{Servers: []raft.Server{{ID: b.id, Address: b.address},
			{ID: c.id, Address: "127.0.0.1:9"}}}
		args := batch(2, 0)
		args.Entries = []*raft.Log{{Index: 2, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(former)}}
		a.replicate(t, b, args)
		equal(t, strings.Contains(string(a.request(t, "GET", "/v1/status", "")), string(c.address)), true)
	})
	run("VotersFollowStoredAndOverwrittenConfigurations", func(t *testing.T) {
		servers := []raft.Server{{ID: a.id, Address: a.address}, {ID: b.id, Address: b.address},
			{ID: c.id, Address: c.address}}
		entry := func(index uint64, voters int) *raft.Log {
			data := raft.EncodeConfiguration(raft.Configuration{Servers: servers[:voters]})
			return &raft.Log{Index: index, Term: 1, Type: raft.LogConfiguration, Data: data}
		}
		logs := raft.NewInmemStore()
		is(t, logs.StoreLogs([]*raft.Log{entry(1, 3), entry(2, 2)}), nil)
		b.attach(t, Config{Logs: logs, Snapshots: raft.NewInmemSnapshotStore()})
		awaitVoters(t, 2, b)
		a.awaitLink(t, b)
		overwrite := batch(2, 1, 1)
		is(t, logs.StoreLogs(overwrite.Entries), nil)
		a.replicate(t, b, overwrite)
		awaitVoters(t, 3, b)
	})
}
