package sidecar

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"time"
)

const testTimeout = time.Minute

// A rig is a client, its handler and a scripted sidecar.
type rig struct {
	*Client
	t        *testing.T
	listener *net.TCPListener
	sessions chan context.Context
	received chan string
	lost     chan Loss
	drains   chan time.Duration
}

func newRig(t *testing.T, peers ...Peer) *rig {
	t.Parallel()
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	check(t, err)
	listener.SetDeadline(time.Now().Add(testTimeout))
	r := &rig{t: t, listener: listener, sessions: make(chan context.Context, 100), received: make(chan string),
		lost: make(chan Loss, 100), drains: make(chan time.Duration, 1)}
	r.Client, err = Start(Config{
		URL: "http://" + listener.Addr().String(), Member: 1, Cluster: 9, Peers: peers,
		Logger:    slog.New(slog.NewTextHandler(io.Discard, nil)),
		OnConnect: func(session context.Context) { r.sessions <- session },
		OnLoss:    func(loss Loss) { r.lost <- loss },
		OnDrain:   func(grace time.Duration) { r.drains <- grace },
	}, r)
	check(t, err)
	t.Cleanup(func() { r.Close(); listener.Close() })
	return r
}

func (r *rig) Receive(ctx context.Context, m Message) error {
	select {
	case r.received <- string(m.Raftpb):
	case <-ctx.Done():
	}
	if string(m.Raftpb) == "garbage" {
		return errors.New("cannot decode")
	}
	return nil
}

func (r *rig) ReceiveSnapshot(context.Context, Snapshot) error { return nil }

// A script is the sidecar's end of a connection.
type script struct {
	net.Conn
	t *testing.T
	r *bufio.Reader
}

func (r *rig) accept() *script {
	socket, err := r.listener.AcceptTCP()
	check(r.t, err)
	r.t.Cleanup(func() { socket.Close() })
	socket.SetDeadline(time.Now().Add(testTimeout))
	socket.SetReadBuffer(socketBufferBytes)
	s := &script{socket, r.t, bufio.NewReader(socket)}
	_, err = http.ReadRequest(s.r)
	check(r.t, err)
	io.WriteString(s, "HTTP/1.1 101 Switching Protocols\r\n\r\n")
	return s
}

// open accepts a session, and returns it with the Hello and the client's context for it.
func (r *rig) open() (*script, fields, context.Context) {
	s := r.accept()
	hello := s.expect(fromNodeHello)
	s.send(toNodeWelcome, appendUint(appendUint(nil, 1, 7), 2, 1000))
	return s, hello, next(r.t, r.sessions)
}

func (s *script) send(kind int, body []byte) {
	_, err := s.Write(encodeFrame(kind, body))
	check(s.t, err)
}

func (s *script) sendMessage(text string) {
	s.send(toNodeMessage, append(appendRoute(nil, Message{Member: 2, Raftpb: []byte(text)}), text...))
}

func (s *script) read() (kind int, body []byte) {
	s.t.Helper()
	size, err := binary.ReadUvarint(s.r)
	check(s.t, err)
	encoded := make([]byte, size)
	_, err = io.ReadFull(s.r, encoded)
	check(s.t, err)
	kind, body, err = decodeFrame(encoded)
	check(s.t, err)
	return kind, body
}

// expect decodes the next frame other than a ping, which it returns to keep the session alive.
func (s *script) expect(want int) fields {
	s.t.Helper()
	kind, body := s.read()
	for ; kind == fromNodePing; kind, body = s.read() {
		s.Write(pingFrame)
	}
	equal(s.t, kind, want)
	f, err := decode(body)
	check(s.t, err)
	return f
}

func (s *script) expectMessage() string { return string(s.expect(fromNodeMessage)[3].bytes) }

func text(s string) Message { return Message{Member: 2, Raftpb: []byte(s)} }

func (r *rig) sendSnapshot(ctx context.Context, data io.Reader) <-chan error {
	result := make(chan error, 1)
	go func() { result <- r.SendSnapshot(ctx, Snapshot{Message: text("snap"), Data: data}) }()
	return result
}

func stalledReader(t *testing.T) io.Reader {
	r, w := io.Pipe()
	t.Cleanup(func() { w.Close() })
	return r
}

func TestMessagesKeepTheirOrder(t *testing.T) {
	r := newRig(t)
	s, hello, _ := r.open()
	equal(t, [2]uint64{hello[1].uint, hello[2].uint}, [2]uint64{1, 9})
	equal(t, hello[3].bytes == nil, true)
	equal(t, r.MaxMessageBytes(), 1000)
	for _, want := range []string{"a", strings.Repeat("b", 3*bufferBytes), ""} {
		r.Send(text(want), text("next"))
		equal(t, s.expectMessage(), want)
		equal(t, s.expectMessage(), "next")
		s.sendMessage(want)
		equal(t, next(t, r.received), want)
	}
}

