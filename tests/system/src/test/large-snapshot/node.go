// Test node for LargeSnapshotIT. Arguments: sidecar URL, member ID (1 sends to 2), and snapshot size in MiB.
package main

import (
	"context"
	"crypto/sha256"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"strconv"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"rafthttp.dev/sidecar"
	"rafthttp.dev/sidecar/etcdraft"
)

type node struct{ steps chan *raftpb.Message }

func (n node) Step(_ context.Context, m *raftpb.Message) error {
	n.steps <- m
	return nil
}

func (node) ReportUnreachable(uint64) {}

func (node) ReportSnapshot(_ uint64, status raft.SnapshotStatus) {
	fmt.Println("report", status == raft.SnapshotFinish)
}

func describe(m *raftpb.Message) string {
	return fmt.Sprintf("index %d, %d bytes, %x", m.Snapshot.Metadata.GetIndex(), len(m.Snapshot.Data),
		sha256.Sum256(m.Snapshot.Data))
}

func main() {
	member, _ := strconv.ParseUint(os.Args[2], 10, 64)
	mib, _ := strconv.Atoi(os.Args[3])
	n := node{make(chan *raftpb.Message, 1024)}
	client, err := etcdraft.Start(sidecar.Config{URL: os.Args[1], Member: member, Cluster: 1}, n)
	if err != nil {
		log.Fatal(err)
	}
	message := func(kind raftpb.MessageType) *raftpb.Message {
		return &raftpb.Message{Type: kind.Enum(), From: &member, To: new(3 - member), Term: new(uint64(1))}
	}
	// Member 2 sends heartbeats so that member 1 can detect when both nodes are attached.
	for member == 2 {
		select {
		case m := <-n.steps:
			fmt.Println("received", describe(m))
		case <-time.After(100 * time.Millisecond):
			client.Send([]*raftpb.Message{message(raftpb.MsgHeartbeat)})
		}
	}
	snapshot := message(raftpb.MsgSnap)
	snapshot.Snapshot = &raftpb.Snapshot{Data: make([]byte, mib<<20),
		Metadata: &raftpb.SnapshotMetadata{Index: new(uint64(9)), Term: new(uint64(1))}}
	rand.NewChaCha8([32]byte{}).Read(snapshot.Snapshot.Data)
	fmt.Println("sent", describe(snapshot))
	<-n.steps
	client.Send([]*raftpb.Message{snapshot})
	for range n.steps {
	}
}
