// Package etcdraft is a drop-in replacement for clients/go/etcdraft that uses etcd's transport instead of a sidecar.
// rafthttp-bench builds examples/etcd-raft against it (see store.mod) to compare the transports. Only the initial
// membership is supported.
package etcdraft

import (
	"cmp"
	"context"
	"fmt"
	"log"
	"net/url"
	"os"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"rafthttp.dev/sidecar"
)

// Client connects a node to its peers.
type Client struct {
	transport
	member uint64
	known  map[uint64]bool
}

type transport interface {
	// Send enqueues messages without blocking.
	Send([]*raftpb.Message)
	// serve handles inbound peer requests until it fails.
	serve(address string) error
	addPeer(id uint64, url string)
}

// Start creates the transport named by config.URL, which must be "etcd" or "etcd-merged".
func Start(config sidecar.Config, node raft.Node) (*Client, error) {
	client := &Client{member: config.Member, known: map[uint64]bool{}}
	switch config.URL {
	case "etcd":
		client.transport = newEtcd(config, node)
	case "etcd-merged":
		client.transport = merging{newEtcd(config, node)}
	default:
		return nil, fmt.Errorf("unknown transport %q: must be etcd or etcd-merged", config.URL)
	}
	client.SetPeers(config.Peers, config.Removed)
	return client, nil
}

// FastFailover returns no function, because etcd's transport does not report that a member is down.
func FastFailover(raft.Node, *raft.Config) (func(context.Context, uint64), error) { return nil, nil }

// Done returns a channel that is never closed, because these transports run until the process exits.
func (*Client) Done() <-chan struct{} { return nil }

func (*Client) Err() error { return nil }

func (*Client) Close() error { return nil }

// SetPeers adds any peers that are not yet known. The first call that includes the local member also starts listening
// on that member's URL, or on $PEER_LISTEN_ADDRESS if it is set.
func (c *Client) SetPeers(peers []sidecar.Peer, _ []uint64) {
	for _, peer := range peers {
		id, urls := peer.ID, peer.URLs
		if c.known[id] {
			continue
		}
		c.known[id] = true
		if id != c.member {
			c.addPeer(id, urls[0])
			continue
		}
		own, err := url.Parse(urls[0])
		if err != nil {
			log.Fatal(err)
		}
		address := cmp.Or(os.Getenv("PEER_LISTEN_ADDRESS"), own.Host)
		go func() { log.Fatal(c.serve(address)) }()
	}
}
