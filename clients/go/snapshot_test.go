package sidecar

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
)

var finished = sse("snapshot-status", `{"peer": "3", "status": "finish"}`)

func TestSnapshotIsReportedExactlyOnce(t *testing.T) {
	small := message{msgSnap, 3, "snapshot"}
	separately := func(f *fixture, status int) {
		f.statuses <- status
		err := f.SendSnapshot(context.Background(), small, strings.NewReader("data"))
		if status == 202 && err != nil || status != 202 && !hasStatus(err, status) {
			f.Fatal(err)
		}
		f.expect(f.bodies, framed(small)+"data")
	}
	for name, test := range map[string]struct {
		send     func(*fixture)
		received bool
	}{
		"small": {func(f *fixture) {
			f.Send([]message{small})
			f.expect(f.posted, "3 snapshot")
			f.events <- finished
		}, true},
		"unencodable": {func(f *fixture) { f.Send([]message{{msgSnap, 3, "unencodable"}}) }, false},
		"large": {func(f *fixture) {
			f.Send([]message{{msgSnap, 3, largeText}})
			f.expect(f.requests, "POST /v1/messages")
			f.expect(f.posted, "3 1048576 bytes")
			f.events <- finished
		}, true},
		"large and not counted": {func(f *fixture) {
			f.Send([]message{{msgSnap, 3, "uncounted" + largeText}})
		}, false},
		"large and failed": {func(f *fixture) {
			f.Send([]message{{msgSnap, 3, largeText}})
			f.events <- sse("snapshot-status", `{"peer": "3", "status": "failure", "error": "disk full"}`)
			f.await(f.logged, "disk full")
		}, false},
		"separate":              {func(f *fixture) { separately(f, 202); f.events <- finished }, true},
		"separate and rejected": {func(f *fixture) { separately(f, 503) }, false},
		"separate and lost":     {func(f *fixture) { separately(f, 202); f.events <- ""; f.awaitSession() }, false},
		"file": {func(f *fixture) {
			f.statuses <- 202
			if err := f.SendSnapshotFile(context.Background(), small, "a&b.db"); err != nil {
				f.Fatal(err)
			}
			f.expect(f.requests, "POST /v1/snapshots?file=a%26b.db")
			f.expect(f.bodies, framed(small))
			f.events <- finished
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			f := connected(t)
			test.send(f)
			f.expect(f.snapshots, fmt.Sprint("3/0/3 ", test.received))
			// Send a second snapshot and wait for its result. If the first snapshot were reported twice, the duplicate
			// would arrive first.
			f.Send([]message{{msgSnap, 5, "next"}})
			f.events <- finished + strings.Replace(finished, "3", "5", 1)
			f.expect(f.snapshots, "5/0/5 true")
		})
	}
}

func TestEachSnapshotToSameReplicaIsReported(t *testing.T) {
	f := connected(t)
	f.Send([]message{{msgSnap, 3, "a"}, {msgSnap, 3, "b"}, {msgSnap, 3, "c"}})
	f.events <- finished
	f.events <- ""
	f.expect(f.snapshots, "3/0/3 true", "3/0/3 false", "3/0/3 false")
}

func TestSnapshotCodecAvoidsCopyingLargeData(t *testing.T) {
	for _, copies := range []bool{false, true} {
		f := newFixture(t)
		check := func(m message) {
			if copied := m.text == largeText; copied != copies {
				t.Errorf("copied the data: %v, want %v", copied, copies)
			}
		}
		f.codec, f.copiesSnapshots = testCodec{check, check}, copies
		f.start().awaitSession().Send([]message{{msgSnap, 3, largeText}})
		f.expect(f.requests, "POST /v1/messages")
		f.expect(f.posted, "3 1048576 bytes")
		f.largeMessages <- framed(message{msgSnap, 1, largeText})
		f.expect(f.steps, "1 1048576 bytes")
	}
}

func TestSplitAndJoinSnapshotRoundTrip(t *testing.T) {
	whole := append(encoded(message{msgSnap, 3, largeText}), fieldContext<<3|2, 1, 'c')
	if !bytes.Equal(slices.Concat(joinSnapshot(splitSnapshot(whole))...), whole) {
		t.Fatal("split and join changed the encoding")
	}
}

func TestSnapshotDecodingDelaysEntriesButNotHeartbeats(t *testing.T) {
	f, decoding := newFixture(t), make(chan string, 1)
	f.codec.beforeUnmarshal = func(m message) {
		if m.kind == msgSnap {
			decoding <- "decoding"
			<-f.unblock
		}
	}
	f.start().largeMessages <- framed(message{msgSnap, 1, largeText})
	f.expect(decoding, "decoding")
	f.messages <- framed(message{msgHeartbeat, 1, "heartbeat"}) + framed(message{msgApp, 1, "entries"})
	f.expect(f.steps, "1 heartbeat")
	close(f.unblock)
	f.expect(f.steps, "1 1048576 bytes", "1 entries")
}

func TestStoredSnapshotDataIsReadableWhenEnabled(t *testing.T) {
	f := newFixture(t).start(func(c *Config) { c.SeparateSnapshotData = true })
	f.expect(f.requests, "GET /v1/status", "GET /v1/events", "GET /v1/messages", "GET /v1/messages/snapshots", "POST /v1/messages")
	f.largeMessages <- "SEPARATE" + word(4) + enveloped(8, 3, message{msgSnap, 1, "a"}) + enveloped(8, 3, message{msgSnap, 1, "b"})
	f.expect(f.steps, "1 a in 8 from 3 with 4 separate bytes", "1 b in 8 from 3")
	var data strings.Builder
	err := f.ReceiveGroupSnapshot(context.Background(), 8, 7, 9, func(r io.Reader) error { _, err := io.Copy(&data, r); return err })
	if err != nil || data.String() != "data" {
		t.Fatal(data.String(), err)
	}
	f.expect(f.requests, "GET /v1/snapshots/8-7-9", "DELETE /v1/snapshots/8-7-9")
}

func TestSnapshotWithStoredDataIsDroppedByDefault(t *testing.T) {
	f := connected(t)
	f.largeMessages <- "SEPARATE" + word(4) + framed(message{msgSnap, 1, "incomplete"}) + framed(message{msgSnap, 1, "whole"})
	f.expect(f.steps, "1 whole")
	f.expect(f.requests, "DELETE /v1/snapshots/7-9")
}

func TestSnapshotRateAndProgress(t *testing.T) {
	reported := make(chan string, 2)
	f := connected(t, func(c *Config) { c.SnapshotProgress = func(p SnapshotProgress) { reported <- fmt.Sprint(p) } })
	if err := f.SetSnapshotRate(context.Background(), 65536); err != nil {
		t.Fatal(err)
	}
	f.expect(f.bodies, `{"bytesPerSecond":65536}`)
	f.events <- sse("snapshot-receiving", `{"id":"b-7-9","peer":"b","phase":"resuming","bytes":5,"totalBytes":20,`+
		`"bytesPerSecond":10,"remainingSeconds":1.5,"retries":{"damaged":2},"lastError":"a bit"}`)
	f.events <- sse("snapshot-progress", `{"id":"b-7-9","peer":"b","state":"failed","bytes":5,"error":"full"}`)
	f.expect(reported, "{false 11 0 b-7-9 resuming 5 20 10 1.5s map[damaged:2] a bit}", "{true 11 0 b-7-9 failed 5 0 0 0s map[] full}")
}
