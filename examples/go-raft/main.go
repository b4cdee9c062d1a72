// A replicated key-value store on go.etcd.io/raft, with its log on disk. Its members talk to each other through rafthttp
// sidecars only. docs/guides/your-raft-library.md starts three of them.
package main

import (
	"context"
	"flag"
	"log"

	"rafthttp-example/go-raft/internal/server"
)

func main() {
	join := flag.Bool("join", false, "begin without a log: this member has been added to a running cluster")
	options := must(server.ParseOptions())
	s := open(options.Sidecar.Member, options.Members, options.Data, *join)
	options.Sidecar.Draining = func() { go s.handOver() }
	go s.run(options.Sidecar)
	must(0, server.Serve(options.Listen, map[string]server.Handler{
		"PUT /kv/{name}": func(ctx context.Context, key, value string) (string, error) {
			return s.propose(ctx, command{Key: key, Value: value, IsWrite: true})
		},
		// A read goes through the log too, so that it sees every write before it.
		"GET /kv/{name...}": func(ctx context.Context, key, _ string) (string, error) {
			return s.propose(ctx, command{Key: key})
		},
		"PUT /members/{name}":    s.changeMember,
		"DELETE /members/{name}": s.changeMember,
		"PUT /leader/{name}":     s.transfer,
		"GET /status":            func(context.Context, string, string) (string, error) { return s.status(), nil },
	}))
	s.handOver()
}

// must ends the process if there is an error. A member whose disk fails must not go on.
func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
