package sidecar

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"
)

const snapshotsPath = "/v1/snapshots"

// SendSnapshot sends a MsgSnap with data that is too large for a message. It returns when the sidecar has read the whole
// snapshot data. Whatever happens, Raft gets exactly one ReportSnapshot.
func (c *Client[M]) SendSnapshot(ctx context.Context, message M, snapshotData io.Reader) error {
	return c.postSnapshot(ctx, snapshotsPath, message, snapshotData)
}

// SendSnapshotFile is SendSnapshot with data that the sidecar reads from a file in its --snapshot-source-dir. The name has no
// folder. It returns when the sidecar has opened the file, which may then be deleted, but not changed.
func (c *Client[M]) SendSnapshotFile(ctx context.Context, message M, name string) error {
	return c.postSnapshot(ctx, snapshotsPath+"?file="+url.QueryEscape(name), message, http.NoBody)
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
	// ID is PEER-TERM-INDEX.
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
		Phase, LastError string
		RemainingSeconds float64
	}
	if err := json.Unmarshal(text, &data); err != nil {
		return err
	}
	progress := data.SnapshotProgress
	progress.Outbound, progress.Peer = outbound, uint64(data.Peer)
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

func (c *Client[M]) postSnapshot(ctx context.Context, path string, message M, snapshotData io.Reader) error {
	description := c.codec.Describe(message)
	if !description.IsSnapshot {
		return errors.New("the message is no MsgSnap")
	}
	c.reports.snapshotBegan(description.To, withData)
	data, err := c.codec.Marshal(message)
	if err == nil {
		frame := append(binary.BigEndian.AppendUint64(nil, uint64(len(data))), data...)
		var response *http.Response
		if response, err = c.api.do(ctx, http.MethodPost, path, io.MultiReader(bytes.NewReader(frame), snapshotData)); err == nil {
			response.Body.Close()
			return nil
		}
	}
	var refused *StatusError
	if errors.As(err, &refused) && refused.Status == http.StatusBadGateway {
		// The peer has not taken it. That is an event too.
		return err
	}
	c.reports.snapshotEnded(description.To, false)
	return err
}

// ReceiveSnapshot gives take the snapshot data that came with a MsgSnap, and then deletes it from the sidecar. Call it once for each
// MsgSnap that came with snapshot data. If take fails, the snapshot data stays, and can be received again.
//
// term and index are those of the snapshot's metadata.
func (c *Client[M]) ReceiveSnapshot(ctx context.Context, term, index uint64, take func(io.Reader) error) error {
	path := fmt.Sprintf("%s/%d-%d", snapshotsPath, term, index)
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
