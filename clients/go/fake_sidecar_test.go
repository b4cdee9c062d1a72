package sidecar

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"
)

const (
	timeout      = 30 * time.Second
	msgHeartbeat = 8
	fieldTo      = 2
	fieldContext = 12
)

var largeText = strings.Repeat("x", 1<<20)

// A message is a minimal raftpb.Message. Its text is stored as the context, or as the snapshot data of a MsgSnap.
type message struct {
	kind, to uint64
	text     string
}

// String returns a description of the message, replacing long text with its length.
func (m message) String() string {
	if len(m.text) > 100 {
		return fmt.Sprint(m.to, " ", len(m.text), " bytes")
	}
	return fmt.Sprint(m.to, " ", m.text)
}

// testCodec is a Codec that fails to encode the text "unencodable" and fails to decode the text "undecodable". It
// encodes every MsgSnap with term 7 and index 9.
type testCodec struct{ beforeMarshal, beforeUnmarshal func(message) }

func (c testCodec) Marshal(m message) ([]byte, error) {
	if c.beforeMarshal != nil {
		c.beforeMarshal(m)
	}
	if m.text == "unencodable" {
		return nil, errors.New("unencodable")
	}
	data := []byte{fieldTo << 3, byte(m.to), fieldType << 3, byte(m.kind)}
	text := append(fieldHeader(fieldContext, len(m.text)), m.text...)
	if m.kind == msgSnap {
		text[0] = fieldData<<3 | 2
		text = append(text, fieldMetadata<<3|2, 4, fieldIndex<<3, 9, fieldTerm<<3, 7)
		data = append(data, fieldHeader(fieldSnapshot, len(text))...)
	}
	return append(data, text...), nil
}

func (c testCodec) Unmarshal(data []byte) (message, error) {
	to, text := cutField(data, fieldTo).varint, cutField(data, fieldContext).contents
	if typeOf(data) == msgSnap {
		text = cutField(cutField(data, fieldSnapshot).contents, fieldData).contents
	}
	m := message{typeOf(data), to, string(text)}
	if c.beforeUnmarshal != nil {
		c.beforeUnmarshal(m)
	}
	if m.text == "undecodable" {
		return m, errors.New("undecodable")
	}
	return m, nil
}

func (testCodec) Describe(m message) Description { return Description{To: m.to} }

func (testCodec) SnapshotData(m message) []byte {
	if m.kind != msgSnap {
		return nil
	}
	return []byte(m.text)
}

func (testCodec) WithSnapshotData(m message, data []byte) message {
	return message{m.kind, m.to, string(data)}
}

func framed(m message) string {
	data, _ := testCodec{}.Marshal(m)
	return string(route{}.appendHeader(nil, len(data))) + string(data)
}

func enveloped(group, member uint64, m message) string {
	return "ENVELOPE" + word(group) + word(member) + framed(m)
}

func word(value uint64) string { return string(binary.BigEndian.AppendUint64(nil, value)) }

// A recorder is a fake node that records the calls it receives. If a message's text starts with "blocked", Step waits
// until the unblock channel is closed.
type recorder struct {
	unblock          chan struct{}
	steps, snapshots chan string
	losses           chan string
}

