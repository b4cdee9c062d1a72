package sidecar

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"
)

const (
	snapshotsPath = "/v1/snapshots"
	// The maximum number of queued large snapshots. Raft sends at most one snapshot to each replica at a time, and
	// retries if the snapshot is dropped.
	maxLargeSnapshots = 256
	// The maximum number of concurrent uploads per member. It is higher than the sidecar's default of 4 concurrent
	// transfers, but well below the sidecar's connection limit.
	maxUploadsPerMember = 8
	// The delay before a rejected upload is retried. It matches the sidecar's Retry-After header.
	retryDelay = time.Second
)

var errNotConnected = errors.New("not connected to the sidecar")

// A largeSnapshot is a MsgSnap passed to Send that requires a separate request.
type largeSnapshot struct {
	*pendingSnapshot
	// The encoded message, split into parts to avoid copying the snapshot data.
	parts [][]byte
}

// enqueueLargeSnapshot queues or drops a snapshot. The snapshot must already be registered as pending, so that it is
// reported as failed if the session terminates concurrently.
func (c *Client[M]) enqueueLargeSnapshot(s *session[M], snapshot largeSnapshot) {
	if s != nil && s.ctx.Err() == nil {
		select {
		case s.largeSnapshots <- snapshot:
			return
		default:
			c.log.warn("dropped a snapshot: the snapshot queue is full", "peer", hexID(snapshot.to.member), "limit", maxLargeSnapshots)
		}
	}
	c.drop(frame{snapshot: snapshot.pendingSnapshot}, false)
}

// writeLargeSnapshots posts one snapshot at a time. The sidecar spools each snapshot to disk, so a slow peer does not
// delay later snapshots.
func (s *session[M]) writeLargeSnapshots() error {
	for {
		select {
		case snapshot := <-s.largeSnapshots:
			if err := s.writeLargeSnapshot(snapshot); err != nil && s.ctx.Err() == nil {
				s.log.warn("failed to send a snapshot", "peer", hexID(snapshot.to.member), "group", snapshot.to.group, "error", err)
				s.reports.failSnapshot(snapshot.pendingSnapshot)
			}
		case <-s.ctx.Done():
			// Drain the queue to release the snapshots. A group that is blocked in Step can keep this session, and
			// therefore the queue, from being garbage collected.
			for len(s.largeSnapshots) > 0 {
				<-s.largeSnapshots
			}
			return s.ctx.Err()
		}
	}
}

// writeLargeSnapshot posts one snapshot. If the request succeeds, the sidecar later reports the result of the transfer
// in an event.
func (s *session[M]) writeLargeSnapshot(snapshot largeSnapshot) error {
	if err := s.peers.awaitMember(s.ctx, snapshot.to.member); err != nil {
		return err
	}
	response, err := s.api.do(s.ctx, http.MethodPost, messagesPath, snapshot.to.frameReader(snapshot.parts...))
	if err != nil {
		return err
	}
	defer response.Body.Close()
	var counts struct{ Accepted, Dropped int }
	if err := json.NewDecoder(response.Body).Decode(&counts); err != nil {
		return err
	}
	if counts.Accepted+counts.Dropped != 1 {
		return errors.New("the sidecar closed the request before reading the snapshot")
	}
	return nil
}

// SendSnapshot sends a MsgSnap and streams its data from a reader, so the data need not fit in memory. It returns when
// the sidecar has read the data. ReportSnapshot is called exactly once, even if SendSnapshot returns an error.
func (c *Client[M]) SendSnapshot(ctx context.Context, message M, snapshotData io.Reader) error {
	return c.SendGroupSnapshot(ctx, Envelope[M]{Message: message}, snapshotData)
}

// SendGroupSnapshot is like SendSnapshot but for a group. At most eight uploads per member run concurrently; further
// calls block.
func (c *Client[M]) SendGroupSnapshot(ctx context.Context, snapshot Envelope[M], snapshotData io.Reader) error {
	return c.sendSeparately(ctx, snapshot, func(ctx context.Context, f frame) error {
		return c.postSnapshot(ctx, snapshotsPath, io.MultiReader(f.frameReader(f.message), snapshotData))
	})
}

// SendSnapshotFile is like SendSnapshot, but the sidecar reads the data from the named file in its
// --snapshot-source-dir. It returns when the sidecar has opened the file, which may then be deleted but must not be
// modified.
func (c *Client[M]) SendSnapshotFile(ctx context.Context, message M, name string) error {
	return c.SendGroupSnapshotFile(ctx, Envelope[M]{Message: message}, name)
}

// SendGroupSnapshotFile is like SendSnapshotFile but for a group. It retries while the sidecar has too many snapshots
// pending.
func (c *Client[M]) SendGroupSnapshotFile(ctx context.Context, snapshot Envelope[M], name string) error {
	return c.sendSeparately(ctx, snapshot, func(ctx context.Context, f frame) error {
		for {
			err := c.postSnapshot(ctx, snapshotsPath+"?file="+url.QueryEscape(name), f.frameReader(f.message))
			if snapshot.Group == 0 || !hasStatus(err, http.StatusServiceUnavailable) {
				return err
			}
			select {
			case <-time.After(retryDelay):
			case <-ctx.Done():
				return errors.Join(err, ctx.Err())
			}
		}
	})
}

