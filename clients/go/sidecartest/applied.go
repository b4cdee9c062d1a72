package sidecartest

import (
	"cmp"
	"sync/atomic"
	"time"
)

const (
	maxQueuedReports = 65536

	// Keeps a request below the test cluster's limit of 64 KiB, even if every character of the digests is escaped.
	maxReportsPerRequest = 64

	// Lets reports accumulate, so that each does not cost a request.
	reportInterval = 50 * time.Millisecond
)

type report struct {
	Member string `json:"member"`
	Index  uint64 `json:"index"`
	Digest string `json:"digest"`
}

// A sendFunc sends a batch of reports, and says whether any earlier one was lost.
type sendFunc func(batch []report, hasLost bool) error

// A reporter queues reports of applied entries from any goroutine, and sends them from its own.
type reporter struct {
	queue    chan report
	dropped  atomic.Int64
	isClosed atomic.Bool
	result   chan error
}

func startReporter(send sendFunc) *reporter {
	r := &reporter{queue: make(chan report, maxQueuedReports), result: make(chan error)}
	go func() { r.result <- r.run(send) }()
	return r
}

func (r *reporter) add(applied report) {
	if r.isClosed.Load() {
		return
	}
	select {
	case r.queue <- applied:
	default:
		r.dropped.Add(1)
	}
}

func (r *reporter) run(send sendFunc) (err error) {
	for {
		// Read before the queue's length, so that the last batch includes every report that preceded close.
		isClosed := r.isClosed.Load()
		batch := make([]report, min(len(r.queue), maxReportsPerRequest))
		for i := range batch {
			batch[i] = <-r.queue
		}
		if len(batch) > 0 {
			err = cmp.Or(err, send(batch, err != nil || r.dropped.Load() > 0))
		}
		if len(batch) < maxReportsPerRequest {
			if isClosed {
				return err
			}
			time.Sleep(reportInterval)
		}
	}
}

// close waits until the queued reports are sent, and returns the first error of any request.
func (r *reporter) close() error {
	r.isClosed.Store(true)
	return <-r.result
}
