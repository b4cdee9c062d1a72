package sidecar

import (
	"strconv"
	"sync"
)

// A Loss reports that one or more messages to a member were dropped or may not have arrived. Raft must be told, so that
// it sends them again.
type Loss struct {
	// Member is the recipient, or 0 if a message had none.
	Member uint64

	// Group is the affected group, unless AllGroups is true.
	Group     uint64
	AllGroups bool

	// Reason is one of the sidecar's drop reasons, such as "unreachable" or "too_large". The client itself reports
	// "no_session" and "queue_full".
	Reason string

	// Detail says what was wrong. It is empty if the node cannot correct it, as with an unreachable peer.
	Detail string
}

// losses holds the losses that are not reported yet. Merging them bounds the memory, so add never blocks.
type losses struct {
	wake    chan struct{}
	mu      sync.Mutex
	pending map[Loss]string // from a loss without its detail to the latest detail
}

func newLosses() *losses {
	return &losses{wake: make(chan struct{}, 1), pending: map[Loss]string{}}
}

func (l *losses) add(loss Loss) {
	detail := loss.Detail
	loss.Detail = ""
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pending[loss] = detail
	notify(l.wake)
}

func (l *losses) drain() map[Loss]string {
	l.mu.Lock()
	defer l.mu.Unlock()
	pending := l.pending
	l.pending = map[Loss]string{}
	return pending
}

// reportLosses runs on its own goroutine, because Raft may not accept a report while it is sending.
func (c *Client) reportLosses() {
	for {
		select {
		case <-c.losses.wake:
		case <-c.Done():
			return
		}
		for loss, detail := range c.losses.drain() {
			if loss.Detail = detail; detail != "" {
				c.log.Limited("dropped messages: "+loss.Reason, "member", hex(loss.Member), "detail", detail)
			}
			if c.config.OnLoss != nil {
				c.config.OnLoss(loss)
			}
		}
	}
}

// hex formats a member ID as etcd and the sidecar do.
func hex(id uint64) string { return strconv.FormatUint(id, 16) }
