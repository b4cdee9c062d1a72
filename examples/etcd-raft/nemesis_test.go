package main

import (
	"context"
	"crypto/sha256"
	"flag"
	"fmt"
	"io"
	"log"
	"maps"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"go.etcd.io/raft/v3"
	"rafthttp.dev/sidecar/etcdraft"
	"rafthttp.dev/sidecar/sidecartest"
)

const (
	clientsPerNode = 3
	keyCount       = 4
	requestTimeout = 300 * time.Millisecond
	requestPause   = 20 * time.Millisecond
	// A history with fewer successful reads, or fewer successful writes, proves too little.
	minSuccesses = 50
)

var (
	seed   = flag.Int64("seed", 1, "determines the steps of the nemesis and the requests of the clients")
	rounds = flag.Int("rounds", 1, "how often the nemesis applies each step")
)

// With small limits, a short run reaches snapshots, split appends and flow control.
var testTuning = tuning{tick: 20 * time.Millisecond, snapshotEvery: 30, maxMessageBytes: 512, maxInflightMessages: 8}

// The test cluster checks Raft's messages and the applied states. It cannot see what the store returns to its clients,
// so Porcupine checks that.
func TestLinearizableUnderNemesis(t *testing.T) {
	if testing.Short() {
		t.Skip("runs the nemesis, which needs the rafthttp executable")
	}
	raft.SetLogger(&raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)})
	cluster := sidecartest.Start(t, "a", "b", "c")
	nodes := map[string]*testNode{}
	for _, member := range cluster.Members {
		node := &testNode{cluster: cluster, member: member, dir: t.TempDir()}
		if err := node.start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { must(0, node.kill()) })
		nodes[member.Name] = node
	}

	ctx, stopClients := context.WithCancel(t.Context())
	defer stopClients()
	var clients sync.WaitGroup
	histories, began := make([][]porcupine.Operation, clientsPerNode*len(nodes)), time.Now()
	for id := range histories {
		node := nodes[cluster.Members[id/clientsPerNode].Name]
		clients.Go(func() { histories[id] = runClient(ctx, id, node, began) })
	}
	cluster.RunNemesis(sidecartest.Nemesis{
		Rounds: *rounds,
		Seed:   *seed,
		Kill:   func(name string) error { return nodes[name].kill() },
		Start:  func(name string) error { return nodes[name].start() },
	})
	stopClients()
	clients.Wait()

	checkHistory(t, slices.Concat(histories...))
}

// A testNode runs a member's store in the test's process. Only its directory survives a restart.
type testNode struct {
	cluster *sidecartest.Cluster
	member  sidecartest.Member
	dir     string
	store   atomic.Pointer[store] // Nil while the node is down.
	client  *etcdraft.Client
	loop    sync.WaitGroup
}

func (n *testNode) start() (err error) {
	urls := map[uint64][]string{}
	for _, member := range n.cluster.Members {
		urls[member.ID] = member.URLs
	}
	s := open(n.member.ID, urls, n.dir, false, testTuning)
	s.onApplied = func(index uint64, applied state) {
		// fmt prints a map in the order of its keys.
		n.cluster.ReportApplied(n.member.Name, index, fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, applied.Keys))))
	}
	if n.client, err = s.connect(n.member.Config); err != nil {
		return err
	}
	n.loop.Go(func() { s.run(n.client) })
	n.store.Store(s)
	return nil
}

// kill stops the node without a leadership transfer, and discards whatever it has not yet written.
func (n *testNode) kill() error {
	s := n.store.Swap(nil)
	if s == nil {
		return nil
	}
	n.client.Close()
	n.loop.Wait()
	s.node.Stop()
	return s.wal.Close()
}

// never is the return time of a failed write, which may still take effect at any time until the history ends.
const never = math.MaxInt64

// runClient reads and writes through one node until ctx is done. Every write has a different value.
func runClient(ctx context.Context, id int, node *testNode, began time.Time) (history []porcupine.Operation) {
	random := rand.New(rand.NewPCG(uint64(*seed), uint64(id)))
	for ; ctx.Err() == nil; time.Sleep(requestPause) {
		s := node.store.Load()
		if s == nil {
			continue
		}
		c, handler := command{Key: fmt.Sprint("key-", random.IntN(keyCount))}, s.get
		if random.IntN(2) == 0 {
			c.IsWrite, c.Value, handler = true, fmt.Sprint(id, "-", len(history)), s.put
		}
		request, cancel := context.WithTimeout(ctx, requestTimeout)
		operation := porcupine.Operation{ClientId: id, Input: c, Call: int64(time.Since(began)), Return: never}
		value, err := handler(request, c.Key, c.Value)
		cancel()
		if err == nil {
			operation.Output, operation.Return = value, int64(time.Since(began))
		}
		if err == nil || c.IsWrite {
			history = append(history, operation)
		}
	}
	return history
}

// model specifies the store: each key is independent, and a read returns the last value that was written to it.
var model = porcupine.Model{
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		byKey := map[string][]porcupine.Operation{}
		for _, operation := range history {
			key := operation.Input.(command).Key
			byKey[key] = append(byKey[key], operation)
		}
		return slices.Collect(maps.Values(byKey))
	},
	Init: func() any { return "" },
	Step: func(value, input, output any) (bool, any) {
		if c := input.(command); c.IsWrite {
			return true, c.Value
		}
		return output == value, value
	},
	DescribeOperation: func(input, output any) string {
		c := input.(command)
		if c.IsWrite {
			return fmt.Sprintf("put(%s, %q)", c.Key, c.Value)
		}
		return fmt.Sprintf("get(%s) = %q", c.Key, output)
	},
}

func checkHistory(t *testing.T, history []porcupine.Operation) {
	reads, writes, wasRead := 0, 0, map[any]bool{}
	for _, operation := range history {
		if !operation.Input.(command).IsWrite {
			reads++
			wasRead[operation.Output] = true
		} else if operation.Return != never {
			writes++
		}
	}
	t.Logf("%d reads, %d writes and %d failed writes", reads, writes, len(history)-reads-writes)
	if min(reads, writes) < minSuccesses {
		t.Errorf("too few requests succeeded: want at least %d reads and as many writes", minSuccesses)
	}
	// Each open write can double the search. One whose value nobody read can always be ordered last, so omitting it
	// does not change the result.
	history = slices.DeleteFunc(history, func(operation porcupine.Operation) bool {
		return operation.Return == never && !wasRead[operation.Input.(command).Value]
	})
	switch result, info := porcupine.CheckOperationsVerbose(model, history, time.Minute); result {
	case porcupine.Unknown:
		t.Error("Porcupine timed out")
	case porcupine.Illegal:
		path := filepath.Join(t.ArtifactDir(), "history.html")
		must(0, porcupine.VisualizePath(model, info, path))
		t.Errorf("the history is not linearizable; see %s, which go test keeps with -artifacts", path)
	}
}
