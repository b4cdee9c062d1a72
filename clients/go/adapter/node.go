package adapter

import (
	"context"
	"fmt"
	"io"
	"sync/atomic"

	"rafthttp.dev/sidecar"
)

// The limits on forwarded proposals that wait for Raft. Further ones are dropped, as they are without a leader.
const (
	maxProposals     = 4096
	maxProposalBytes = 32 << 20
)

// A Node is the part of raft.Node that the client calls. Status is raft.SnapshotStatus.
//
// Step may block until its context is done. Proposals and snapshots are stepped on goroutines of their own, and all
// other messages one at a time, in order.
type Node[M, Status any] interface {
	Step(context.Context, M) error
	ReportUnreachable(id uint64)
	ReportSnapshot(id uint64, status Status)
}

// Start starts a client for a node with one group. step may be nil. finish and failure are the statuses to report for
// snapshots.
func Start[M, Status any](
	config sidecar.Config, codec Codec[M], node Node[M, Status], step StepSnapshot[M], finish, failure Status,
) (*Client[M], error) {
	h := &handler[M]{
		codec:     codec,
		node:      oneGroup[M, Status]{node, finish, failure},
		proposals: &proposals[M]{queue: make(chan proposal[M], maxProposals)},
		log:       newLogger(config),
	}
	if step != nil {
		h.stepSnapshot = func(ctx context.Context, e Envelope[M], data io.Reader, size int64) error {
			if e.Group != 0 {
				return unknownGroup(e.Group)
			}
			return step(ctx, e.Message, data, size)
		}
	}
	c, err := start(config, h)
	if err == nil {
		go h.stepProposals(c.Done())
	}
	return c, err
}

// oneGroup presents a Node as group 0.
type oneGroup[M, Status any] struct {
	node            Node[M, Status]
	finish, failure Status
}

func (g oneGroup[M, _]) Step(ctx context.Context, e Envelope[M]) error {
	if e.Group != 0 {
		return unknownGroup(e.Group)
	}
	return g.node.Step(ctx, e.Message)
}

func (g oneGroup[_, _]) ReportLoss(loss sidecar.Loss) { g.node.ReportUnreachable(loss.Member) }

func (g oneGroup[M, _]) ReportSnapshot(e Envelope[M], err error) {
	if err == nil {
		g.node.ReportSnapshot(e.Member, g.finish)
	} else {
		g.node.ReportSnapshot(e.Member, g.failure)
	}
}

func unknownGroup(group uint64) error {
	return fmt.Errorf("unknown group %d: the node was not started with StartGroups", group)
}

// proposals queues forwarded proposals. Raft blocks on one until it has a leader, and must receive votes meanwhile.
type proposals[M any] struct {
	queue chan proposal[M]
	bytes atomic.Int64
}

type proposal[M any] struct {
	session  context.Context
	envelope Envelope[M]
	bytes    int64
}

// add is called from one goroutine at a time, and does not block.
func (p *proposals[M]) add(session context.Context, e Envelope[M], bytes int) error {
	if len(p.queue) == maxProposals || p.bytes.Load() >= maxProposalBytes {
		return fmt.Errorf("the proposal queue is full (%d messages or %d MiB)", maxProposals, maxProposalBytes>>20)
	}
	p.bytes.Add(int64(bytes))
	p.queue <- proposal[M]{session, e, int64(bytes)}
	return nil
}

func (h *handler[M]) stepProposals(done <-chan struct{}) {
	for {
		select {
		case <-done:
			return
		case p := <-h.proposals.queue:
			h.proposals.bytes.Add(-p.bytes)
			if p.session.Err() != nil {
				continue
			}
			if err := h.node.Step(p.session, p.envelope); err != nil && p.session.Err() == nil {
				h.log.Limited("dropped a forwarded proposal", "error", err)
			}
		}
	}
}
