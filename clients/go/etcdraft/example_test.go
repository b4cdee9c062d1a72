package etcdraft_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
	"rafthttp.dev/sidecar"
	"rafthttp.dev/sidecar/etcdraft"
)

// A complete Raft loop. The cluster has one member here, so it commits even if no sidecar is running.
func Example() {
	storage := raft.NewMemoryStorage()
	node := raft.StartNode(&raft.Config{
		ID: 1, ElectionTick: 10, HeartbeatTick: 1, Storage: storage,
		MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 256, MaxInflightBytes: 8 << 20,
	}, []raft.Peer{{ID: 1, Context: []byte("http://127.0.0.1:2380")}})
	defer node.Stop()

	client, err := etcdraft.Start(sidecar.Config{URL: "unix:/run/example/sidecar.sock", Member: 1, Cluster: 1}, node)
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()

	go node.Propose(context.Background(), []byte("hello"))
	for ticks := time.Tick(50 * time.Millisecond); ; {
		select {
		case <-ticks:
			node.Tick()
		case <-client.Done():
			log.Fatal(client.Err())
		case ready := <-node.Ready():
			// A real node syncs ready.HardState, ready.Snapshot and ready.Entries to disk before it sends, and restores
			// its state from the snapshot.
			if !raft.IsEmptySnap(ready.Snapshot) {
				if err := storage.ApplySnapshot(ready.Snapshot); err != nil {
					log.Fatal(err)
				}
			}
			if err := storage.Append(ready.Entries); err != nil {
				log.Fatal(err)
			}
			client.Send(ready.Messages)
			for _, entry := range ready.CommittedEntries {
				if entry.GetType() == raftpb.EntryConfChange {
					change := &raftpb.ConfChange{}
					if err := proto.Unmarshal(entry.Data, change); err != nil {
						log.Fatal(err)
					}
					node.ApplyConfChange(change)
					if change.GetType() == raftpb.ConfChangeRemoveNode {
						client.RemovePeer(change.GetNodeId())
					} else {
						client.AddPeer(sidecar.Peer{ID: change.GetNodeId(), URLs: []string{string(change.Context)}})
					}
				} else if len(entry.Data) > 0 {
					fmt.Println("committed", string(entry.Data))
					return
				}
			}
			node.Advance()
		}
	}
	// Output: committed hello
}
