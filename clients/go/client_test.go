package sidecar

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestSessionOpensRequestsInOrder(t *testing.T) {
	f := newFixture(t).start()
	f.expect(f.requests, "GET /v1/status", "GET /v1/events", "GET /v1/messages?snapshot-data=inline",
		"GET /v1/messages/snapshots?snapshot-data=inline", "POST /v1/messages")
}

func TestMessageOrderIsPreserved(t *testing.T) {
	f := connected(t)
	f.Send([]message{{msgApp, 3, "first"}, {msgApp, 3, largeText}, {msgApp, 3, ""}})
	f.expect(f.posted, "3 first", "3 1048576 bytes", "3 ")
	f.messages <- framed(message{msgApp, 1, "one"}) + framed(message{msgHeartbeat, 1, "two"})
	f.expect(f.steps, "1 one", "1 two")
}

func TestReconnectsWhenAnyRequestCloses(t *testing.T) {
	for name, end := range map[string]func(*fixture){
		"events":          func(f *fixture) { f.events <- "" },
		"missed events":   func(f *fixture) { f.events <- sse("missed", "{}") },
		"messages":        func(f *fixture) { f.messages <- "" },
		"lost framing":    func(f *fixture) { f.messages <- word(maxFrameBytes + 1) },
		"snapshots":       func(f *fixture) { f.largeMessages <- "" },
		"all connections": func(f *fixture) { f.server.CloseClientConnections() },
	} {
		t.Run(name, func(t *testing.T) {
			f := connected(t)
			f.Send([]message{{msgSnap, 3, "snapshot"}})
			f.expect(f.posted, "3 snapshot")
			end(f)
			f.expect(f.losses, "unreachable 3")
			f.expect(f.snapshots, "3/0/3 false")
			f.awaitSession().Send([]message{{msgApp, 3, "again"}})
			f.expect(f.posted, "3 again")
		})
	}
}

func TestDisconnectDiscardsQueuedMessages(t *testing.T) {
	f := connected(t)
	f.SetPeers(Peers{URLs: map[uint64][]string{4: {"http://d"}}})
	f.Send([]message{{msgApp, 4, "old"}})
	proposal := message{msgProp, 1, "blocked"}
	f.messages <- framed(proposal) + framed(message{msgProp, 1, "old"}) + enveloped(7, 3, proposal) +
		enveloped(7, 3, message{msgProp, 1, "old"}) + framed(message{msgHeartbeat, 1, "read"})
	f.expect(f.steps, "1 read")
	receive(f, f.bodies, "peers")
	f.events <- ""
	f.expect(f.losses, "unreachable 4")
	f.awaitSession()

	f.statuses <- 200
	f.statuses <- 200
	f.Send([]message{{msgApp, 4, "new"}})
	f.expect(f.posted, "4 new")
	f.messages <- framed(message{msgProp, 1, "new"})
	f.expect(f.steps, "1 new")
	f.messages <- enveloped(7, 3, message{msgProp, 1, "new"})
	f.expect(f.steps, "1 new in 7 from 3")
}

func TestSuspensionDiscardsBufferedMessages(t *testing.T) {
	f := connected(t)
	// Simulate a process suspension by creating a second session whose last clock tick is maxSuspension in the past.
	s := &session[message]{Client: f.Client, startTime: time.Now().Add(-maxSuspension)}
	s.ctx, s.end = context.WithCancelCause(context.Background())
	s.read(io.NopCloser(strings.NewReader(framed(message{msgHeartbeat, 1, "old"}))))
	if cause := context.Cause(s.ctx); cause != errSuspended || len(f.steps) > 0 {
		t.Fatalf("got %d messages and cause %v, want none and errSuspended", len(f.steps), cause)
	}
}

func TestBlockedProposalDoesNotDelayOtherMessages(t *testing.T) {
	f := connected(t)
	f.messages <- strings.Repeat(framed(message{msgProp, 1, "blocked" + largeText}), 40) + framed(message{msgHeartbeat, 1, "vote"})
	f.expect(f.steps, "1 vote")
	f.await(f.logged, "dropped a received proposal")
	close(f.unblock)
	f.expect(f.steps, "1 1048583 bytes")
}

func TestInvalidMessageIsSkipped(t *testing.T) {
	f := connected(t)
	f.messages <- framed(message{msgApp, 1, "undecodable"}) + framed(message{msgApp, 1, "next"})
	f.expect(f.steps, "1 next")
	f.await(f.logged, "cannot decode")
	f.Send([]message{{msgApp, 3, "unencodable"}, {msgApp, 3, "next"}})
	f.expect(f.posted, "3 next")
	f.expect(f.losses, "unreachable 3")
	f.events <- sse("message-dropped", `{"reason": "too_large", "error": "above the limit"}`)
	f.await(f.logged, "above the limit")
}

func TestDropsAreReported(t *testing.T) {
	f := connected(t)
	f.reading.Lock()
	defer f.reading.Unlock()
	for f.Dropped() == 0 {
		f.Send([]message{{msgApp, 3, largeText}})
	}
	f.expect(f.losses, "unreachable 3")
	f.await(f.logged, "MaxInflightBytes")
	for before := f.Dropped(); f.Dropped() == before; {
		f.SendGroups([]Envelope[message]{{7, 11, message{msgApp, 3, largeText}}})
	}
	f.await(f.losses, "dropped in 7 to 11")
}

func TestMessagesAreDroppedWithoutSidecar(t *testing.T) {
	f := newFixture(t)
	f.server.Close()
	f.start().Send([]message{{msgApp, 3, ""}, {msgSnap, 4, ""}, {msgSnap, 4, largeText}})
	f.expect(f.losses, "unreachable 3")
	f.expect(f.snapshots, "4/0/4 false", "4/0/4 false")
	result := f.SetPeers(Peers{})
	f.Close()
	if err := receive(f, result, "result"); !errors.Is(err, ErrClosed) {
		t.Fatal(err)
	}
}