func TestSessionContinuesAfterRejectedMessage(t *testing.T) {
	r := newRig(t)
	s, _, _ := r.open()
	for _, want := range []string{"garbage", "next"} {
		s.sendMessage(want)
		equal(t, next(t, r.received), want)
	}
}

func TestUrgentMessageOvertakesFullBulkQueue(t *testing.T) {
	r := newRig(t)
	s, _, _ := r.open()
	entries := make([]Message, 40)
	for i := range entries {
		entries[i] = Message{Member: 2, Group: 5, Raftpb: make([]byte, 1<<20), Bulk: true}
	}
	r.Send(entries...)
	equal(t, next(t, r.lost), Loss{Member: 2, Group: 5, Reason: "queue_full", Detail: queueFullDetail})
	r.Send(text("heartbeat"))
	for overtaken := 0; s.expectMessage() != "heartbeat"; overtaken++ {
		if overtaken > 2 {
			t.Fatal("the heartbeat waited behind the entries")
		}
	}
}

func TestQueueHoldsOneTickOfHeartbeats(t *testing.T) {
	r := newRig(t)
	s, _, _ := r.open()
	tick := make([]Message, 100_000)
	for i := range tick {
		tick[i] = Message{Member: 2, Group: uint64(i + 1), Raftpb: make([]byte, 75)}
	}
	r.Send(tick...) // Nothing is written until all are queued.
	for i, heartbeat := range tick {
		if i%1000 == 0 {
			s.Write(pingFrame)
			equal(t, len(r.lost), 0)
		}
		equal(t, s.expect(fromNodeMessage)[2].uint, heartbeat.Group)
	}
}

func TestEmptyQueueAcceptsAnySize(t *testing.T) {
	r := newRig(t)
	s, _, _ := r.open()
	r.Send(Message{Member: 2, Raftpb: make([]byte, queueBytes+1), Bulk: true})
	equal(t, len(s.expectMessage()), queueBytes+1)
}

func TestNoMessageOutlivesItsSession(t *testing.T) {
	r := newRig(t)
	r.Send(text("early"))
	equal(t, next(t, r.lost), Loss{Member: 2, Reason: "no_session"})
	s, _, _ := r.open()
	large := Message{Member: 3, Raftpb: make([]byte, 4<<20), Bulk: true}
	r.Send(large, large, large)
	s.Close()
	equal(t, next(t, r.lost), Loss{Member: 3, AllGroups: true, Reason: "no_session"})
	equal(t, r.Connected(), false)

	s, _, _ = r.open()
	check(t, r.WaitConnected(context.Background()))
	r.Send(Message{Member: 2, Raftpb: []byte("fresh"), Bulk: true})
	equal(t, s.expectMessage(), "fresh")
}

func TestReportsReachTheApplication(t *testing.T) {
	r := newRig(t)
	s, _, _ := r.open()
	loss := appendBytes(appendUint(nil, 1, 2), 3, []byte("too_large"))
	s.send(toNodeLoss, loss)
	equal(t, next(t, r.lost), Loss{Member: 2, AllGroups: true, Reason: "too_large"})
	s.send(toNodeLoss, appendBytes(appendBytes(loss, 2, []byte{0xac, 2, 4}), 4, []byte("why")))
	first, second := next(t, r.lost), next(t, r.lost)
	equal(t, first.Group+second.Group, 304)
	equal(t, first.Detail, "why")
	s.send(toNodeDraining, appendUint(nil, 1, 5000))
	equal(t, next(t, r.drains), 5*time.Second)
}

func TestSuspensionEndsSessionBeforeNextDelivery(t *testing.T) {
	r := newRig(t)
	s, _, ctx := r.open()
	ctx.(*session).lastTick.Add(-2 * int64(silenceTimeout))
	s.Write(encodeFrame(toNodeMessage, append(appendRoute(nil, text("stale")), "stale"...)))
	select {
	case m := <-r.received:
		t.Fatalf("received %q", m)
	case <-ctx.Done():
		equal(t, context.Cause(ctx), errSuspended)
	}
}

func TestErrorAfterSuspensionDoesNotBlameSidecar(t *testing.T) {
	r := newRig(t)
	_, _, ctx := r.open()
	result := r.sendSnapshot(context.Background(), stalledReader(t))
	transfer := r.accept()
	transfer.expect(fromNodeSendSnapshot)
	ctx.(*session).lastTick.Add(-2 * int64(silenceTimeout))
	transfer.Close()
	equal(t, next(t, result), errSuspended)
}

