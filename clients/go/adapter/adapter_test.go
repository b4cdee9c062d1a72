package adapter

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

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
	if err := h.Receive(context.Background(), sidecar.Message{Member: 2, Raftpb: []byte{8, msgSnap}}); err == nil || len(node) > 0 {
		t.Errorf("stepped %d messages with error %v", len(node), err)
	}
}
