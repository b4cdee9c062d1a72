// A replicated key-value store on go.etcd.io/raft, with its log on disk. Its members talk to each other through rafthttp
// sidecars only. docs/your-raft-library.md starts three of them.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strconv"
	"strings"

	"rafthttp.dev/sidecar"
)

func main() {
	id := flag.String("id", "1", "this member's ID, hexadecimal, as its sidecar has it")
	cluster := flag.String("cluster", "1", "the cluster's ID, hexadecimal")
	node := flag.String("node", "http://127.0.0.1:2381", "the sidecar's --listen-node")
	members := flag.String("members", "", "the peer URLs of all sidecars: ID=URL,ID=URL…")
	join := flag.Bool("join", false, "begin without a log: this member has been added to a running cluster")
	data := flag.String("data", "data", "the folder of the log")
	listen := flag.String("listen", "127.0.0.1:8080", "where clients reach the keys")
	flag.Parse()
	urls := map[uint64][]string{}
	for _, each := range strings.Split(*members, ",") {
		member, url, _ := strings.Cut(each, "=")
		urls[must(parse(member))] = []string{url}
	}
	store := open(must(parse(*id)), urls, *data, *join)
	go store.run(sidecar.Config{URL: *node, Member: store.id, Cluster: must(parse(*cluster)), Stop: func(err error) {
		log.Print(err)
		os.Exit(3) // To be started again is no help.
	}})
	log.Fatal(http.ListenAndServe(*listen, store.handler()))
}

// must ends the process if there is an error. A member whose disk fails must not go on.
func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func parse(hex string) (uint64, error) { return strconv.ParseUint(hex, 16, 64) }

func (s *store) handler() http.Handler {
	mux := http.NewServeMux()
	handle := func(pattern string, do func(ctx context.Context, name, body string) (string, error)) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 1<<20))
			text := ""
			if err == nil {
				text, err = do(r.Context(), r.PathValue("name"), string(body))
			}
			if err != nil {
				http.Error(w, err.Error(), http.StatusServiceUnavailable)
				return
			}
			fmt.Fprint(w, text)
		})
	}
	handle("PUT /kv/{name}", func(ctx context.Context, key, value string) (string, error) {
		return s.propose(ctx, command{Key: key, Value: value, IsWrite: true})
	})
	// A read goes through the log too, so that it sees every write before it.
	handle("GET /kv/{name...}", func(ctx context.Context, key, _ string) (string, error) {
		return s.propose(ctx, command{Key: key})
	})
	handle("PUT /members/{name}", s.changeMember)
	handle("DELETE /members/{name}", s.changeMember)
	handle("PUT /leader/{name}", s.transfer)
	handle("GET /status", func(context.Context, string, string) (string, error) { return s.status(), nil })
	return mux
}
