package sidecar

import (
	"slices"
	"sync"
)

// A full queue frees this much beyond what it needs, so that it does not sort its backlogs for every message.
const shedBytes = maxQueuedBytes / 16

type weighted interface{ weight() int }

// A backlog has the messages of one group that wait, oldest first.
type backlog[T weighted] struct {
	messages []T
	bytes    int
}

// hasSpace reports whether the backlog stays within its share: half of the queue, or one message of any size.
func (b *backlog[T]) hasSpace(message T) bool {
	return len(b.messages) == 0 || len(b.messages) < maxQueued && b.bytes+message.weight() <= maxQueuedBytes/2
}

func (b *backlog[T]) push(message T) {
	b.messages = append(b.messages, message)
	b.bytes += message.weight()
}

func (b *backlog[T]) pop() T {
	var none T
	first := b.messages[0]
	b.messages[0], b.messages = none, b.messages[1:]
	b.bytes -= first.weight()
	return first
}

// shed drops messages until the given bytes are free or the backlogs are empty. It drops the newer half of the longest backlogs
// that have at least half the average size. So a healthy group loses neither a few large entries nor a burst of small ones.
func shed[T weighted](backlogs []*backlog[T], bytes int) (dropped []T) {
	for bytes > 0 {
		backlogs = slices.DeleteFunc(backlogs, func(b *backlog[T]) bool { return len(b.messages) == 0 })
		if len(backlogs) == 0 {
			break
		}
		total := 0
		for _, b := range backlogs {
			total += b.bytes
		}
		slices.SortStableFunc(backlogs, func(a, b *backlog[T]) int { return len(b.messages) - len(a.messages) })
		for _, b := range backlogs {
			if bytes <= 0 || b.bytes < total/len(backlogs)/2 {
				continue
			}
			kept := len(b.messages) / 2
			for _, message := range b.messages[kept:] {
				b.bytes -= message.weight()
				bytes -= message.weight()
				dropped = append(dropped, message)
			}
			b.messages = slices.Clone(b.messages[:kept])
		}
	}
	return dropped
}

// A sequence is the received messages that stay in order. Proposals are apart, because they wait while there is no leader.
type sequence struct {
	member, group uint64
	isProposal    bool
}

// An arrival is a received message of a group.
type arrival struct {
	step  func()
	bytes int
}

func (a arrival) weight() int { return a.bytes + frameBytes }

// A dispatcher steps each sequence on a goroutine of its own, so that a group that blocks delays no other.
type dispatcher struct {
	mutex sync.Mutex
	// Has an entry while the goroutine of that sequence runs.
	backlogs map[sequence]*backlog[arrival]
	bytes    int
}

// dispatch never blocks. It returns how many messages it has dropped.
func (d *dispatcher) dispatch(s sequence, next arrival, run func(func())) (dropped int) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	own := d.backlogs[s]
	if own == nil {
		if d.backlogs == nil {
			d.backlogs = map[sequence]*backlog[arrival]{}
		}
		d.backlogs[s] = &backlog[arrival]{}
		run(func() {
			for isLeft := true; isLeft; next, isLeft = d.next(s) {
				next.step()
			}
		})
		return 0
	}
	if !own.hasSpace(next) || next.weight() > maxQueuedBytes/2 {
		return 1
	}
	if excess := d.bytes + next.weight() - maxQueuedBytes; excess > 0 {
		all := make([]*backlog[arrival], 0, len(d.backlogs))
		for _, b := range d.backlogs {
			all = append(all, b)
		}
		for _, lost := range shed(all, excess+shedBytes) {
			d.bytes -= lost.weight()
			dropped++
		}
	}
	own.push(next)
	d.bytes += next.weight()
	return dropped
}

// next removes the next message of a sequence, or ends the sequence if it has none.
func (d *dispatcher) next(s sequence) (arrival, bool) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	own := d.backlogs[s]
	if len(own.messages) == 0 {
		delete(d.backlogs, s)
		return arrival{}, false
	}
	first := own.pop()
	d.bytes -= first.weight()
	return first, true
}
