package sidecar

import (
	"maps"
	"slices"
)

const (
	// Matches the sidecar's per-peer queue limit.
	maxBacklogMessages = 4096
	// The fixed overhead added to each message's size, so that the byte limit also bounds the number of small messages.
	overheadBytes = 128
)

type sized interface{ size() int }

// A backlog holds the queued messages for one key, oldest first.
type backlog[K comparable, T sized] struct {
	key      K
	messages []T
	bytes    int
	// The deficit round robin counter: the number of bytes that this backlog may still write in its current turn.
	deficit int
}

// A pool is a set of backlogs that share a byte limit. One backlog may use up to half of the limit. The owner is
// responsible for locking and for deleting empty backlogs from byKey.
type pool[K comparable, T sized] struct {
	limit, bytes int
	byKey        map[K]*backlog[K, T]
}

func newPool[K comparable, T sized](limit int) pool[K, T] {
	return pool[K, T]{limit: limit, byKey: map[K]*backlog[K, T]{}}
}

// weight returns the message size that counts against the pool's limit. The size is capped at half the limit, so that
// an empty backlog can accept a message of any size.
func (p *pool[K, T]) weight(message T) int {
	return min(message.size()+overheadBytes, p.limit/2)
}

// add enqueues a message. It returns the backlog if a new one was created, and any messages that were dropped. If the
// message's backlog is full, the new message is dropped. If the pool is full, messages are dropped from the longest
// backlogs.
func (p *pool[K, T]) add(key K, message T) (created *backlog[K, T], dropped []T) {
	target, weight := p.byKey[key], p.weight(message)
	if target != nil && (len(target.messages) >= maxBacklogMessages || target.bytes+weight > p.limit/2) {
		return nil, []T{message}
	}
	if excess := p.bytes + weight - p.limit; excess > 0 {
		if weight == p.limit/2 {
			return nil, []T{message}
		}
		// Free an extra sixteenth of the limit, so that the backlogs need not be sorted on every add.
		dropped = p.shed(excess + p.limit/16)
	}
	if target == nil {
		target = &backlog[K, T]{key: key}
		p.byKey[key], created = target, target
	}
	target.messages = append(target.messages, message)
	target.bytes += weight
	p.bytes += weight
	return created, dropped
}

func (p *pool[K, T]) pop(b *backlog[K, T]) T {
	var none T
	first := b.messages[0]
	b.messages[0], b.messages = none, b.messages[1:]
	b.bytes -= p.weight(first)
	p.bytes -= p.weight(first)
	return first
}

// shed frees at least the given number of bytes by dropping the newer half of the longest backlogs. It skips backlogs
// smaller than half the average size, so that only overloaded groups lose messages.
func (p *pool[K, T]) shed(bytes int) (dropped []T) {
	target := max(0, p.bytes-bytes)
	backlogs := slices.Collect(maps.Values(p.byKey))
	for p.bytes > target {
		backlogs = slices.DeleteFunc(backlogs, func(b *backlog[K, T]) bool { return len(b.messages) == 0 })
		slices.SortFunc(backlogs, func(a, b *backlog[K, T]) int { return len(b.messages) - len(a.messages) })
		average := p.bytes / len(backlogs)
		for _, b := range backlogs {
			if p.bytes > target && b.bytes >= average/2 {
				dropped = append(dropped, p.truncate(b, len(b.messages)/2)...)
			}
		}
	}
	return dropped
}

// truncate removes and returns the newest messages of a backlog. kept is the number of messages to retain.
func (p *pool[K, T]) truncate(b *backlog[K, T], kept int) []T {
	dropped := b.messages[kept:]
	b.messages = append([]T(nil), b.messages[:kept]...)
	for _, message := range dropped {
		b.bytes -= p.weight(message)
		p.bytes -= p.weight(message)
	}
	return dropped
}

// clear drops all messages and returns how many were dropped.
func (p *pool[K, T]) clear() (dropped int) {
	for _, b := range p.byKey {
		dropped += len(p.truncate(b, 0))
	}
	return dropped
}
