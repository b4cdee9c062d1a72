// A replicated key-value store built on go.etcd.io/raft, with a persistent log. Members communicate only through
// rafthttp sidecars. See docs/guides/example-stores.md for how to run a cluster.
package main

import (
	"context"
	"flag"
	"log"
	"time"

	"rafthttp-example/etcd-raft/server"
	"rafthttp.dev/sidecar"
)

func main() {
	join := flag.Bool("join", false, "start with an empty log and join an existing cluster")
	merge := flag.Bool("merge", true, "let the sidecar merge messages")
	options := must(server.ParseOptions())
	s := open(options.Sidecar.Member, options.Members, options.Data, *join, defaultTuning)
	config := options.Sidecar
	config.Peers, config.Removed = server.Peers(s.state.URLs), s.state.Removed
	if !*merge {
		config.Merging = sidecar.MergingOff
	}
	config.OnDrain = func(time.Duration) { s.handOver() }
	client := must(s.connect(config))
	defer client.Close()
	go s.run(client)
	must(0, server.Serve(options.Listen, map[string]server.Handler{
		"PUT /kv/{name}":         s.put,
		"GET /kv/{name...}":      s.get,
		"PUT /members/{name}":    s.changeMember,
		"DELETE /members/{name}": s.changeMember,
		"PUT /leader/{name}":     s.transfer,
		"GET /status":            func(context.Context, string, string) (string, error) { return s.status(), nil },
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