func TestSetPeersHoldsMessagesToNewPeersWhileRetrying(t *testing.T) {
	f := connected(t)
	result := f.SetPeers(Peers{URLs: map[uint64][]string{3: {"http://c"}, 31: {"http://d"}}, Removed: []uint64{1}})
	f.Send([]message{{msgHeartbeat, 31, "new"}, {msgSnap, 31, largeText}})
	body := `{"peers":{"1f":{"urls":["http://d"]},"3":{"urls":["http://c"]}},"removed":["1"]}`
	for _, status := range []int{500, 401, 200} {
		f.expect(f.bodies, body)
		f.Send([]message{{msgApp, 3, "known"}})
		f.expect(f.posted, "3 known")
		f.statuses <- status
	}
	if err := receive(f, result, "result"); err != nil {
		t.Fatal(err)
	}
	f.await(f.posted, "31 ")
	f.await(f.posted, "31 ")
	f.events <- ""
	f.expect(f.bodies, body)
}

func TestSetPeersRestoresPreviousSetWhenInvalid(t *testing.T) {
	f := connected(t)
	valid := f.SetPeers(Peers{Removed: []uint64{5}})
	f.await(f.bodies, `"5"`)
	invalid := f.SetPeers(Peers{URLs: map[uint64][]string{4: {"nonsense"}}})
	f.Send([]message{{msgApp, 4, "released"}})
	f.statuses <- 503
	f.await(f.bodies, "nonsense")
	f.statuses <- 400
	if err := receive(f, invalid, "error"); !hasStatus(err, 400) {
		t.Fatal(err)
	}
	f.expect(f.posted, "4 released")
	f.await(f.bodies, `"5"`)
	f.statuses <- 200
	if err := receive(f, valid, "result"); err != nil {
		t.Fatal(err)
	}
}

func TestSidecarShutdownIsReported(t *testing.T) {
	events := make(chan string, 1)
	f := connected(t, func(c *Config) { c.Draining = func() { events <- "draining" } })
	f.events <- sse("draining", `{"graceSeconds": 5.0}`)
	f.expect(events, "draining")
}

func TestNodeIsStoppedWhenRemoved(t *testing.T) {
	stopped := make(chan string, 2)
	f := connected(t, func(c *Config) { c.Stop = func(err error) { stopped <- err.Error() } })
	f.events <- sse("member-removed", `{"reportedBy": "3", "reason": "gone"}`)
	f.expect(stopped, "this member was removed from the cluster, as reported by member 3: gone")
}

func TestNodeIsStoppedWhenSidecarBelongsToAnotherMember(t *testing.T) {
	stopped := make(chan string, 2)
	f := newFixture(t).start(func(c *Config) { c.Member, c.Stop = 5, func(err error) { stopped <- err.Error() } })
	f.SetPeers(Peers{})
	f.await(stopped, "belongs to member 1 in cluster 2, not to member 5 in cluster 2")
	f.Close()
	if f.expect(f.requests, "GET /v1/status"); len(f.requests) > 0 {
		t.Fatal("unexpected request ", <-f.requests)
	}
}

func TestUnixSocketAndToken(t *testing.T) {
	f := newFixture(t)
	path := filepath.Join(t.TempDir(), "s")
	listener, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer secret" {
			http.Error(w, `{"error": "no token"}`, http.StatusUnauthorized)
			return
		}
		f.ServeHTTP(w, r)
	})}
	go server.Serve(listener)
	defer server.Close()
	f.start(func(c *Config) { c.URL, c.Token = "unix:"+path, func() (string, error) { return "secret\n", nil } })
	f.awaitSession().Send([]message{{msgApp, 3, "hello"}})
	f.expect(f.posted, "3 hello")
}

func TestInvalidURLIsRejected(t *testing.T) {
	for _, address := range []string{"", "127.0.0.1:2381", "ftp://a:1", "http://", "http://a:1/v1", "unix:relative"} {
		_, err := Start[message](Config{URL: address}, testCodec{}, nil)
		if err == nil || !strings.Contains(err.Error(), "expected http(s)://HOST:PORT or unix:/PATH") {
			t.Errorf("%q: %v", address, err)
		}
	}
}

func TestUrgentMessagesBypassFullQueue(t *testing.T) {
	for _, group := range []uint64{0, 7} {
		t.Run(fmt.Sprint("group ", group), func(t *testing.T) {
			q := newSendQueue()
			entries := encoded(message{msgApp, 3, largeText})
			for member := range uint64(3) {
				for offer(q, route{member, group}, entries) == nil {
				}
			}
			heartbeat := frame{route: route{1, group}, message: encoded(message{msgHeartbeat, 1, ""})}
			if offer(q, heartbeat.route, heartbeat.message) != nil {
				t.Fatal("the heartbeat was dropped")
			}
			want, _ := io.ReadAll(heartbeat.frameReader(heartbeat.message))
			expectWritten(t, q, string(want))
		})
	}
}

func encoded(m message) []byte {
	data, _ := testCodec{}.Marshal(m)
	return data
}

func offer(q *sendQueue, to route, message []byte) []frame {
	dropped, _ := q.offer([]frame{{route: to, message: message}})
	return dropped
}

func expectWritten(t *testing.T, q *sendQueue, want string) {
	t.Helper()
	// Read in odd-sized pieces so that headers are split too.
	written := make([]byte, len(want))
	for from := 0; from < len(written); from += 13 {
		io.ReadFull(q, written[from:min(from+13, len(written))])
	}
	if string(written) != want {
		t.Fatal("frames were written in the wrong order")
	}
}
