// Package etcdraft has what examples/go-raft calls in clients/go/etcdraft, over two other transports than a sidecar: etcd's own,
// and one POST for each message. rafthttp-bench builds the store with this package instead of that one (store.mod), and compares
// them. The members are those that the store begins with.
package etcdraft

import (
	"fmt"
	"log"
	"net/http"
	"net/url"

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
	// Send does not block.
	Send([]*raftpb.Message)
	// Handler takes what the same transport of another member sends.
	Handler() http.Handler
	addPeer(id uint64, url string)
}

// Start takes the name of a transport as the URL: etcd or post.
func Start(config sidecar.Config, node raft.Node) (*Client, error) {
	client := &Client{member: config.Member, known: map[uint64]bool{}}
	switch config.URL {
	case "etcd":
		client.transport = newEtcd(config, node)
	case "post":
		client.transport = &posts{node: node, queues: map[uint64]chan *raftpb.Message{}}
	default:
		return nil, fmt.Errorf("there is no transport %q: expected etcd or post", config.URL)
	}
	return client, nil
}

// SetPeers adds the peers that are new, and listens at this member's own URL when that is.
func (c *Client) SetPeers(peers sidecar.Peers) {
	for id, urls := range peers.URLs {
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
		go func() { log.Fatal(http.ListenAndServe(own.Host, c.Handler())) }()
	}
}
