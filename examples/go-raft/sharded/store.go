package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"slices"
	"sync"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"rafthttp-example/go-raft/internal/server"
	"rafthttp-example/go-raft/internal/wal"
	"rafthttp.dev/sidecar/etcdraft"
)

const (
	// A leader sends heartbeats at each tick.
	tick = 100 * time.Millisecond
	// So often the first leader of a new group asks for votes, until the other members are there.
	campaignTicks = 10
	// All replicas of a group begin with the same empty snapshot, which has this index and term, and names the voters.
	initial uint64 = 1
	// The log is compacted when it has grown to twice its size and this much more, so each byte is rewritten only a few times.
	compactionBytes = 1 << 20
	// Per follower. The groups share the sidecar's queue, so they share this limit, down to a minimum that keeps a busy group fast.
	maxInflightBytes      = 8 << 20
	minGroupInflightBytes = 128 << 10
)

// A replica is this member's part of one group.
type replica struct {
	group   uint64
	node    *raft.RawNode
	storage *raft.MemoryStorage
	keys    map[string]string
	applied uint64
	isDue   bool
}

// A store drives all replicas of a member. They are RawNodes, because a raft.Node would need a goroutine for each.
type store struct {
	layout
	wal  *wal.Log // Only for run.
	wake chan struct{}
	// While a replica does not respond, it gets only one of so many heartbeats: five in an election timeout.
	thinning int

	// SIGTERM and the sidecar's event may come together. A second transfer would make two members campaign.
	handingOver sync.Mutex

	mutex       sync.Mutex     // Guards what follows. It is not held while the disk is written.
	replicas    []*replica     // Group 1 comes first.
	due         []*replica     // Those that may have a Ready.
	outstanding map[uint64]int // By the ID of a follower, the heartbeats that were due since its last response.
	waiting     map[uint64]chan struct{}
	snapshots   int // How many have come from leaders.
	heartbeats  int // How many have come, responses too.
}

// quiet leaves out Raft's lines of level INFO: a dozen for each group and election.
type quiet struct{ raft.Logger }

func (quiet) Info(...any)          {}
func (quiet) Infof(string, ...any) {}

func open(layout layout, folder string, electionTicks int) *store {
	s := &store{layout: layout, wake: make(chan struct{}, 1), thinning: max(1, electionTicks/5),
		outstanding: map[uint64]int{}, waiting: map[uint64]chan struct{}{}}
	storages := map[uint64]*raft.MemoryStorage{}
	for group := uint64(1); group <= s.groups; group++ {
		storages[group] = s.newStorage(group)
	}
	s.wal = must(wal.Open(folder, storages))
	inflightBytes := max(maxInflightBytes/s.groups, minGroupInflightBytes)
	for group := uint64(1); group <= s.groups; group++ {
		r := &replica{group: group, storage: storages[group]}
		r.restore(must(r.storage.Snapshot()))
		r.node = must(raft.NewRawNode(&raft.Config{ID: s.replicaOn(s.local, group), Storage: r.storage, Applied: r.applied,
			ElectionTick: electionTicks, HeartbeatTick: 1, CheckQuorum: true, PreVote: true,
			MaxSizePerMsg: min(1<<20, inflightBytes), MaxInflightMsgs: 256, MaxInflightBytes: inflightBytes,
			MaxCommittedSizePerReady: 1 << 20, MaxUncommittedEntriesSize: 16 << 20,
			Logger: quiet{&raft.DefaultLogger{Logger: log.Default()}}}))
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

// with calls the Raft node of a group, and has run look at it afterwards.
func (s *store) with(group uint64, call func(*raft.RawNode) error) error {
	if group < 1 || group > s.groups {
		return fmt.Errorf("there is no group %d: expected 1 to %d", group, s.groups)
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
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// Step takes a message of any group. A store that moves replicas would create one here, when the group is unknown.
func (s *store) Step(_ context.Context, envelope etcdraft.Envelope) error {
	// The sidecar vouches for the member, but knows nothing of replicas. A forwarded proposal keeps its first sender.
	m, group := envelope.Message, envelope.Group
	isFromMember := m.GetFrom() == s.replicaOn(envelope.Member, group) || m.GetType() == raftpb.MsgProp
	if !isFromMember || m.GetTo() != s.replicaOn(s.local, group) {
		return fmt.Errorf("member %x sends from replica %x to %x in group %d", envelope.Member, m.GetFrom(), m.GetTo(), group)
	}
	return s.with(group, func(node *raft.RawNode) error {
		switch m.GetType() {
		case raftpb.MsgHeartbeat:
			s.heartbeats++
		case raftpb.MsgHeartbeatResp:
			s.heartbeats++
			delete(s.outstanding, m.GetFrom())
		}
		return node.Step(m)
	})
}

// ReportUnreachable comes once for all groups.
func (s *store) ReportUnreachable(member uint64) {
	for group := uint64(1); group <= s.groups; group++ {
		s.ReportDropped(member, group)
	}
}

func (s *store) ReportDropped(member, group uint64) {
	s.report(group, func(node *raft.RawNode) { node.ReportUnreachable(s.replicaOn(member, group)) })
}

func (s *store) ReportSnapshot(_, group, replica uint64, received bool) {
	status := raft.SnapshotFailure
	if received {
		status = raft.SnapshotFinish
	}
	s.report(group, func(node *raft.RawNode) { node.ReportSnapshot(replica, status) })
}

func (s *store) report(group uint64, call func(*raft.RawNode)) {
	if err := s.with(group, func(node *raft.RawNode) error { call(node); return nil }); err != nil {
		log.Print("ignoring a report of the sidecar: ", err)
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

// A round has the Ready of each replica that has one.
type round []struct {
	*replica
	ready raft.Ready
}

// run works in rounds. A round costs one fsync and one call of the sidecar's client, however many groups take part.
func (s *store) run(client *etcdraft.Client) {
	compacted, ticked := 0, 0
	for ticks := time.Tick(tick); ; {
		select {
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

// tick ticks all groups at once, so that their heartbeats share packets.
func (s *store) tick(mayCampaign bool) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for _, r := range s.replicas {
		r.node.Tick()
		// A new group need not wait for its election timeout. The term stays until a majority is there, because of PreVote.
		if mayCampaign && s.firstLeader(r.group) == s.local && r.node.BasicStatus().GetTerm() == initial {
			must(0, r.node.Campaign())
		}
		s.markDue(r)
	}
}

func (s *store) begin() round {
	s.mutex.Lock()
	defer s.mutex.Unlock()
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

// isSurplus is the flow control that Raft lacks for heartbeats. Without it, a member that cannot keep up with those of all groups
// falls ever further behind, until all groups hold elections.
func (s *store) isSurplus(m *raftpb.Message) bool {
	if m.GetType() != raftpb.MsgHeartbeat {
		return false
	}
	earlier := s.outstanding[m.GetTo()]
	s.outstanding[m.GetTo()]++
	return earlier%s.thinning != 0
}

// finish applies what is committed.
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
	// A new leader begins with an empty entry.
	if len(entry.Data) == 0 {
		return
	}
	var c command
	must(0, json.Unmarshal(entry.Data, &c))
	if c.Key != "" {
		r.keys[c.Key] = c.Value
	}
	if applied, isHere := s.waiting[c.ID]; isHere {
		delete(s.waiting, c.ID)
		close(applied)
	}
}

// makeSnapshots needs no lock to read the keys, because only run changes them.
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
