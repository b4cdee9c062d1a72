// Runs three go.etcd.io/raft nodes without a network or a clock. RaftNodes.java describes the commands.
package main

import (
	"bufio"
	"encoding/hex"
	"fmt"
	"io"
	"log"
	"os"
	"strconv"
	"strings"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

var voters = &raftpb.ConfState{Voters: []uint64{1, 2, 3}}

type node struct {
	*raft.RawNode
	storage *raft.MemoryStorage
}

func newNode(id, maxBytes uint64) node {
	storage := raft.NewMemoryStorage()
	check(storage.ApplySnapshot(&raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{
		ConfState: voters, Index: proto.Uint64(1), Term: proto.Uint64(1)}}))
	check(storage.SetHardState(&raftpb.HardState{Term: proto.Uint64(1), Commit: proto.Uint64(1)}))
	config := &raft.Config{ID: id, ElectionTick: 1 << 30, HeartbeatTick: 1, Storage: storage, MaxSizePerMsg: maxBytes,
		MaxCommittedSizePerReady: 1 << 20, MaxInflightMsgs: 16,
		Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}}
	return node{must(raft.NewRawNode(config)), storage}
}

func (n node) run(command, argument string) {
	switch command {
	case "campaign":
		check(n.Campaign())
	case "tick":
		n.Tick()
	case "propose":
		check(n.Propose([]byte(argument)))
	case "step":
		m := &raftpb.Message{}
		check(proto.Unmarshal(must(hex.DecodeString(argument)), m))
		check(n.Step(m))
	case "unreachable":
		n.ReportUnreachable(number(argument))
	case "compact":
		if applied := n.BasicStatus().Applied; applied >= must(n.storage.FirstIndex()) {
			must(n.storage.CreateSnapshot(applied, voters, nil))
			check(n.storage.Compact(applied))
		}
	}
}

func (n node) report() string {
	var applied, messages []string
	for n.HasReady() {
		ready := n.Ready()
		if !raft.IsEmptySnap(ready.Snapshot) {
			check(n.storage.ApplySnapshot(ready.Snapshot))
		}
		check(n.storage.Append(ready.Entries))
		for _, entry := range ready.CommittedEntries {
			applied = append(applied, fmt.Sprintf("%d=%d:%s", entry.GetIndex(), entry.GetTerm(), entry.GetData()))
		}
		n.Advance(ready)
		for _, m := range ready.Messages {
			messages = append(messages, hex.EncodeToString(must(proto.Marshal(m))))
			if m.GetType() == raftpb.MsgSnap {
				n.ReportSnapshot(m.GetTo(), raft.SnapshotFinish)
			}
		}
	}
	status, last := n.Status(), must(n.storage.LastIndex())
	return fmt.Sprintf("%t %d %d %d %d|%d %d %d|%s|%s",
		status.RaftState == raft.StateLeader, status.GetTerm(), status.GetCommit(), last, must(n.storage.Term(last)),
		status.Progress[1].Match, status.Progress[2].Match, status.Progress[3].Match,
		strings.Join(applied, " "), strings.Join(messages, " "))
}

func main() {
	nodes := map[uint64]node{}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.SplitN(lines.Text(), " ", 3)
		id := number(words[0])
		if words[1] == "start" {
			nodes[id] = newNode(id, number(words[2]))
		}
		nodes[id].run(words[1], words[2])
		fmt.Println(nodes[id].report())
	}
}

func number(text string) uint64 { return must(strconv.ParseUint(text, 10, 64)) }

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
