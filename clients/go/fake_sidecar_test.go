package sidecar

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"
)

const patience = 30 * time.Second

// A letter is the message of a Raft library that has only three kinds: 'p' for proposals, 's' for snapshots, and others.
type letter struct {
	kind byte
	to   uint64
	text string
}

type letters struct{}

func (letters) Marshal(l letter) ([]byte, error) {
	return append([]byte{l.kind, byte(l.to)}, l.text...), nil
}

func (letters) Unmarshal(data []byte) (letter, error) {
	if len(data) < 2 {
		return letter{}, errors.New("too short")
	}
	return letter{data[0], uint64(data[1]), string(data[2:])}, nil
}

func (letters) Describe(l letter) Description {
	return Description{To: l.to, IsProposal: l.kind == 'p', IsSnapshot: l.kind == 's'}
}

// A notebook is a Raft that writes down what it is told. Proposals wait until there is a leader.
type notebook struct {
	leader chan struct{}
	notes  chan string
}

func (n *notebook) Step(ctx context.Context, l letter) error {
	if l.kind == 'p' {
		select {
		case <-n.leader:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	n.notes <- l.text
	return nil
}

func (n *notebook) ReportUnreachable(peer uint64) { n.notes <- fmt.Sprint("unreachable ", peer) }

func (n *notebook) ReportSnapshot(peer uint64, received bool) {
	n.notes <- fmt.Sprint("snapshot to ", peer, " received: ", received)
}

// expect waits for a note, and passes over those that may come at any time.
func (n *notebook) expect(t *testing.T, wanted string) {
	t.Helper()
	deadline := time.After(patience)
	for {
		select {
		case note := <-n.notes:
			if note == wanted {
				return
			}
			if !strings.HasPrefix(note, "unreachable") {
				t.Fatalf("%q, expected %q", note, wanted)
			}
		case <-deadline:
			t.Fatalf("no %q", wanted)
		}
	}
}

// A fake sidecar is that of member 1 in cluster 2. The test decides what it does.
type fakeSidecar struct {
	*httptest.Server
	// Frames that were posted, as "to text".
	posted chan string
	// What the node is sent, as text/event-stream and as frames.
	events, messages chan string
	// The bodies of PUT /v1/peers.
	peers     chan string
	snapshots chan string

	mutex sync.Mutex
	run   string
	// The status to return instead of 202 for a posted snapshot.
	snapshotStatus int
	// The connection of the present POST /v1/messages.
	post net.Conn
}

type connKey struct{}

func newFakeSidecar(t *testing.T) *fakeSidecar {
	p := &fakeSidecar{posted: make(chan string, 100), events: make(chan string, 100), messages: make(chan string, 100),
		peers: make(chan string, 100), snapshots: make(chan string, 100), run: "first", snapshotStatus: 202}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /v1/status", func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, `{"member": "1", "cluster": "2"}`)
	})
	mux.HandleFunc("GET /v1/events", func(w http.ResponseWriter, r *http.Request) {
		p.mutex.Lock()
		fmt.Fprintf(w, "id: %s-0\nevent: run\ndata: {\"run\": \"%s\"}\n\n", p.run, p.run)
		p.mutex.Unlock()
		pass(w, r, p.events)
	})
	mux.HandleFunc("GET /v1/messages", func(w http.ResponseWriter, r *http.Request) { pass(w, r, p.messages) })
	mux.HandleFunc("POST /v1/messages", func(_ http.ResponseWriter, r *http.Request) {
		p.mutex.Lock()
		p.post = r.Context().Value(connKey{}).(net.Conn)
		p.mutex.Unlock()
		p.read(r.Body, p.posted)
	})
	mux.HandleFunc("PUT /v1/peers", func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		p.peers <- string(body)
	})
	mux.HandleFunc("POST /v1/snapshots", func(w http.ResponseWriter, r *http.Request) {
		p.read(r.Body, p.snapshots)
		if name := r.URL.Query().Get("file"); name != "" {
			p.snapshots <- "file " + name
		}
		w.WriteHeader(p.snapshotStatus)
	})
	mux.HandleFunc("PUT /v1/snapshot-rate", func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		p.snapshots <- string(body)
	})
	p.Server = httptest.NewUnstartedServer(mux)
	p.Config.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
		return context.WithValue(ctx, connKey{}, conn)
	}
	p.Start()
	t.Cleanup(func() {
		p.CloseClientConnections()
		p.Close()
	})
	return p
}

// pass writes each text at once, and ends with an empty one.
func pass(w http.ResponseWriter, r *http.Request, texts chan string) {
	flusher := w.(http.Flusher)
	flusher.Flush()
	for {
		select {
		case text := <-texts:
			if text == "" {
				return
			}
			io.WriteString(w, text)
			flusher.Flush()
		case <-r.Context().Done():
			return
		}
	}
}

// read takes a frame, or several, and what follows them up to the end of the body.
func (p *fakeSidecar) read(body io.Reader, into chan string) {
	for {
		var length uint64
		if binary.Read(body, binary.BigEndian, &length) != nil {
			return
		}
		if length == envelopeMarker {
			var header struct{ Group, Member uint64 }
			if binary.Read(body, binary.BigEndian, &header) == nil {
				into <- fmt.Sprint("group ", header.Group, " member ", header.Member)
			}
			continue
		}
		data := make([]byte, length)
		if _, err := io.ReadFull(body, data); err != nil {
			return
		}
		l, _ := letters{}.Unmarshal(data)
		into <- fmt.Sprint(l.to, " ", l.text)
		if l.kind == 's' && into == p.snapshots {
			rest, _ := io.ReadAll(body)
			into <- string(rest)
			return
		}
	}
}

func (p *fakeSidecar) breakPost() {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.post.Close()
}

// restart ends the events, and begins them anew as those of another run.
func (p *fakeSidecar) restart(run string) {
	p.mutex.Lock()
	p.run = run
	p.mutex.Unlock()
	p.events <- ""
}

func framed(l letter) string {
	data, _ := letters{}.Marshal(l)
	return string(binary.BigEndian.AppendUint64(nil, uint64(len(data)))) + string(data)
}

func start(t *testing.T, p *fakeSidecar, change func(*Config)) (*Client[letter], *notebook) {
	raft := &notebook{leader: make(chan struct{}), notes: make(chan string, 1000)}
	config := Config{URL: p.URL, Member: 1, Cluster: 2, Log: slog.New(slog.NewTextHandler(testOutput{t}, nil))}
	if change != nil {
		change(&config)
	}
	client, err := Start(config, letters{}, raft)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client, raft
}

type testOutput struct{ t *testing.T }

func (o testOutput) Write(line []byte) (int, error) {
	o.t.Log(strings.TrimSpace(string(line)))
	return len(line), nil
}

func expect(t *testing.T, from chan string, wanted string) {
	t.Helper()
	select {
	case got := <-from:
		if got != wanted {
			t.Fatalf("%q, expected %q", got, wanted)
		}
	case <-time.After(patience):
		t.Fatalf("no %q", wanted)
	}
}

// sendUntilTaken sends until a letter is not dropped, since the client may not be connected yet.
func sendUntilTaken(t *testing.T, client *Client[letter], l letter) {
	t.Helper()
	for deadline := time.Now().Add(patience); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		before := client.Dropped()
		client.Send([]letter{l})
		if client.Dropped() == before {
			return
		}
	}
	t.Fatal("every message is dropped")
}
