package etcdraft

import (
	"bytes"
	"context"
	"io"
	"net/http"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// queueSize is the capacity of each peer's queue. The other transports in the comparison use the same capacity.
const queueSize = 4096

// posts is a naive transport that sends one request per message. It uses one goroutine per peer to preserve message
// order.
type posts struct {
	node   raft.Node
	queues map[uint64]chan *raftpb.Message
}

func (p *posts) addPeer(id uint64, url string) {
	queue := make(chan *raftpb.Message, queueSize)
	p.queues[id] = queue
	go func() {
		for m := range queue {
			err := post(url, m)
			if err != nil {
				p.node.ReportUnreachable(id)
			}
			p.reportSnapshot(m, err == nil)
		}
	}()
}

func (p *posts) Send(messages []*raftpb.Message) {
	for _, m := range messages {
		select {
		case p.queues[m.GetTo()] <- m:
		default:
			// Send is called from the node's event loop, so calling back into the node synchronously could deadlock.
			go func() {
				p.node.ReportUnreachable(m.GetTo())
				p.reportSnapshot(m, false)
			}()
		}
	}
}

func (p *posts) reportSnapshot(m *raftpb.Message, received bool) {
	if m.GetType() == raftpb.MsgSnap {
		status := raft.SnapshotFailure
		if received {
			status = raft.SnapshotFinish
		}
		p.node.ReportSnapshot(m.GetTo(), status)
	}
}

func post(url string, m *raftpb.Message) error {
	body, err := proto.Marshal(m)
	if err != nil {
		return err
	}
	response, err := http.Post(url, "application/protobuf", bytes.NewReader(body))
	if err != nil {
		return err
	}
	// Drain the body so that the connection can be reused.
	_, err = io.Copy(io.Discard, response.Body)
	response.Body.Close()
	return err
}

func (p *posts) Handler() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		m := &raftpb.Message{}
		if err == nil {
			err = proto.Unmarshal(body, m)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		if m.GetType() == raftpb.MsgProp {
			// Step can block on a proposal until a leader is elected. Use a goroutine to avoid delaying other messages.
			go p.node.Step(context.Background(), m)
			return
		}
		if err := p.node.Step(r.Context(), m); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	})
}
