package sidecar

import (
	"context"
	"strings"
	"testing"
)

func TestGroupEnvelopesAndReports(t *testing.T) {
	f := connected(t)
	f.SendGroups([]Envelope[message]{{7, 11, message{msgSnap, 3, "out"}}})
	f.expect(f.posted, "group 7 member 11: 3 out")
	f.SendGroups([]Envelope[message]{{8, 11, message{msgSnap, 3, largeText}}})
	f.expect(f.posted, "group 8 member 11: 3 1048576 bytes")
	f.messages <- enveloped(8, 12, message{msgProp, 1, "in"})
	f.expect(f.steps, "1 in in 8 from 12")
	f.events <- sse("groups-dropped", `{"peer": "b", "groups": ["18446744073709551615"]}`)
	f.expect(f.losses, "dropped in 18446744073709551615 to 11")
	f.events <- sse("snapshot-status", `{"peer": "b", "status": "finish", "group": "8", "replica": "3"}`)
	f.events <- ""
	f.expect(f.snapshots, "11/8/3 true", "11/7/3 false")
}

func TestSingleGroupNodeDropsGroupMessages(t *testing.T) {
	f := connected(t)
	// The Raft field is nil, so Step would panic if it delivered the message instead of dropping it.
	oneGroup[message]{log: f.log}.Step(context.Background(), Envelope[message]{Group: 8})
	f.await(f.logged, "not started with StartGroups")
}

func TestBlockedGroupOverflowsWithoutDelayingOthers(t *testing.T) {
	f := connected(t)
	f.messages <- strings.Repeat(enveloped(7, 12, message{msgApp, 1, "blocked"}), maxBacklogMessages+2) +
		enveloped(8, 12, message{msgApp, 1, "first"}) + enveloped(8, 12, message{msgApp, 1, "second"})
	f.expect(f.steps, "1 first in 8 from 12", "1 second in 8 from 12")
	f.expect(f.posted, "group 7 member 12: overflow")
}

func TestGroupReceivesSnapshotLargerThanBacklogLimit(t *testing.T) {
	f := connected(t)
	f.largeMessages <- strings.Repeat(enveloped(7, 12, message{msgApp, 1, "blocked"}), 2) +
		enveloped(7, 12, message{msgSnap, 1, strings.Repeat(largeText, 40)}) + enveloped(8, 12, message{msgSnap, 1, "other"})
	f.expect(f.steps, "1 other in 8 from 12")
	close(f.unblock)
	f.expect(f.steps, "1 blocked in 7 from 12", "1 blocked in 7 from 12", "1 41943040 bytes in 7 from 12")
}

func TestSmallEntriesOvertakeFloodingGroup(t *testing.T) {
	q := newSendQueue()
	for large := encoded(message{msgApp, 3, largeText}); offer(q, route{11, 1}, large) == nil; {
	}
	var round strings.Builder
	for group := uint64(2); group < 10_002; group++ {
		if offer(q, route{11, group}, encoded(message{msgApp, 3, ""})) != nil {
			t.Fatalf("dropped a message of group %d", group)
		}
		round.WriteString(enveloped(group, 11, message{msgApp, 3, ""}))
	}
	expectWritten(t, q, round.String())
}

func TestFullPoolEvictsFloodingGroupsBeforeLargeEntries(t *testing.T) {
	p := newPool[uint64, delivery](maxBulkBytes)
	dropped := 0
	for i := range uint64(200_000) {
		_, lost := p.add(i%5000, delivery{bytes: 1000})
		if dropped += len(lost); i%50_000 == 49_999 {
			p.add(9999, delivery{bytes: 4 << 20})
		}
	}
	if kept := len(p.byKey[9999].messages); dropped == 0 || kept != 4 || p.bytes > maxBulkBytes {
		t.Fatalf("dropped %d messages; kept %d of 4 large entries and %d bytes", dropped, kept, p.bytes)
	}
	if p.clear(); p.bytes != 0 {
		t.Fatalf("%d bytes remain", p.bytes)
	}
}

func TestOversizedMessageDoesNotEvictOthers(t *testing.T) {
	p := newPool[uint64, delivery](maxBulkBytes)
	p.add(1, delivery{bytes: 1000})
	if _, dropped := p.add(2, delivery{bytes: 2 * maxBulkBytes}); dropped != nil {
		t.Fatal("dropped the first oversized message")
	}
	if _, dropped := p.add(3, delivery{bytes: 2 * maxBulkBytes}); len(dropped) != 1 || dropped[0].bytes != 2*maxBulkBytes {
		t.Fatalf("dropped %v, want only the second oversized message", dropped)
	}
}