func TestSuspensionDuringHandshakeEndsSession(t *testing.T) {
	r := newRig(t)
	s := r.accept()
	s.expect(fromNodeHello)
	time.Sleep(silenceTimeout) // The client cannot tell this from a suspension.
	s.Write(encodeFrame(toNodeWelcome, nil))
	if b, err := s.r.ReadByte(); err == nil {
		t.Fatalf("the session continued with byte %d", b)
	}
}

func TestSilenceEndsSessionAndPendingSnapshot(t *testing.T) {
	r := newRig(t)
	r.open()
	result := r.sendSnapshot(context.Background(), stalledReader(t))
	r.accept().expect(fromNodeSendSnapshot)
	contains(t, next(t, result), "silent for 4s")
}

func TestBlockedHandlerKeepsSessionAndPings(t *testing.T) {
	r := newRig(t)
	s, _, ctx := r.open()
	s.sendMessage("slow")
	for range silenceTimeout/pingInterval + 2 {
		kind, _ := s.read()
		equal(t, kind, fromNodePing)
	}
	check(t, ctx.Err())
	equal(t, next(t, r.received), "slow")
}

func TestMembershipChangesGetTheirResultsAcrossSessions(t *testing.T) {
	r := newRig(t, Peer{ID: 2, URLs: []string{"u"}, Learner: true, Dialect: DialectEtcd})
	s, hello, _ := r.open()
	equal(t, string(hello[3].bytes), "\x0a\x09\x08\x02\x12\x01u\x18\x01\x20\x02\x10\x01")
	rejected, interrupted := r.ForgetPeer(2), r.RemovePeer(2)
	equal(t, string(s.expect(fromNodeMembership)[1].bytes), "\x08\x02\x18\x02")
	s.expect(fromNodeMembership)
	s.send(toNodeMembershipResult, nil)
	s.send(toNodeMembershipResult, appendBytes(nil, 1, []byte("invalid")))
	contains(t, next(t, rejected), "invalid")
	s.Close()

	s, hello, _ = r.open()
	equal(t, string(hello[3].bytes), "\x0a\x04\x08\x02\x18\x03\x10\x01")
	s.send(toNodeMembershipResult, nil)
	check(t, next(t, interrupted))
	unanswered := r.AddPeer(Peer{ID: 3})
	r.Close()
	equal(t, next(t, unanswered), ErrClosed)
}

func TestGoodbyeStopsClient(t *testing.T) {
	for reason, want := range map[uint64]error{reasonRemoved: ErrRemoved, reasonWrongMember: ErrWrongMember} {
		t.Run(want.Error(), func(t *testing.T) {
			r := newRig(t)
			s, _, _ := r.open()
			s.send(toNodeGoodbye, appendUint(nil, 1, 99))
			s = r.accept() // An unknown reason causes a reconnect.
			s.send(toNodeGoodbye, appendBytes(appendUint(nil, 1, reason), 2, []byte("why")))
			next(t, r.Done())
			equal(t, errors.Is(r.WaitConnected(context.Background()), want), true)
			contains(t, r.Err(), "why")
		})
	}
}

func TestCloseFlushesQueues(t *testing.T) {
	r := newRig(t)
	s, _, _ := r.open()
	r.Send(text("timeout now"), Message{Member: 2, Raftpb: []byte("last"), Bulk: true})
	r.Close()
	equal(t, s.expectMessage(), "timeout now")
	equal(t, s.expectMessage(), "last")
	equal(t, r.Err(), ErrClosed)
}

func TestSnapshotWaitsForMembership(t *testing.T) {
	r := newRig(t)
	s, _, _ := r.open()
	r.AddPeer(Peer{ID: 2})
	ctx, cancel := context.WithTimeout(context.Background(), 200*time.Millisecond)
	defer cancel()
	equal(t, next(t, r.sendSnapshot(ctx, strings.NewReader("too early"))), context.DeadlineExceeded)

	result := r.sendSnapshot(context.Background(), strings.NewReader("data"))
	s.send(toNodeMembershipResult, nil)
	transfer := r.accept()
	equal(t, transfer.expect(fromNodeSendSnapshot)[1].uint, 7)
	transfer.send(toNodeReady, nil)
	_, chunk := transfer.read()
	equal(t, string(chunk), "data")
	transfer.expect(fromNodeEnd)
	transfer.send(toNodeResult, nil)
	check(t, next(t, result))
}

