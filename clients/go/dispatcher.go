package sidecar

import "sync"

const maxReceivedBytes = 64 << 20

// A sequence identifies a stream of received messages that must be delivered in order. Proposals use a separate
// sequence because they block while there is no leader.
type sequence struct {
	route
	isProposal bool
}

// A delivery is a received message queued for Raft.
type delivery struct {
	from  route
	bytes int
	step  func()
	// Called after the message is delivered or dropped. May be nil.
	release func()
}

func (d delivery) size() int { return d.bytes }

func (d delivery) done() {
	if d.release != nil {
		d.release()
	}
}

// A dispatcher delivers each sequence on its own goroutine, so that a blocked sequence does not delay the others. All
// sessions share one dispatcher, so a reconnect cannot start a second goroutine for the same sequence.
type dispatcher struct {
	mutex sync.Mutex
	// A backlog stays in the pool for as long as the goroutine that drains it is running.
	pool[sequence, delivery]
	spawn func(func())
}

// dispatch enqueues a delivery without blocking. It returns the deliveries that were dropped, which may include
// previously queued ones.
func (d *dispatcher) dispatch(key sequence, next delivery) []delivery {
	d.mutex.Lock()
	created, dropped := d.add(key, next)
	d.mutex.Unlock()
	if created != nil {
		d.spawn(func() {
			for next, ok := d.next(created); ok; next, ok = d.next(created) {
				next.step()
				next.done()
			}
		})
	}
	return dropped
}

func (d *dispatcher) next(b *backlog[sequence, delivery]) (delivery, bool) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if len(b.messages) == 0 {
		delete(d.byKey, b.key)
		return delivery{}, false
	}
	return d.pop(b), true
}

func (d *dispatcher) clear() {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.pool.clear()
}
