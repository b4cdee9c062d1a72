package sidecar

import (
	"bytes"
	"context"

	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"sync"
	"time"
)

const (
	snapshotsPath = "/v1/snapshots"
	// Enough to keep the sidecar busy, which sends 4 at a time by default, and far below its limit of connections.
	maxUploadsToMember = 8
	// The sidecar's Retry-After.
	busyPause = time.Second
)

// SendSnapshot sends a MsgSnap with data that is too large for a message. It returns when the sidecar has read the whole
// snapshot data. Whatever happens, Raft gets exactly one ReportSnapshot.
func (c *Client[M]) SendSnapshot(ctx context.Context, message M, snapshotData io.Reader) error {
	return c.SendGroupSnapshot(ctx, Envelope[M]{Message: message}, snapshotData)
}

// SendGroupSnapshot is SendSnapshot in a group. Any number of goroutines may call it: eight snapshots to a member are posted at a
// time, and the other calls wait in their order.
func (c *Client[M]) SendGroupSnapshot(ctx context.Context, snapshot Envelope[M], snapshotData io.Reader) error {
	return c.sendSnapshot(ctx, snapshot, func(frame []byte) error {
		return c.postSnapshot(ctx, snapshotsPath, io.MultiReader(bytes.NewReader(frame), snapshotData))
	})
}

// SendSnapshotFile is SendSnapshot with data that the sidecar reads from a file in its --snapshot-source-dir. The name has no
// folder. It returns when the sidecar has opened the file, which may then be deleted, but not changed.
func (c *Client[M]) SendSnapshotFile(ctx context.Context, message M, name string) error {
	return c.SendGroupSnapshotFile(ctx, Envelope[M]{Message: message}, name)
}

// SendGroupSnapshotFile is SendSnapshotFile in a group. It waits while the sidecar has too many snapshots pending.
func (c *Client[M]) SendGroupSnapshotFile(ctx context.Context, snapshot Envelope[M], name string) error {
	return c.sendSnapshot(ctx, snapshot, func(frame []byte) error {
		for {
			err := c.postSnapshot(ctx, snapshotsPath+"?file="+url.QueryEscape(name), bytes.NewReader(frame))
			if snapshot.Group == 0 || !hasStatus(err, http.StatusServiceUnavailable) {
				return err
			}
			select {
			case <-time.After(busyPause):
			case <-ctx.Done():
				return errors.Join(err, ctx.Err())
			}
		}
	})
}

// SetSnapshotRate limits the bytes per second of all snapshots that the sidecar sends, until it is restarted: 32 KiB or more, or 0
// for no limit.
func (c *Client[M]) SetSnapshotRate(ctx context.Context, bytesPerSecond int64) error {
	return c.api.ask(ctx, http.MethodPut, "/v1/snapshot-rate", map[string]int64{"bytesPerSecond": bytesPerSecond}, nil)
}

// SnapshotProgress says how far a snapshot with data has come.
type SnapshotProgress struct {
	// Outbound is true if this member sends it.
	Outbound bool
	Peer     uint64
	// Group is 0 for a snapshot of no group.
	Group uint64
	// ID is PEER-TERM-INDEX, or PEER-GROUP-TERM-INDEX.
	ID string
	// State is queued, resuming, transferring or completing; at the end of an outbound one, finished or failed.
	State string
	// TotalBytes is 0 while the size is unknown.
	Bytes, TotalBytes, BytesPerSecond int64
	// Remaining is the estimated time until the end, or 0 if it is unknown.
	Remaining time.Duration
	// Retries says how often the transfer was interrupted and went on, by reason.
	Retries map[string]int
	// Error says why it has failed, or else the cause of the last retry.
	Error string
}

func (c *Client[M]) tellProgress(outbound bool, text []byte) error {
	var data struct {
		SnapshotProgress
		Peer             hexID
		Group            decimalID
		Phase, LastError string
		RemainingSeconds float64
	}
	if err := json.Unmarshal(text, &data); err != nil {
		return err
	}
	progress := data.SnapshotProgress
	progress.Outbound, progress.Peer, progress.Group = outbound, uint64(data.Peer), uint64(data.Group)
	progress.Remaining = time.Duration(data.RemainingSeconds * float64(time.Second))
	if data.Phase != "" {
		progress.State = data.Phase
	}
	if progress.Error == "" {
		progress.Error = data.LastError
	}
	c.config.SnapshotProgress(progress)
	return nil
}

// uploads limits how many snapshots are posted to each member at a time, so that a slow member delays no other.
type uploads struct{ slots sync.Map }

func (u *uploads) to(member uint64) chan struct{} {
	slots, _ := u.slots.LoadOrStore(member, make(chan struct{}, maxUploadsToMember))
	return slots.(chan struct{})
}

func (c *Client[M]) sendSnapshot(ctx context.Context, snapshot Envelope[M], post func(frame []byte) error) error {
	frame, err := c.frameOf(snapshot)
	if !frame.isSnapshot {
		return errors.New("the message is no MsgSnap")
	}
	if err == nil {
		slots := c.uploads.to(frame.member)
		select {
		case slots <- struct{}{}:
			defer func() { <-slots }()
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	c.reports.snapshotBegan(frame.address, withData)
	if err == nil {
		err = post(append(frame.appendHeader(nil), frame.message...))
	}
	// After a 502 the peer has not taken it. That is an event too.
	if err != nil && !hasStatus(err, http.StatusBadGateway) {
		c.reports.snapshotEnded(frame.address, false)
	}
	return err
}

func (c *Client[M]) postSnapshot(ctx context.Context, path string, body io.Reader) error {
	response, err := c.api.do(ctx, http.MethodPost, path, body)
	if err == nil {
		response.Body.Close()
	}
	return err
}

func hasStatus(err error, status int) bool {
	var refused *StatusError
	return errors.As(err, &refused) && refused.Status == status
}

// ReceiveSnapshot gives take the snapshot data that came with a MsgSnap, and then deletes it from the sidecar. Call it once for each
// MsgSnap that came with snapshot data. If take fails, the snapshot data stays, and can be received again.
//
// term and index are those of the snapshot's metadata.
func (c *Client[M]) ReceiveSnapshot(ctx context.Context, term, index uint64, take func(io.Reader) error) error {
	return c.ReceiveGroupSnapshot(ctx, 0, term, index, take)
}

// ReceiveGroupSnapshot is ReceiveSnapshot in a group.
func (c *Client[M]) ReceiveGroupSnapshot(ctx context.Context, group, term, index uint64, take func(io.Reader) error) error {
	path := fmt.Sprintf("%s/%d-%d-%d", snapshotsPath, group, term, index)
	if group == 0 {
		path = fmt.Sprintf("%s/%d-%d", snapshotsPath, term, index)
	}
	response, err := c.api.do(ctx, http.MethodGet, path, nil)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if err := take(response.Body); err != nil {
		return err
	}
	return c.api.ask(ctx, http.MethodDelete, path, nil, nil)
}
