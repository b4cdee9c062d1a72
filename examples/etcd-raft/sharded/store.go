package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"slices"
	"sync"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"rafthttp-example/etcd-raft/internal/wal"
	"rafthttp-example/etcd-raft/server"
	"rafthttp.dev/sidecar"
	"rafthttp.dev/sidecar/etcdraft"
)

const (
	// The Raft tick interval. Leaders send heartbeats on every tick.
	tick = 100 * time.Millisecond
	// The interval, in ticks, at which a new group's designated leader retries its campaign while the other members are
	// starting.
	campaignTicks = 10
	// The index and term of the empty snapshot that every replica starts from. The snapshot lists the voters.
	initial uint64 = 1
	// The log is compacted when its size exceeds 2*n + compactionBytes, where n is its size after the last compaction.
	// This threshold bounds write amplification.
	compactionBytes = 1 << 20
	// The limit on in-flight bytes per follower. It is divided among the groups because they share the sidecar's queue.
	// Each group is still allowed minGroupInflightBytes, so that a busy group keeps a reasonable throughput.
	maxInflightBytes      = 8 << 20
	minGroupInflightBytes = 128 << 10
)

// A replica is the local member's instance of one group.
type replica struct {
	group   uint64
	node    *raft.RawNode
	storage *raft.MemoryStorage
	keys    map[string]string
	applied uint64
	isDue   bool
}

// A store drives all replicas on a member. It uses RawNode because raft.Node needs a goroutine per group.
type store struct {
	layout
	wal       *wal.Log // Accessed only by run.
	wake      chan struct{}
	mailboxes mailboxes
	// Only one in every heartbeatDivisor heartbeats is sent to an unresponsive replica. This amounts to about five
	// heartbeats per election timeout.
	heartbeatDivisor int

	// Serializes leadership transfers. SIGTERM and the sidecar's shutdown may arrive together, and a second transfer would
	// make two members campaign.
	handingOver sync.Mutex

	mutex       sync.Mutex     // Guards the fields below. Not held during disk writes.
	replicas    []*replica     // Indexed by group ID minus 1.
	due         []*replica     // Replicas that may have a Ready.
	outstanding map[uint64]int // Heartbeats generated since each follower's last response.
	waiting     map[uint64]chan struct{}
	snapshots   int // The number of snapshots received.
	heartbeats  int // The number of heartbeats and heartbeat responses received.
}

// quietLogger discards Raft's INFO output, because each election logs about a dozen lines per group.
type quietLogger struct{ raft.Logger }

func (quietLogger) Info(...any)          {}
func (quietLogger) Infof(string, ...any) {}

func open(layout layout, dir string, electionTicks int) *store {
	s := &store{layout: layout, wake: make(chan struct{}, 1), heartbeatDivisor: max(1, electionTicks/5),
		outstanding: map[uint64]int{}, waiting: map[uint64]chan struct{}{}}
	storages := map[uint64]*raft.MemoryStorage{}
	for group := uint64(1); group <= s.groups; group++ {
		storages[group] = s.newStorage(group)
	}
	s.wal = must(wal.Open(dir, storages))
	inflightBytes := max(maxInflightBytes/s.groups, minGroupInflightBytes)
	for group := uint64(1); group <= s.groups; group++ {
		r := &replica{group: group, storage: storages[group]}
		r.restore(must(r.storage.Snapshot()))
		r.node = must(raft.NewRawNode(&raft.Config{ID: s.replicaOn(s.local, group), Storage: r.storage, Applied: r.applied,
			ElectionTick: electionTicks, HeartbeatTick: 1, CheckQuorum: true, PreVote: true,
			MaxSizePerMsg: min(1<<20, inflightBytes), MaxInflightMsgs: 256, MaxInflightBytes: inflightBytes,
			MaxCommittedSizePerReady: 1 << 20, MaxUncommittedEntriesSize: 16 << 20,
			Logger: quietLogger{&raft.DefaultLogger{Logger: log.Default()}}}))
		s.replicas = append(s.replicas, r)
	}
	return s
}

func (s *store) newStorage(group uint64) *raft.MemoryStorage {
	voters := &raftpb.ConfState{}
	for _, member := range s.members {
		voters.Voters = append(voters.Voters, s.replicaOn(member, group))
	}
	storage := raft.NewMemoryStorage()
	must(0, storage.ApplySnapshot(&raftpb.Snapshot{Data: []byte("{}"),
		Metadata: &raftpb.SnapshotMetadata{Index: new(initial), Term: new(initial), ConfState: voters}}))
	must(0, storage.SetHardState(&raftpb.HardState{Term: new(initial), Commit: new(initial)}))
	return storage
}

