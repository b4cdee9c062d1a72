package sidecar

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/http"
)

const snapshotsPath = "/v1/snapshots"

// SendSnapshot sends a MsgSnap with data that is too large for a message. It returns when the sidecar has read the whole
// snapshot data, which it does as fast as the peer takes it. Whatever happens, Raft gets exactly one ReportSnapshot.
func (c *Client[M]) SendSnapshot(ctx context.Context, message M, snapshotData io.Reader) error {
	description := c.codec.Describe(message)
	if !description.IsSnapshot {
		return errors.New("the message is no MsgSnap")
	}
	c.reports.snapshotBegan(description.To, withData)
	data, err := c.codec.Marshal(message)
	if err == nil {
		frame := append(binary.BigEndian.AppendUint64(nil, uint64(len(data))), data...)
		var response *http.Response
		if response, err = c.api.do(ctx, http.MethodPost, snapshotsPath, io.MultiReader(bytes.NewReader(frame), snapshotData)); err == nil {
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