func TestSnapshotFailsBeforeEndOfData(t *testing.T) {
	r := newRig(t)
	r.open()
	result := r.sendSnapshot(context.Background(), stalledReader(t))
	transfer := r.accept()
	transfer.send(toNodeReady, nil)
	transfer.send(toNodeResult, appendBytes(nil, 1, []byte("disk full")))
	contains(t, next(t, result), "disk full")

	result = r.sendSnapshot(context.Background(), iotest.ErrReader(errors.New("bad sector")))
	r.accept().send(toNodeReady, nil)
	contains(t, next(t, result), "bad sector")

	// Until the sidecar is ready, the data is not read.
	result = r.sendSnapshot(context.Background(), iotest.ErrReader(errors.New("bad sector")))
	transfer = r.accept()
	transfer.expect(fromNodeSendSnapshot)
	transfer.send(toNodeResult, appendBytes(nil, 1, []byte("peer is down")))
	contains(t, next(t, result), "peer is down")

	ctx, cancel := context.WithCancel(context.Background())
	result = r.sendSnapshot(ctx, stalledReader(t))
	r.accept()
	cancel()
	equal(t, next(t, result), context.Canceled)
}

func TestSurplusSnapshotsWaitWithoutDelayingOtherMembers(t *testing.T) {
	r := newRig(t)
	r.open()
	var transfers []*script
	for range maxTransfersPerMember {
		r.sendSnapshot(context.Background(), stalledReader(t))
		transfers = append(transfers, r.accept())
	}
	ctx, cancel := context.WithTimeout(context.Background(), 200*time.Millisecond)
	defer cancel()
	equal(t, next(t, r.sendSnapshot(ctx, stalledReader(t))), context.DeadlineExceeded)
	recipient := func() uint64 {
		m, err := decodeMessage(r.accept().expect(fromNodeSendSnapshot)[2].bytes)
		check(t, err)
		return m.Member
	}

	r.sendSnapshot(context.Background(), stalledReader(t))
	go r.SendSnapshot(context.Background(), Snapshot{Message: Message{Member: 3}, Data: stalledReader(t)})
	equal(t, recipient(), 3)
	transfers[0].send(toNodeResult, nil)
	equal(t, recipient(), 2)

	// A snapshot that waits for the recipient's node is no longer a transfer.
	r.sendSnapshot(context.Background(), stalledReader(t))
	equal(t, transfers[1].expect(fromNodeSendSnapshot)[5].uint, 1)
	transfers[1].send(toNodeWaiting, nil)
	equal(t, recipient(), 2)
}

func TestSurplusOfferIsIgnored(t *testing.T) {
	r := newRig(t)
	s, _, ctx := r.open()
	ctx.(*session).fetches.Store(maxFetches)
	offer := appendBytes(nil, 2, appendRoute(nil, text("")))
	s.send(toNodeSnapshotOffer, appendUint(offer, 1, 1))
	s.sendMessage("next")
	next(t, r.received)
	equal(t, ctx.(*session).fetches.Add(-1), maxFetches-1)
	s.send(toNodeSnapshotOffer, appendUint(offer, 1, 2))
	equal(t, r.accept().expect(fromNodeFetchSnapshot)[2].uint, 2)
}

func TestTokenWithByteOrderMarkIsRejected(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer listener.Close()
	file := filepath.Join(t.TempDir(), "token")
	check(t, os.WriteFile(file, []byte("\uFEFFsecret\r\n"), 0o600))
	dialer, err := newDialer(Config{URL: "http://" + listener.Addr().String(), TokenFile: file})
	check(t, err)
	_, err = dialer.dial(context.Background(), 0)
	contains(t, err, "byte order mark")
}

func TestInvalidURLIsRejected(t *testing.T) {
	for _, url := range []string{"", "localhost:2381", "http://localhost", "http://h:1/v1", "unix:relative", "ftp://h:1"} {
		_, err := Start(Config{URL: url, Member: 1}, nil)
		contains(t, err, "invalid URL")
	}
}

func TestTLSNeedsHTTPS(t *testing.T) {
	_, err := Start(Config{URL: "http://localhost:2381", Member: 1, TLS: &tls.Config{}}, nil)
	contains(t, err, "must be https")
}

func FuzzDecode(f *testing.F) {
	f.Add(appendBytes(nil, toNodeLoss, appendBytes(nil, 2, []byte{1, 0x80})))
	f.Add(append([]byte{0x0a}, bytes.Repeat([]byte{0xff}, 9)...))
	f.Add([]byte{0x09, 1})
	f.Fuzz(func(_ *testing.T, b []byte) {
		_, body, _ := decodeFrame(b)
		decodeLoss(body, func(Loss) {})
		decodeOffer(body)
	})
}

func next[T any](t *testing.T, c <-chan T) T {
	t.Helper()
	select {
	case v := <-c:
		return v
	case <-time.After(testTimeout):
		t.Fatal("timed out")
		panic("unreachable")
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func equal[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("got %#v, want %#v", got, want)
	}
}

func contains(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("got error %v, want %q", err, want)
	}
}
