package main

import (
	"context"
	"fmt"
	"iter"
	"sync"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// The limits of one group's mailbox. They exceed what a leader has in flight, so only a flood or a stall reaches them.
const (
	mailboxMessages = 4096
	mailboxBytes    = 2 * maxInflightBytes
)

// mailboxes holds the received messages in a bounded queue per group, as TiKV does. A group that overflows its queue
// loses its own messages, and delays no other group. The sender need not be told: Raft detects the gap and resends.
type mailboxes struct {
	mutex   sync.Mutex // Held only to append or swap, so put does not wait for Raft.
	byGroup map[uint64]mailbox
}

type mailbox struct {
	messages []received
	bytes    int
}

type received struct {
	session context.Context
	message *raftpb.Message
}

// put queues a message, or drops it and returns an error. The last message may exceed the byte limit, so that a
// snapshot of any size fits.
func (b *mailboxes) put(session context.Context, group uint64, m *raftpb.Message) error {
	size := proto.Size(m)
	b.mutex.Lock()
	defer b.mutex.Unlock()
	box := b.byGroup[group]
	if len(box.messages) >= mailboxMessages || box.bytes >= mailboxBytes {
		return fmt.Errorf("mailbox of group %d is full (%d messages or %d MiB)", group, mailboxMessages, mailboxBytes>>20)
	}
	if b.byGroup == nil {
		b.byGroup = map[uint64]mailbox{}
	}
	b.byGroup[group] = mailbox{append(box.messages, received{session, m}), box.bytes + size}
	return nil
}

// drain empties the mailboxes and yields each group's messages in order. It discards those whose session has ended,
// because a stale proposal could overwrite newer writes.
func (b *mailboxes) drain() iter.Seq2[uint64, *raftpb.Message] {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	byGroup := b.byGroup
	b.byGroup = nil
	return func(yield func(uint64, *raftpb.Message) bool) {
		for group, box := range byGroup {
			for _, each := range box.messages {
				if each.session.Err() == nil && !yield(group, each.message) {
					return
				}
			}
		}
	}
}
