package sidecar

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestMessagesKeepTheirOrderInBothDirections(t *testing.T) {
	sidecar := newFakeSidecar(t)
	client, raft := start(t, sidecar, nil)
	sendUntilTaken(t, client, letter{'m', 3, "first"})
	large := strings.Repeat("x", 1<<20)
	client.Send([]letter{{'m', 3, "second"}, {'m', 4, large}, {'m', 3, ""}})
	for _, wanted := range []string{"3 first", "3 second", "4 " + large, "3 "} {
		expect(t, sidecar.posted, wanted)
	}
	sidecar.messages <- framed(letter{'m', 1, "one"}) + framed(letter{'m', 1, "two"})
	raft.expect(t, "one")
	raft.expect(t, "two")
}

func TestMessagesPassProposalsThatWaitForALeader(t *testing.T) {
	sidecar := newFakeSidecar(t)
	_, raft := start(t, sidecar, nil)
	sidecar.messages <- framed(letter{'p', 1, "proposal"}) + framed(letter{'m', 1, "vote"})
	raft.expect(t, "vote")
	close(raft.leader)
	raft.expect(t, "proposal")
}

func TestPeersAreUnreachableWhenTheirMessagesWereInABrokenConnection(t *testing.T) {
	sidecar := newFakeSidecar(t)
	client, raft := start(t, sidecar, nil)
	sendUntilTaken(t, client, letter{'m', 3, "taken"})
	expect(t, sidecar.posted, "3 taken")
	drain(raft)
	sidecar.breakPost()
	select {
	case note := <-raft.notes:
		if note != "unreachable 3" {
			t.Fatal(note)
		}
	case <-time.After(patience):
		t.Fatal("no report")
	}
	sendUntilTaken(t, client, letter{'m', 3, "again"})
	expect(t, sidecar.posted, "3 again")
}

func drain(raft *notebook) {
	for {
		select {
		case <-raft.notes:
		default:
			return
		}
	}
}

func TestASnapshotEndsOnceHoweverItEnds(t *testing.T) {
	finish := "id: 1\nevent: snapshot-status\ndata: {\"peer\": \"3\", \"status\": \"finish\"}\n\n"
	post := func(t *testing.T, client *Client[letter], wanted int) {
		err := client.SendSnapshot(context.Background(), letter{'s', 3, "snapshot"}, strings.NewReader("contents"))
		var refused *StatusError
		if wanted == 202 && err != nil || wanted != 202 && (!errors.As(err, &refused) || refused.Status != wanted) {
			t.Fatalf("%v, expected status %d", err, wanted)
		}
	}
	for name, test := range map[string]struct {
		end      func(*testing.T, *fakeSidecar, *Client[letter])
		received bool
	}{
		"as a message, and the peer takes it": {func(t *testing.T, p *fakeSidecar, c *Client[letter]) {
			sendUntilTaken(t, c, letter{'s', 3, "snapshot"})
			expect(t, p.posted, "3 snapshot")
			p.events <- finish
		}, true},
		"as a message, and the connection breaks": {func(t *testing.T, p *fakeSidecar, c *Client[letter]) {
			sendUntilTaken(t, c, letter{'s', 3, "snapshot"})
			expect(t, p.posted, "3 snapshot")
			p.breakPost()
		}, false},
		"with data, and the peer takes it": {func(t *testing.T, p *fakeSidecar, c *Client[letter]) {
			post(t, c, 202)
			expect(t, p.snapshots, "3 snapshot")
			expect(t, p.snapshots, "contents")
			p.events <- finish
		}, true},
		"from a file, and the peer takes it": {func(t *testing.T, p *fakeSidecar, c *Client[letter]) {
			if err := c.SendSnapshotFile(context.Background(), letter{'s', 3, "snapshot"}, "a&b.db"); err != nil {
				t.Fatal(err)
			}
			expect(t, p.snapshots, "3 snapshot")
			expect(t, p.snapshots, "")
			expect(t, p.snapshots, "file a&b.db")
			p.events <- finish
		}, true},
		"with data, and the sidecar is busy": {func(t *testing.T, p *fakeSidecar, c *Client[letter]) {
			p.snapshotStatus = 503
			post(t, c, 503)
		}, false},
		"with data, and the sidecar is started again": {func(t *testing.T, p *fakeSidecar, c *Client[letter]) {
			post(t, c, 202)
			p.restart("second")
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			sidecar := newFakeSidecar(t)
			client, raft := start(t, sidecar, nil)
			sendUntilTaken(t, client, letter{'m', 4, "connected"})
			expect(t, sidecar.posted, "4 connected")
			test.end(t, sidecar, client)
			raft.expect(t, fmt.Sprint("snapshot to 3 received: ", test.received))
			// A second report would come before that of the next snapshot.
			sidecar.events <- finish
			sendUntilTaken(t, client, letter{'m', 4, "connected again"})
			client.Send([]letter{{'s', 5, "next"}})
			sidecar.events <- strings.Replace(finish, "3", "5", 1)
			raft.expect(t, "snapshot to 5 received: true")
		})
	}
}

