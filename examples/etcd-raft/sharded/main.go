// A sharded key-value store that spreads keys over many go.etcd.io/raft groups. All groups on a member share one
// goroutine, one write-ahead log, and one rafthttp sidecar. See docs/guides/example-stores.md for how to run a
// cluster.
package main

import (
	"flag"
	"log"
	"time"

	"rafthttp-example/etcd-raft/server"
	"rafthttp.dev/sidecar/etcdraft"
)

func main() {
	groups := flag.Uint64("groups", 64,
		"number of Raft groups; must be the same on all members and cannot be changed after the first start")
	electionTimeout := flag.Duration("election-timeout", time.Second,
		"minimum time without a heartbeat before a follower starts an election")
	options := must(server.ParseOptions())
	if *electionTimeout < 2*tick {
		log.Fatalf("invalid --election-timeout %v: must be at least %v", *electionTimeout, 2*tick)
	}
	layout := must(newLayout(*groups, options.Sidecar.Member, options.Members))
	must(0, layout.pin(options.Data))
	s := open(layout, options.Data, int(*electionTimeout/tick))
	config := options.Sidecar
	config.Peers = server.Peers(options.Members)
	config.OnDrain = func(time.Duration) { s.handOver() }
	client := must(etcdraft.StartGroups(config, s))
	defer client.Close()
	go s.run(client)
	must(0, server.Serve(options.Listen, map[string]server.Handler{
		"PUT /kv/{name}": s.put,
		"GET /kv/{name}": s.get,
		"GET /kv/{$}":    s.getAll,
		"GET /status":    s.status,
	}))
	s.handOver()
}

// must exits the process on error. A member must not continue after a disk failure.
func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
