package adapter

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"rafthttp.dev/sidecar"
)

// A textCodec has strings as messages, and cannot decode "garbage". Snapshot data follows a slash.
type textCodec struct{ Codec[string] }

func (textCodec) Type(m string) int32 { return int32(m[1]) }

func (textCodec) SwapSnapshotData(m string, data []byte) (string, []byte) {
	m, old, _ := strings.Cut(m, "/")
	return m + "/" + string(data), []byte(old)
}

func (textCodec) Unmarshal(b []byte) (string, error) {
	if string(b) == "garbage" {
		return "", errors.New("cannot decode")
	}
	return string(b), nil
}

type recorder struct{ stepped []string }

func (*recorder) ReportUnreachable(uint64)    {}
func (*recorder) ReportSnapshot(uint64, bool) {}

func (r *recorder) Step(_ context.Context, m string) error {
	r.stepped = append(r.stepped, m)
	return nil
}

func (r *recorder) StepSnapshot(ctx context.Context, m string, _ io.Reader, _ int64) error {
	return r.Step(ctx, m)
}

func TestBadMessageFailsAlone(t *testing.T) {
	for want, bad := range map[string]sidecar.Message{
		"cannot decode":   {Member: 2, Raftpb: []byte("garbage")},
		"unknown group 7": {Member: 2, Group: 7, Raftpb: []byte("grouped")},
	} {
		t.Run(want, func(t *testing.T) {
			ctx, node := context.Background(), &recorder{}
			config := sidecar.Config{URL: "unix:/nonexistent", Member: 1, Logger: discard}
			c, err := Start[string](config, textCodec{}, node, node.StepSnapshot, true, false)
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()

			for _, err := range []error{
				c.h.Receive(ctx, bad),
				c.h.ReceiveSnapshot(ctx, sidecar.Snapshot{Message: bad, Data: strings.NewReader("")}),
			} {
				if err == nil || !strings.Contains(err.Error(), want) {
					t.Errorf("got error %v, want %q", err, want)
				}
			}
			err = c.h.Receive(ctx, sidecar.Message{Member: 2, Raftpb: []byte("good")})
			if err != nil || !slices.Equal(node.stepped, []string{"good"}) {
				t.Errorf("stepped %q with error %v, want only the good message", node.stepped, err)
			}
		})
	}
}

func TestMsgSnapWithoutDataIsDropped(t *testing.T) {
	node := make(events, 1)
	h := &handler[string]{codec: textCodec{}, node: node}
	err := h.Receive(context.Background(), sidecar.Message{Member: 2, Raftpb: []byte{8, msgSnap}})
	if err == nil || len(node) > 0 {
		t.Errorf("stepped %d messages with error %v", len(node), err)
	}
}

func TestAppendsAreSteppedInOrder(t *testing.T) {
	node := &recorder{}
	c := startWithoutSidecar(t, node)
	var want []string
	for i := range byte(100) {
		want = append(want, receive(context.Background(), t, c, msgApp, i))
	}
	if !slices.Equal(node.stepped, want) {
		t.Errorf("stepped %q, want %q", node.stepped, want)
	}
}

func TestProposalsEndWithTheirSession(t *testing.T) {
	node := &leaderless{blocked: make(chan string, 3)}
	c := startWithoutSidecar(t, node)
	first, endFirst := context.WithCancel(context.Background())
	second, endSecond := context.WithCancel(context.Background())
	defer endSecond()

	node.expect(t, receive(first, t, c, msgProp, 1))
	receive(first, t, c, msgProp, 2)
	endFirst()
	node.expect(t, receive(second, t, c, msgProp, 3))
}

// A leaderless node blocks in Step until the context is done, as Raft does on a proposal.
type leaderless struct {
	recorder
	blocked chan string
}

func (n *leaderless) Step(ctx context.Context, m string) error {
	n.blocked <- m
	<-ctx.Done()
	return ctx.Err()
}

func (n *leaderless) expect(t *testing.T, want string) {
	t.Helper()
	select {
	case got := <-n.blocked:
		if got != want {
			t.Fatalf("stepped %q, want %q", got, want)
		}
	case <-time.After(time.Minute):
		t.Fatalf("did not step %q", want)
	}
}

func startWithoutSidecar(t *testing.T, node Node[string, bool]) *Client[string] {
	config := sidecar.Config{URL: "unix:/nonexistent", Member: 1, Logger: discard}
	c := must(Start[string](config, textCodec{}, node, nil, true, false))
	t.Cleanup(func() { c.Close() })
	return c
}

// receive delivers a numbered message as a session does, and returns it.
func receive(session context.Context, t *testing.T, c *Client[string], kind, number byte) string {
	t.Helper()
	m := []byte{8, kind, number}
	if err := c.h.Receive(session, sidecar.Message{Member: 2, Raftpb: m}); err != nil {
		t.Fatal(err)
	}
	return string(m)
}