func (r *recorder) Step(ctx context.Context, e Envelope[message]) error {
	if strings.HasPrefix(e.Message.text, "blocked") {
		select {
		case <-r.unblock:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	text := e.Message.String()
	if e.Group != 0 {
		text += fmt.Sprint(" in ", e.Group, " from ", e.Member)
	}
	if bytes, ok := SeparateData(ctx); ok {
		text += fmt.Sprint(" with ", bytes, " separate bytes")
	}
	r.steps <- text
	return nil
}

func (r *recorder) ReportUnreachable(member uint64) { r.losses <- fmt.Sprint("unreachable ", member) }

func (r *recorder) ReportDropped(member, group uint64) {
	r.losses <- fmt.Sprint("dropped in ", group, " to ", member)
}

func (r *recorder) ReportSnapshot(member, group, replica uint64, received bool) {
	r.snapshots <- fmt.Sprint(member, "/", group, "/", replica, " ", received)
}

// A fixture combines a client, its node, and a scripted sidecar. The sidecar is member 1 of cluster 2, and its peer is
// member 3.
type fixture struct {
	*testing.T
	*recorder
	*Client[message]
	server *httptest.Server
	codec  testCodec
	// If set, the codec passed to the client does not implement SnapshotCodec.
	copiesSnapshots bool

	// The client's output: request lines, frames, other request bodies, and log lines.
	requests, posted, bodies, logged chan string
	// Data for the sidecar to write to each streaming response. An empty string closes the response.
	events, messages, largeMessages chan string
	// Status codes to return for PUT /v1/peers and POST /v1/snapshots. Each request blocks until the test provides a
	// status code.
	statuses chan int
	// Holding this lock pauses reading of POST /v1/messages.
	reading sync.RWMutex
}

func newFixture(t *testing.T) *fixture {
	lines := func() chan string { return make(chan string, 10_000) }
	f := &fixture{T: t, recorder: &recorder{make(chan struct{}), lines(), lines(), lines()}, statuses: make(chan int, 10),
		requests: lines(), posted: lines(), bodies: lines(), logged: lines(),
		events: lines(), messages: lines(), largeMessages: lines()}
	f.server = httptest.NewServer(f)
	t.Cleanup(func() {
		f.server.CloseClientConnections()
		f.server.Close()
	})
	return f
}

// connected returns a fixture with a connected client.
func connected(t *testing.T, changes ...func(*Config)) *fixture {
	return newFixture(t).start(changes...).awaitSession()
}

func (f *fixture) start(changes ...func(*Config)) *fixture {
	config := Config{URL: f.server.URL, Member: 1, Cluster: 2, Log: slog.New(slog.NewTextHandler(f, nil))}
	for _, change := range changes {
		change(&config)
	}
	var codec Codec[message] = f.codec
	if f.copiesSnapshots {
		codec = struct{ Codec[message] }{codec}
	}
	var err error
	if f.Client, err = StartGroups(config, codec, f.recorder); err != nil {
		f.Fatal(err)
	}
	f.Cleanup(f.Close)
	return f
}

func (f *fixture) awaitSession() *fixture {
	f.Helper()
	f.await(f.requests, "POST /v1/messages")
	return f
}

// Write captures the client's log output.
func (f *fixture) Write(line []byte) (int, error) {
	f.Log(strings.TrimSpace(string(line)))
	f.logged <- string(line)
	return len(line), nil
}

func (f *fixture) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.requests <- r.Method + " " + r.URL.RequestURI()
	switch r.Method + " " + r.URL.Path {
	case "GET /v1/status":
		io.WriteString(w, `{"member": "1", "cluster": "2", "peers": [{"id": "3"}]}`)
	case "GET /v1/events":
		io.WriteString(w, sse("run", "{}"))
		stream(w, r, f.events)
	case "GET /v1/messages":
		stream(w, r, f.messages)
	case "GET /v1/messages/snapshots":
		stream(w, r, f.largeMessages)
	case "POST /v1/messages":
		fmt.Fprintf(w, `{"accepted": %d, "dropped": 0}`, f.readFrames(r.Body))
	case "PUT /v1/peers", "POST /v1/snapshots":
		body, _ := io.ReadAll(r.Body)
		f.bodies <- string(body)
		select {
		case status := <-f.statuses:
			w.WriteHeader(status)
		case <-r.Context().Done():
		}
	default:
		body, _ := io.ReadAll(r.Body)
		f.bodies <- string(body)
		io.WriteString(w, "data")
	}
}

func sse(name, data string) string { return "event: " + name + "\ndata: " + data + "\n\n" }

func stream(w http.ResponseWriter, r *http.Request, texts chan string) {
	for {
		w.(http.Flusher).Flush()
		select {
		case text := <-texts:
			if text == "" {
				return
			}
			io.WriteString(w, text)
		case <-r.Context().Done():
			return
		}
	}
}

// readFrames records each frame and returns the message count, excluding messages whose text starts with "uncounted".
func (f *fixture) readFrames(body io.Reader) (count int) {
	for prefix := ""; ; {
		var length uint64
		var marked struct{ Group, Member uint64 }
		if binary.Read(body, binary.BigEndian, &length) != nil {
			return count
		}
		f.reading.RLock()
		f.reading.RUnlock()
		if length == envelopeMarker || length == overflowMarker {
			binary.Read(body, binary.BigEndian, &marked)
			if prefix = fmt.Sprint("group ", marked.Group, " member ", marked.Member, ": "); length == overflowMarker {
				f.posted <- prefix + "overflow"
				prefix = ""
			}
			continue
		}
		data := make([]byte, length)
		if _, err := io.ReadFull(body, data); err != nil {
			return count
		}
		m, _ := testCodec{}.Unmarshal(data)
		f.posted <- prefix + m.String()
		if prefix = ""; !strings.HasPrefix(m.text, "uncounted") {
			count++
		}
	}
}

func receive[T any](f *fixture, from <-chan T, description string) (value T) {
	f.Helper()
	select {
	case value = <-from:
	case <-time.After(timeout):
		f.Fatalf("timed out waiting for %q", description)
	}
	return value
}

// expect asserts that the next lines equal the given ones.
func (f *fixture) expect(from chan string, lines ...string) {
	f.Helper()
	for _, want := range lines {
		if got := receive(f, from, want); got != want {
			f.Fatalf("got %q, want %q", got, want)
		}
	}
}

// await consumes lines until it finds one that contains the given text.
func (f *fixture) await(from chan string, text string) {
	f.Helper()
	for !strings.Contains(receive(f, from, text), text) {
	}
}
