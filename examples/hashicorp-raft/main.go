// The key-value store of examples/etcd-raft, built on hashicorp/raft. It uses a rafthttp sidecar or, with --node=tcp,
// hashicorp's NetworkTransport. Only newTransport differs between the two.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"rafthttp-example/etcd-raft/server"
	"rafthttp.dev/sidecar/hashicorpraft"
)

func main() {
	join := flag.Bool("join", false, "start with an empty log and join an existing cluster")
	options := must(server.ParseOptions())
	if options.Members[options.Sidecar.Member] == nil {
		log.Fatalf("--members does not list this member (%x)", options.Sidecar.Member)
	}
	config := raft.DefaultConfig()
	config.LocalID, config.LogLevel = serverID(options.Sidecar.Member), "INFO"
	config.BatchApplyCh, config.ShutdownOnRemove = true, false
	// Like the other stores, step down after one election timeout, and take a snapshot every 1,000 entries.
	config.LeaderLeaseTimeout = config.ElectionTimeout
	config.SnapshotThreshold, config.SnapshotInterval, config.TrailingLogs = 1000, time.Second, 256

	snapshots := must(raft.NewFileSnapshotStore(options.Data, 1, os.Stderr))
	bolt := must(raftboltdb.NewBoltStore(filepath.Join(options.Data, "raft.db")))
	logs := must(raft.NewLogCache(256, bolt))
	s := &store{id: config.LocalID, url: clientURL(options.Listen), machine: newMachine()}
	started := make(chan struct{})
	options.Sidecar.OnDrain = func(time.Duration) { <-started; s.handOver() }
	transport := newTransport(options, logs, snapshots)
	if !*join && !must(raft.HasExistingState(logs, bolt, snapshots)) {
		var initial raft.Configuration
		for _, id := range slices.Sorted(maps.Keys(options.Members)) {
			initial.Servers = append(initial.Servers, raft.Server{ID: serverID(id), Address: address(options.Members[id][0])})
		}
		must(0, raft.BootstrapCluster(config, logs, bolt, snapshots, transport, initial))
	}
	s.raft = must(raft.NewRaft(config, s.machine, logs, bolt, snapshots, transport))
	close(started)
	go s.announceLeadership()

	must(0, server.Serve(options.Listen, map[string]server.Handler{
		"PUT /kv/{name}":            s.atLeader("write"),
		"GET /kv/{name...}":         s.read,
		"PUT /members/{name}":       s.atLeader("add"),
		"DELETE /members/{name}":    s.atLeader("remove"),
		"PUT /leader/{name}":        s.atLeader("transfer"),
		"POST /forwarded/{name...}": s.execute,
		"GET /status":               func(context.Context, string, string) (string, error) { return s.status(), nil },
	}))
	s.handOver()
}

func newTransport(options server.Options, logs raft.LogStore, snapshots raft.SnapshotStore) raft.Transport {
	local := address(options.Members[options.Sidecar.Member][0])
	if options.Sidecar.URL == "tcp" {
		return raft.NewNetworkTransport(tcpLayer{must(net.Listen("tcp", string(local))), local}, 3, 10*time.Second, os.Stderr)
	}
	transport := must(hashicorpraft.New(hashicorpraft.Config{
		Sidecar: options.Sidecar, ID: serverID(options.Sidecar.Member), Address: local, Logs: logs, Snapshots: snapshots,
	}))
	go func() {
		<-transport.Done()
		server.ExitIfRejected(transport.Err())
	}()
	return transport
}

// A tcpLayer is like raft.TCPStreamLayer, but can advertise a host name.
type tcpLayer struct {
	net.Listener
	advertised raft.ServerAddress
}

func (l tcpLayer) Addr() net.Addr  { return l }
func (l tcpLayer) Network() string { return "tcp" }
func (l tcpLayer) String() string  { return string(l.advertised) }

// Dial resolves the name again once it has connected. A new container can take over a dead member's IP address during
// the dial, and NetworkTransport would then replicate to the wrong server for as long as the connection lasts.
func (tcpLayer) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	host, _, err := net.SplitHostPort(string(to))
	if err != nil {
		return nil, err
	}
	conn, err := net.DialTimeout("tcp", string(to), timeout)
	if err != nil {
		return nil, err
	}
	if ips, err := net.LookupIP(host); !slices.ContainsFunc(ips, conn.RemoteAddr().(*net.TCPAddr).IP.Equal) {
		return nil, errors.Join(fmt.Errorf("%s no longer resolves to %s", to, conn.RemoteAddr()), err, conn.Close())
	}
	return conn, nil
}

func serverID(member uint64) raft.ServerID { return raft.ServerID(strconv.FormatUint(member, 16)) }

func address(url string) raft.ServerAddress {
	return raft.ServerAddress(strings.TrimPrefix(url, "http://"))
}

// clientURL returns the URL at which the other members reach this member's client API.
func clientURL(listen string) string {
	host, port, err := net.SplitHostPort(listen)
	must(0, err)
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = must(os.Hostname())
	}
	return "http://" + net.JoinHostPort(host, port)
}

// must exits the process on error.
func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