func (c *Client[M]) sendSeparately(ctx context.Context, snapshot Envelope[M], post func(context.Context, frame) error) error {
	message, err := c.codec.Marshal(snapshot.Message)
	if err == nil && typeOf(message) != msgSnap {
		return fmt.Errorf("cannot send a snapshot: message type %d is not MsgSnap", typeOf(message))
	}
	to := addressOf(snapshot, c.codec.Describe(snapshot.Message))
	s := c.session.Load()
	pending := c.reports.beginSnapshot(to)
	if err == nil && (s == nil || s.ctx.Err() != nil) {
		err = errNotConnected
	}
	if err == nil {
		err = s.upload(ctx, frame{route: to.route, message: message}, post)
	}
	// Do not report a failure for a 502 response, because the sidecar sends a snapshot-status event in that case.
	if err != nil && !hasStatus(err, http.StatusBadGateway) {
		c.reports.failSnapshot(pending)
	}
	return err
}

// upload waits for a free upload slot and then runs the request. The request is canceled if the session terminates.
func (s *session[M]) upload(ctx context.Context, f frame, post func(context.Context, frame) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.ctx, cancel)()
	if err := s.peers.awaitMember(ctx, f.member); err != nil {
		return err
	}
	stored, _ := s.uploadSlots.LoadOrStore(f.member, make(chan struct{}, maxUploadsPerMember))
	slots := stored.(chan struct{})
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
		return post(ctx, f)
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (c *Client[M]) postSnapshot(ctx context.Context, path string, body io.Reader) error {
	response, err := c.api.do(ctx, http.MethodPost, path, body)
	if err == nil {
		response.Body.Close()
	}
	return err
}

type separateDataKey struct{}

// SeparateData reports whether the data of a received MsgSnap is stored at the sidecar, and returns the data size in
// bytes. The argument must be the context passed to Step. SeparateData requires Config.SeparateSnapshotData.
func SeparateData(step context.Context) (bytes int64, ok bool) {
	bytes, ok = step.Value(separateDataKey{}).(int64)
	return bytes, ok
}

// ReceiveSnapshot passes the data of a MsgSnap to the read function, and then deletes the data from the sidecar. Call
// it once for each MsgSnap for which SeparateData returns true. If read fails, the sidecar keeps the data and the call
// can be retried. term and index must match the snapshot's metadata.
func (c *Client[M]) ReceiveSnapshot(ctx context.Context, term, index uint64, read func(io.Reader) error) error {
	return c.ReceiveGroupSnapshot(ctx, 0, term, index, read)
}

// ReceiveGroupSnapshot is like ReceiveSnapshot but for a group.
func (c *Client[M]) ReceiveGroupSnapshot(ctx context.Context, group, term, index uint64, read func(io.Reader) error) error {
	path := snapshotPath(group, term, index)
	response, err := c.api.do(ctx, http.MethodGet, path, nil)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if err := read(response.Body); err != nil {
		return err
	}
	return c.api.call(ctx, http.MethodDelete, path, nil, nil)
}

func snapshotPath(group, term, index uint64) string {
	if group == 0 {
		return fmt.Sprintf("%s/%d-%d", snapshotsPath, term, index)
	}
	return fmt.Sprintf("%s/%d-%d-%d", snapshotsPath, group, term, index)
}

// SetSnapshotRate limits the combined rate of all outbound snapshots until the sidecar restarts. The rate must be at
// least 32 KiB/s, or 0 for no limit.
func (c *Client[M]) SetSnapshotRate(ctx context.Context, bytesPerSecond int64) error {
	return c.api.call(ctx, http.MethodPut, "/v1/snapshot-rate", map[string]int64{"bytesPerSecond": bytesPerSecond}, nil)
}

// SnapshotProgress describes the transfer of a large snapshot.
type SnapshotProgress struct {
	// Outbound is true if the local member is the sender.
	Outbound bool
	Peer     uint64
	// Group is 0 for an ungrouped snapshot.
	Group uint64
	// ID is PEER-TERM-INDEX, or PEER-GROUP-TERM-INDEX.
	ID string
	// State is "queued", "resuming", "transferring" or "completing". In the last update of an outbound transfer, it is
	// "finished" or "failed".
	State string
	// TotalBytes is 0 while the size is unknown.
	Bytes, TotalBytes, BytesPerSecond int64
	// Remaining is the estimated time remaining, or 0 if unknown.
	Remaining time.Duration
	// Retries counts the interruptions of the transfer, by reason.
	Retries map[string]int
	// Error describes the error that caused the transfer to fail or triggered the most recent retry.
	Error string
}

func (c *Client[M]) reportProgress(outbound bool, text []byte) error {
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
