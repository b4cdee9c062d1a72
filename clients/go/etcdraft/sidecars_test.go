//go:build sidecars

// These tests need TLS, a Unix socket and signals, so they start a process for each sidecar. GoClientIT runs them.

package etcdraft

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
	"rafthttp.dev/sidecar"
	"rafthttp.dev/sidecar/internal/freeport"
)

const timeout = 2 * time.Minute

// A node records what the client delivers. Step blocks on a proposal until the test receives it.
type node struct {
	steps, proposals chan *raftpb.Message
	reports          chan raft.SnapshotStatus
	unreachable      chan uint64
}

func newNode() node {
	return node{make(chan *raftpb.Message, 1000), make(chan *raftpb.Message), make(chan raft.SnapshotStatus, 10),
		make(chan uint64, 1000)}
}

func (n node) Step(ctx context.Context, m *raftpb.Message) error {
	to := n.steps
	if m.GetType() == raftpb.MsgProp {
		to = n.proposals
	}
	select {
	case to <- m:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (n node) ReportUnreachable(id uint64)                    { n.unreachable <- id }
func (n node) ReportSnapshot(_ uint64, s raft.SnapshotStatus) { n.reports <- s }

// A streamingNode passes separate snapshot data to the test.
type streamingNode struct {
	node
	data chan string
}

func (n streamingNode) StepSnapshot(_ context.Context, _ *raftpb.Message, data io.Reader, _ int64) error {
	all, err := io.ReadAll(data)
	n.data <- string(all)
	return err
}

// The tests share two sidecars, because starting them dominates the time. Member 1 uses TLS and a token, and member 2 a
// Unix socket.
func TestWithSidecars(t *testing.T) {
	dir := t.TempDir()
	token, cert, key := filepath.Join(dir, "token"), filepath.Join(dir, "cert"), filepath.Join(dir, "key")
	check(t, os.WriteFile(token, []byte("0123456789abcdef0123456789abcdef\n"), 0o600))
	check(t, exec.Command("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=sidecar",
		"-addext", "subjectAltName=IP:127.0.0.1", "-out", cert, "-keyout", key).Run())
	pem, err := os.ReadFile(cert)
	check(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)

	peers := []sidecar.Peer{{ID: 1, URLs: []string{"http://" + freeport.Address(t)}},
		{ID: 2, URLs: []string{"http://" + freeport.Address(t)}}}
	losses := make(chan sidecar.Loss, 1000)
	config1 := sidecar.Config{URL: "https://" + freeport.Address(t), Member: 1, Cluster: 1, Peers: peers, TokenFile: token,
		TLS: &tls.Config{RootCAs: roots}, OnLoss: func(loss sidecar.Loss) { losses <- loss }}
	config2 := sidecar.Config{URL: "unix:" + filepath.Join(dir, "2.sock"), Member: 2, Cluster: 1, Peers: peers}
	sidecar1 := startSidecar(t, config1, "--node-token-file="+token, "--node-cert-file="+cert, "--node-key-file="+key)
	startSidecar(t, config2, "--check-safety")
	one, two := newNode(), newNode()
	sender, receiver := start(t, config1, one), start(t, config2, two)
	awaitLink(t, sender, two)
	ctx := context.Background()

	t.Run("BlockedProposalDelaysNothingElse", func(t *testing.T) {
		sender.Send([]*raftpb.Message{message(raftpb.MsgProp), message(raftpb.MsgProp)})
		next(t, two.proposals)
		sender.Send([]*raftpb.Message{message(raftpb.MsgVote)})
		await(t, two, raftpb.MsgVote)
		next(t, two.proposals)
	})
	t.Run("DoubleVoteIsFound", func(t *testing.T) {
		for _, kind := range []raftpb.MessageType{raftpb.MsgVoteResp, raftpb.MsgVote} { // For the peer, then for itself.
			vote := message(kind)
			vote.Term = new(uint64(55))
			sender.Send([]*raftpb.Message{vote})
			await(t, two, kind)
		}
		report, err := exec.Command("curl", "-sS", "--unix-socket", filepath.Join(dir, "2.sock"),
			"http://localhost/v1/safety").Output()
		check(t, err)
		equal(t, strings.Contains(string(report), "member 1 voted twice in term 55"), true)
	})
	t.Run("SnapshotArrivesUnchanged", func(t *testing.T) {
		for _, size := range []int{0, 1, 3 << 20} {
			sent := snapshot(strings.Repeat("x", size))
			sender.Send([]*raftpb.Message{sent})
			equal(t, next(t, one.reports), raft.SnapshotFinish)
			equal(t, len(sent.Snapshot.Data), size)
			equal(t, proto.Equal(await(t, two, raftpb.MsgSnap), sent), true)
		}
	})
	t.Run("SeparateDataNeedsEmptySnapshotData", func(t *testing.T) {
		check(t, sender.SendSnapshot(ctx, snapshot(""), strings.NewReader("database"), 0))
		equal(t, next(t, one.reports), raft.SnapshotFinish)
		equal(t, string(await(t, two, raftpb.MsgSnap).Snapshot.Data), "database")

		equal(t, sender.SendSnapshot(ctx, snapshot("members"), strings.NewReader("database"), 8) != nil, true)
		equal(t, next(t, one.reports), raft.SnapshotFailure)
	})
	t.Run("BadInputFailsAlone", func(t *testing.T) {
		equal(t, next(t, sender.AddPeer(sidecar.Peer{ID: 3, URLs: []string{"nonsense"}})) != nil, true)
		check(t, next(t, sender.ForgetPeer(3)))
		stray := message(raftpb.MsgHeartbeat)
		stray.To = new(uint64(3))
		sender.Send([]*raftpb.Message{stray})
		for next(t, one.unreachable) != 3 {
		}
		loss := next(t, losses)
		for ; loss.Member != 3; loss = next(t, losses) {
		}
		equal(t, loss.Reason, "unknown_peer")
	})
	t.Run("WrongMemberStops", func(t *testing.T) {
		config := config2
		config.Cluster = 2
		client := start(t, config, newNode())
		next(t, client.Done())
		equal(t, errors.Is(client.Err(), sidecar.ErrWrongMember), true)
	})

	receiver.Close()
	streaming := streamingNode{newNode(), make(chan string, 1)}
	receiver, err = StartStreaming(config2, streaming, streaming.StepSnapshot)
	check(t, err)
	defer receiver.Close()
	awaitLink(t, sender, streaming.node)

	t.Run("SeparateDataIsStreamed", func(t *testing.T) {
		check(t, sender.SendSnapshot(ctx, snapshot("members"), strings.NewReader("database"), 8))
		equal(t, next(t, one.reports), raft.SnapshotFinish)
		equal(t, next(t, streaming.data), "database")
	})
	t.Run("PendingCallsReturnWhenSidecarFreezes", func(t *testing.T) {
		data, w := io.Pipe()
		defer data.Close()
		result := make(chan error)
		go func() { result <- sender.SendSnapshot(ctx, snapshot(""), data, 0) }()
		w.Write(make([]byte, 1<<20))
		check(t, sidecar1.Signal(syscall.SIGSTOP))
		defer sidecar1.Signal(syscall.SIGCONT)
		go w.Write(make([]byte, 64<<20))

		equal(t, next(t, result) != nil, true)
		equal(t, next(t, one.reports), raft.SnapshotFailure)
		change := sender.ForgetPeer(4)
		sender.Close()
		equal(t, next(t, change), sidecar.ErrClosed)
		equal(t, len(one.reports), 0)
	})
	t.Run("RemovedMemberStops", func(t *testing.T) {
		check(t, next(t, receiver.RemovePeer(1)))
		removed := start(t, config1, newNode())
		next(t, removed.Done())
		equal(t, errors.Is(removed.Err(), sidecar.ErrRemoved), true)
	})
}

func startSidecar(t *testing.T, config sidecar.Config, options ...string) *os.Process {
	words := []string{"sidecar", "--cluster-id=1",
		fmt.Sprint("--member-id=", config.Member),
		fmt.Sprint("--peer=", config.Member, "=", config.Peers[config.Member-1].URLs[0]),
		"--listen-node=" + config.URL, "--snapshot-dir=" + t.TempDir()}
	command := exec.Command(os.Getenv("RAFTHTTP"), append(words, options...)...)
	command.Stdout, command.Stderr = t.Output(), t.Output()
	check(t, command.Start())
	t.Cleanup(func() { command.Process.Kill(); command.Wait() })
	return command.Process
}

func start(t *testing.T, config sidecar.Config, node Node) *Client {
	client, err := Start(config, node)
	check(t, err)
	t.Cleanup(func() { client.Close() })
	return client
}

// awaitLink sends heartbeats until one arrives.
func awaitLink(t *testing.T, from *Client, to node) {
	for deadline := time.Now().Add(timeout); len(to.steps) == 0; time.Sleep(250 * time.Millisecond) {
		equal(t, time.Now().Before(deadline), true)
		from.Send([]*raftpb.Message{message(raftpb.MsgHeartbeat)})
	}
}

func await(t *testing.T, n node, kind raftpb.MessageType) *raftpb.Message {
	t.Helper()
	for {
		if m := next(t, n.steps); m.GetType() == kind {
			return m
		}
	}
}

func message(kind raftpb.MessageType) *raftpb.Message {
	m := &raftpb.Message{Type: kind.Enum(), From: new(uint64(1)), To: new(uint64(2)), Term: new(uint64(1))}
	if kind == raftpb.MsgProp {
		m.Term, m.Entries = nil, []*raftpb.Entry{{Data: []byte("value")}}
	}
	return m
}

var snapshotIndex uint64

func snapshot(data string) *raftpb.Message {
	snapshotIndex++
	m := message(raftpb.MsgSnap)
	m.Snapshot = &raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{Index: new(snapshotIndex), Term: m.Term}}
	if data != "" {
		m.Snapshot.Data = []byte(data)
	}
	return m
}

func next[T any](t *testing.T, c <-chan T) T {
	t.Helper()
	select {
	case v := <-c:
		return v
	case <-time.After(timeout):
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
		t.Fatalf("got %v, want %v", got, want)
	}
}
