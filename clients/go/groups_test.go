package sidecar

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"
)

// A groupNotebook is a node with groups that writes down what it is told.
type groupNotebook struct{ notebook }

func (n *groupNotebook) Step(ctx context.Context, e Envelope[letter]) error {
	if e.Message.text == "stall" {
		<-ctx.Done()
	}
	n.notes <- fmt.Sprint(e.Message.text, " in ", e.Group, " from ", e.Member)
	return nil
}

func (n *groupNotebook) ReportDropped(member, group uint64) {
	n.notes <- fmt.Sprint("dropped in ", group, " to ", member)
}

func (n *groupNotebook) ReportSnapshot(member, group, replica uint64, received bool) {
	n.notes <- fmt.Sprint("snapshot in ", group, " to ", member, "/", replica, " ", received)
}

func startGroups(t *testing.T, p *fakeSidecar) (*Client[letter], *groupNotebook) {
	node := &groupNotebook{notebook{notes: make(chan string, 1000)}}
	config := Config{URL: p.URL, Member: 1, Cluster: 2, Log: slog.New(slog.NewTextHandler(testOutput{t}, nil))}
	client, err := StartGroups(config, letters{}, node)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	sendUntilTaken(t, client, letter{'m', 3, "first"})
	expect(t, p.posted, "3 first")
	return client, node
}

func enveloped(group, member uint64, l letter) string {
	return string(binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64([]byte("ENVELOPE"), group), member)) + framed(l)
}

func TestGroupsTravelInEnvelopesAndAreToldOfTheirDrops(t *testing.T) {
	sidecar := newFakeSidecar(t)
	client, node := startGroups(t, sidecar)
	client.SendGroups([]Envelope[letter]{{7, 11, letter{'m', 3, "out"}}})
	expect(t, sidecar.posted, "group 7 member 11")
	expect(t, sidecar.posted, "3 out")
	sidecar.messages <- enveloped(8, 12, letter{'p', 1, "in"})
	node.expect(t, "in in 8 from 12")
	sidecar.events <- "event: groups-dropped\ndata: {\"peer\": \"b\", \"groups\": [\"18446744073709551615\"]}\n\n"
	node.expect(t, "dropped in 18446744073709551615 to 11")
}

func TestANodeWithOneGroupGetsNoMessageOfAnother(t *testing.T) {
	sidecar := newFakeSidecar(t)
	_, raft := start(t, sidecar, nil)
	sidecar.messages <- enveloped(8, 12, letter{'m', 1, "of a group"}) + framed(letter{'m', 1, "its own"})
	raft.expect(t, "its own")
}

func TestTheSnapshotsOfTwoGroupsToOneMemberEndApart(t *testing.T) {
	sidecar := newFakeSidecar(t)
	client, node := startGroups(t, sidecar)
	for _, group := range []uint64{7, 8} {
		snapshot := Envelope[letter]{group, 11, letter{'s', 3, "snapshot"}}
		if err := client.SendGroupSnapshot(context.Background(), snapshot, strings.NewReader("data")); err != nil {
			t.Fatal(err)
		}
	}
	sidecar.events <- "event: snapshot-status\ndata: {\"peer\": \"b\", \"status\": \"finish\", \"group\": \"8\", \"replica\": \"3\"}\n\n"
	node.expect(t, "snapshot in 8 to 11/3 true")
	sidecar.events <- "event: missed\ndata: {}\n\n"
	node.expect(t, "snapshot in 7 to 11/3 false")
}

func TestARoundOfHeartbeatsPassesAGroupThatFloods(t *testing.T) {
	q := newQueue()
	large := frame{address: address{member: 11, group: 1}, message: make([]byte, 1<<20)}
	for q.add(large) == nil {
	}
	if q.bytes > maxQueuedBytes/2+large.weight() {
		t.Fatalf("one group has queued %d bytes", q.bytes)
	}
	var round strings.Builder
	for group := uint64(2); group < 10_002; group++ {
		if q.add(frame{address: address{member: 11, group: group}, message: []byte{'m', 3}}) != nil {
			t.Fatalf("group %d is refused", group)
		}
		round.WriteString(enveloped(group, 11, letter{'m', 3, ""}))
	}
	// The buffer cuts headers too.
	var written strings.Builder
	if _, err := io.CopyBuffer(&written, io.LimitReader(q, int64(round.Len())), make([]byte, 13)); err != nil {
		t.Fatal(err)
	}
	if written.String() != round.String() {
		t.Fatal("the round is not what is written first")
	}
}

func TestAGroupThatBlocksDelaysNoOther(t *testing.T) {
	sidecar := newFakeSidecar(t)
	_, node := startGroups(t, sidecar)
	sidecar.messages <- enveloped(7, 12, letter{'m', 1, "stall"}) + enveloped(7, 12, letter{'m', 1, "behind"}) +
		enveloped(8, 12, letter{'m', 1, "first"}) + enveloped(8, 12, letter{'m', 1, "second"})
	node.expect(t, "first in 8 from 12")
	node.expect(t, "second in 8 from 12")
}

func TestStalledGroupsMakeSpaceForTheLargeEntriesOfAnother(t *testing.T) {
	var d dispatcher
	var goroutines []func()
	later := func(goroutine func()) { goroutines = append(goroutines, goroutine) }
	dropped, stepped := 0, 0
	for i := range uint64(100_000) {
		dropped += d.dispatch(sequence{group: 1 + i%5000}, arrival{func() {}, 1000}, later)
	}
	for range 4 {
		d.dispatch(sequence{group: 9999}, arrival{func() { stepped++ }, 4 << 20}, later)
	}
	if dropped == 0 || d.bytes > maxQueuedBytes {
		t.Fatalf("%d messages are dropped, and %d bytes wait", dropped, d.bytes)
	}
	for _, goroutine := range goroutines {
		goroutine()
	}
	if stepped != 4 || d.bytes != 0 || len(d.backlogs) != 0 {
		t.Fatalf("%d of 4 are stepped; %d bytes in %d backlogs are left", stepped, d.bytes, len(d.backlogs))
	}
}

func TestFloodingGroupsMakeSpaceForTheLargeEntriesOfAnother(t *testing.T) {
	q := newQueue()
	small, large := make([]byte, 1000), make([]byte, 1<<20)
	var dropped []frame
	for i := range uint64(200_000) {
		dropped = append(dropped, q.add(frame{address: address{member: 11, group: 1 + i%5000}, message: small})...)
		if i%50_000 == 49_999 {
			dropped = append(dropped, q.add(frame{address: address{member: 11, group: 9999}, message: large})...)
		}
	}
	if len(dropped) == 0 || len(q.flows[9999].messages) != 4 || q.bytes > maxQueuedBytes {
		t.Fatalf("%d are dropped; %d of 4 large entries and %d bytes wait", len(dropped), len(q.flows[9999].messages), q.bytes)
	}
}