// with runs a function on a group's Raft node under the lock and schedules the replica for the next round.
func (s *store) with(group uint64, call func(*raft.RawNode) error) error {
	if err := s.checkGroup(group); err != nil {
		return err
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	r := s.replicas[group-1]
	s.markDue(r)
	return call(r.node)
}

func (s *store) markDue(r *replica) {
	if r.isDue {
		return
	}
	r.isDue, s.due = true, append(s.due, r)
	s.wakeUp()
}

// wakeUp makes run start another round.
func (s *store) wakeUp() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// Step queues a message for its group. It never waits for Raft or the disk, because all groups share the session. A
// store that moves replicas between members would also create a replica here when the group is unknown.
func (s *store) Step(session context.Context, envelope etcdraft.Envelope) error {
	m, group := envelope.Message, envelope.Group
	if err := s.checkGroup(group); err != nil {
		return err
	}
	// The sidecar authenticates only the sending member, so check that the sending replica belongs to that member.
	// Proposals are exempt because a forwarded proposal keeps the ID of its original sender.
	isFromMember := m.GetFrom() == s.replicaOn(envelope.Member, group) || m.GetType() == raftpb.MsgProp
	if !isFromMember || m.GetTo() != s.replicaOn(s.local, group) {
		return fmt.Errorf("misaddressed message from member %x (sender replica %x, recipient replica %x, group %d)",
			envelope.Member, m.GetFrom(), m.GetTo(), group)
	}
	if err := s.mailboxes.put(session, group, m); err != nil {
		return err
	}
	s.wakeUp()
	return nil
}

// stepQueued passes the queued messages to their groups. The caller holds the lock.
func (s *store) stepQueued() {
	for group, m := range s.mailboxes.drain() {
		switch m.GetType() {
		case raftpb.MsgHeartbeat:
			s.heartbeats++
		case raftpb.MsgHeartbeatResp:
			s.heartbeats++
			delete(s.outstanding, m.GetFrom())
		}
		r := s.replicas[group-1]
		s.markDue(r)
		// Raft routinely drops forwarded proposals while it has no leader. The proposer then times out.
		if err := r.node.Step(m); err != nil && !errors.Is(err, raft.ErrProposalDropped) {
			log.Printf("group %d rejected a %v: %v", group, m.GetType(), err)
		}
	}
}

// ReportLoss reports the member as unreachable to the affected groups.
func (s *store) ReportLoss(loss sidecar.Loss) {
	report := func(group uint64) {
		s.report(group, func(node *raft.RawNode) { node.ReportUnreachable(s.replicaOn(loss.Member, group)) })
	}
	if !loss.AllGroups {
		report(loss.Group)
		return
	}
	for _, r := range s.replicas {
		report(r.group)
	}
}

func (s *store) ReportSnapshot(envelope etcdraft.Envelope, err error) {
	status := raft.SnapshotFinish
	if err != nil {
		status = raft.SnapshotFailure
	}
	s.report(envelope.Group, func(node *raft.RawNode) { node.ReportSnapshot(envelope.Message.GetTo(), status) })
}

func (s *store) report(group uint64, call func(*raft.RawNode)) {
	if err := s.with(group, func(node *raft.RawNode) error { call(node); return nil }); err != nil {
		log.Print("failed to report peer or snapshot status to Raft: ", err)
	}
}

// handOver transfers the leadership of all groups that this member leads.
func (s *store) handOver() {
	s.handingOver.Lock()
	defer s.handingOver.Unlock()
	var led []*replica
	s.mutex.Lock()
	for _, r := range s.replicas {
		if to := server.Successor(r.node.Status()); to != raft.None {
			r.node.TransferLeader(to)
			s.markDue(r)
			led = append(led, r)
		}
	}
	s.mutex.Unlock()
	server.AwaitHandOver(func() bool {
		s.mutex.Lock()
		defer s.mutex.Unlock()
		return !slices.ContainsFunc(led, func(r *replica) bool {
			status := r.node.BasicStatus()
			return status.Lead == status.ID || status.Lead == raft.None
		})
	})
}

// A round contains the pending Ready of each replica.
type round []struct {
	*replica
	ready raft.Ready
}

// run processes Readys in rounds. Each round needs one fsync and one SendGroups call, regardless of the number of
// groups.
func (s *store) run(client *etcdraft.Client) {
	compacted, ticked := 0, 0
	for ticks := time.Tick(tick); ; {
		select {
		case <-client.Done():
			server.ExitIfRejected(client.Err())
			return
		case <-ticks:
			ticked++
			s.tick(ticked%campaignTicks == 0)
		case <-s.wake:
		}
		round := s.begin()
		var envelopes []etcdraft.Envelope
		for _, each := range round {
			must(0, s.wal.Add(each.group, each.ready))
			for _, m := range each.ready.Messages {
				envelopes = append(envelopes, etcdraft.Envelope{Group: each.group, Member: s.memberOf(m.GetTo()), Message: m})
			}
		}
		must(0, s.wal.Flush())
		client.SendGroups(envelopes)
		s.finish(round)
		if s.wal.Size() > 2*compacted+compactionBytes {
			s.makeSnapshots()
			must(0, s.wal.Rewrite())
			compacted = s.wal.Size()
		}
	}
}

// tick advances the logical clocks of all groups at once, so that their heartbeats can be sent in the same packets.
func (s *store) tick(mayCampaign bool) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.stepQueued() // A heartbeat that has arrived must prevent an election.
	for _, r := range s.replicas {
		r.node.Tick()
		// Campaign early so that a new group need not wait for an election timeout. With PreVote, these campaigns do
		// not increase the term until a majority of the members is running.
		if mayCampaign && s.firstLeader(r.group) == s.local && r.node.BasicStatus().GetTerm() == initial {
			must(0, r.node.Campaign())
		}
		s.markDue(r)
	}
}