func TestTheRateOfSnapshotsIsSetAndTheirProgressIsTold(t *testing.T) {
	sidecar := newFakeSidecar(t)
	told := make(chan string, 2)
	client, _ := start(t, sidecar, func(config *Config) {
		config.SnapshotProgress = func(progress SnapshotProgress) { told <- fmt.Sprint(progress) }
	})
	if err := client.SetSnapshotRate(context.Background(), 65536); err != nil {
		t.Fatal(err)
	}
	expect(t, sidecar.snapshots, `{"bytesPerSecond":65536}`)
	sidecar.events <- "event: snapshot-receiving\ndata: " + `{"id":"b-7-9","peer":"b","phase":"resuming","bytes":5,"totalBytes":20,` +
		`"bytesPerSecond":10,"remainingSeconds":1.5,"retries":{"damaged":2},"lastError":"a bit"}` + "\n\n"
	sidecar.events <- "event: snapshot-progress\ndata: " + `{"id":"b-7-9","peer":"b","state":"failed","bytes":5,"error":"full"}` + "\n\n"
	expect(t, told, "{false 11 0 b-7-9 resuming 5 20 10 1.5s map[damaged:2] a bit}")
	expect(t, told, "{true 11 0 b-7-9 failed 5 0 0 0s map[] full}")
}

func TestDrainingIsReported(t *testing.T) {
	sidecar := newFakeSidecar(t)
	events := make(chan string, 1)
	start(t, sidecar, func(config *Config) { config.Draining = func() { events <- "draining" } })
	sidecar.events <- "event: draining\ndata: {\"graceSeconds\":5.0}\n\n"
	expect(t, events, "draining")
}

func TestPeersAreSetAgainWhenTheSidecarWasStartedAgain(t *testing.T) {
	sidecar := newFakeSidecar(t)
	client, _ := start(t, sidecar, nil)
	sendUntilTaken(t, client, letter{'m', 3, "connected"})
	wanted := `{"peers":{"1f":{"urls":["http://127.0.0.1:1"]}},"removed":["4"]}`
	peers := Peers{URLs: map[uint64][]string{1: {"http://127.0.0.1:2"}, 31: {"http://127.0.0.1:1"}}, Removed: []uint64{4}}
	client.SetPeers(peers)
	expect(t, sidecar.peers, wanted)
	sidecar.restart("second")
	expect(t, sidecar.peers, wanted)
}

func TestTheNodeIsToldToStop(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*Config)
		event  string
		wanted string
	}{
		"removed": {nil, "id: 1\nevent: member-removed\ndata: {\"toldBy\": \"3\", \"reason\": \"gone\"}\n\n",
			"this member has been removed from the cluster, as member 3 says: gone"},
		"another member's sidecar": {func(c *Config) { c.Member = 5 }, "",
			" is that of member 1 in cluster 2: expected member 5 in cluster 2"},
	} {
		t.Run(name, func(t *testing.T) {
			sidecar := newFakeSidecar(t)
			stopped := make(chan error, 2)
			client, _ := start(t, sidecar, func(c *Config) {
				c.Stop = func(err error) { stopped <- err }
				if test.change != nil {
					test.change(c)
				}
			})
			if test.event != "" {
				sidecar.events <- test.event
			} else {
				client.SetPeers(Peers{})
			}
			select {
			case err := <-stopped:
				if !strings.HasSuffix(err.Error(), test.wanted) {
					t.Fatal(err)
				}
			case <-time.After(patience):
				t.Fatal("not told")
			}
			client.Close()
			if len(stopped) > 0 {
				t.Fatal("told twice")
			}
			if len(sidecar.peers) > 0 {
				t.Fatal("peers were given to a sidecar that is not the node's own")
			}
		})
	}
}

func TestAnAddressCanBeAUnixSocketAndNeedAToken(t *testing.T) {
	sidecar := newFakeSidecar(t)
	path := filepath.Join(t.TempDir(), "s")
	listener, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{ConnContext: sidecar.Config.ConnContext, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer secret" {
			http.Error(w, `{"error": "no token"}`, http.StatusUnauthorized)
			return
		}
		sidecar.Config.Handler.ServeHTTP(w, r)
	})}
	go server.Serve(listener)
	defer server.Close()
	client, _ := start(t, sidecar, func(c *Config) {
		c.URL = "unix:" + path
		c.Token = func() (string, error) { return "secret\n", nil }
	})
	sendUntilTaken(t, client, letter{'m', 3, "hello"})
	expect(t, sidecar.posted, "3 hello")
}

func TestAnAddressOfAnotherFormIsRefused(t *testing.T) {
	for _, address := range []string{"", "127.0.0.1:2381", "ftp://a:1", "http://", "http://a:1/v1", "unix:relative"} {
		_, err := Start(Config{URL: address}, letters{}, &notebook{})
		if err == nil || !strings.Contains(err.Error(), "expected http(s)://HOST:PORT or unix:/PATH") {
			t.Errorf("%q: %v", address, err)
		}
	}
}
