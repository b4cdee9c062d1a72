package hashicorpraft_test

import (
	"log"

	"github.com/hashicorp/raft"
	"rafthttp.dev/sidecar"
	"rafthttp.dev/sidecar/hashicorpraft"
)

func Example() {
	config := raft.DefaultConfig()
	config.LocalID = "node-1"
	fsm, logs, stable, snapshots := &raft.MockFSM{}, raft.NewInmemStore(), raft.NewInmemStore(),
		raft.NewInmemSnapshotStore()

	transport, err := hashicorpraft.New(hashicorpraft.Config{
		Sidecar: sidecar.Config{URL: "http://127.0.0.1:2381", Cluster: 1},
		ID:      config.LocalID,
		Address: "127.0.0.1:2380",
		Logs:    logs, Snapshots: snapshots,
	})
	if err != nil {
		log.Fatal(err)
	}
	node, err := raft.NewRaft(config, fsm, logs, stable, snapshots, transport)
	if err != nil {
		log.Fatal(err)
	}
	if err := node.Shutdown().Error(); err != nil { // Also closes the transport.
		log.Fatal(err)
	}
	// Output:
}