func (s *store) begin() round {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.stepQueued()
	next, count := make(round, len(s.due)), 0
	for _, r := range s.due {
		r.isDue = false
		if r.node.HasReady() {
			ready := r.node.Ready()
			ready.Messages = slices.DeleteFunc(ready.Messages, s.isSurplus)
			next[count].replica, next[count].ready = r, ready
			count++
		}
	}
	s.due = s.due[:0]
	return next[:count]
}

// isSurplus reports whether m is a heartbeat that should be dropped. Raft has no flow control for heartbeats, so
// heartbeats to a slow member would accumulate without bound if none were dropped.
func (s *store) isSurplus(m *raftpb.Message) bool {
	if m.GetType() != raftpb.MsgHeartbeat {
		return false
	}
	earlier := s.outstanding[m.GetTo()]
	s.outstanding[m.GetTo()]++
	return earlier%s.heartbeatDivisor != 0
}

// finish applies the round's snapshots and committed entries.
func (s *store) finish(round round) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for _, each := range round {
		if !raft.IsEmptySnap(each.ready.Snapshot) {
			each.restore(each.ready.Snapshot)
			s.snapshots++
		}
		for _, entry := range each.ready.CommittedEntries {
			s.apply(each.replica, entry)
		}
		each.node.Advance(each.ready)
		if each.node.HasReady() {
			s.markDue(each.replica)
		}
	}
}

func (s *store) apply(r *replica, entry *raftpb.Entry) {
	r.applied = entry.GetIndex()
	// Skip the empty entry that each new leader appends.
	if len(entry.Data) == 0 {
		return
	}
	var c command
	must(0, json.Unmarshal(entry.Data, &c))
	if c.Key != "" {
		r.keys[c.Key] = c.Value
	}
	if applied, ok := s.waiting[c.ID]; ok {
		delete(s.waiting, c.ID)
		close(applied)
	}
}

// makeSnapshots snapshots and compacts every replica. It reads the keys without the lock, because only run modifies
// them.
func (s *store) makeSnapshots() {
	for _, r := range s.replicas {
		if r.applied < must(r.storage.FirstIndex()) {
			continue
		}
		data := must(json.Marshal(r.keys))
		s.mutex.Lock()
		must(r.storage.CreateSnapshot(r.applied, nil, data))
		must(0, r.storage.Compact(r.applied))
		s.mutex.Unlock()
	}
}

func (r *replica) restore(snapshot *raftpb.Snapshot) {
	r.keys, r.applied = nil, snapshot.Metadata.GetIndex()
	must(0, json.Unmarshal(snapshot.Data, &r.keys))
}
