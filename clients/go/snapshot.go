package sidecar

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"
)

const (
	// The protocol allows chunks of 1 MiB, but those are no faster.
	chunkBytes = 256 << 10

	// Further snapshots to a member wait. A member that returns may need one in each of thousands of groups; the sidecar
	// would reject most of those, and Raft would retry them at every heartbeat.
	maxTransfersPerMember = 32
)

// A Snapshot is a MsgSnap and its data, which can have any size.
type Snapshot struct {
	Message

	// Inline is true if Data is the message's snapshot.data, which the sender takes out and the receiver puts back. It
	// is false if the data is separate from the message, like etcd's database.
	Inline bool

	// Data must not be nil. A receiver may read it until ReceiveSnapshot returns; it yields io.EOF only after Size bytes.
	Data io.Reader

	// Size is the length of Data in bytes. A sender that does not know it leaves it 0.
	Size int64

	// reserve waits for memory for a received snapshot. It is idempotent.
	reserve func() error
}

// A TooLargeError is returned by [Snapshot.ReadAll] if the data does not fit in memory. The sizes are in bytes.
type TooLargeError struct{ Size, Limit int64 }

func (e *TooLargeError) Error() string {
	return fmt.Sprintf("snapshot data of %d bytes exceeds the in-memory limit of %d bytes", e.Size, e.Limit)
}

// ReadAll reads the data of a received snapshot into memory. The limit is half of the memory that the process may use,
// according to GOMEMLIMIT, its container, ulimit -v and the machine; on systems other than Linux, at most 2 GiB.
//
// It first waits until the data fits in [Config.SnapshotMemoryBytes], where it counts until ReceiveSnapshot returns.
func (s Snapshot) ReadAll() ([]byte, error) {
	if s.Size > chunkBytes { // Finding the limit takes longer than reading a chunk.
		if limit := maxInMemoryBytes(); s.Size > limit {
			return nil, fmt.Errorf("%w; stream it from Snapshot.Data", &TooLargeError{s.Size, limit})
		}
	}
	if s.reserve != nil {
		if err := s.reserve(); err != nil {
			return nil, err
		}
	}
	data := make([]byte, s.Size)
	if _, err := io.ReadFull(s.Data, data); err != nil {
		return nil, err
	}
	// Read the end of the data too. It confirms that the offer was still valid, even if the data is empty.
	_, err := io.Copy(io.Discard, s.Data)
	return data, err
}

// SendSnapshot sends a snapshot on a connection of its own, and returns nil once the recipient's node has accepted it.
// The transfer has no timeout, but is canceled when ctx is done or the session ends. A failure is returned without
// waiting for Data.Read, so the caller must not reuse Data, but may close it. At most 32 transfers to a member run at
// once; further calls wait. A snapshot that the recipient's node holds no longer counts.
func (c *Client) SendSnapshot(ctx context.Context, snapshot Snapshot) error {
	c.mu.Lock()
	s := c.established()
	if s == nil {
		c.mu.Unlock()
		return cmp.Or(c.Err(), ErrNotConnected)
	}
	peersUpdated := c.membership.barrier()
	if s.transfers[snapshot.Member] == nil {
		s.transfers[snapshot.Member] = make(chan struct{}, maxTransfersPerMember)
	}
	transfers := s.transfers[snapshot.Member]
	c.mu.Unlock()

	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(s.Context, func() { cancel(context.Cause(s.Context)) })()

	// The new connection could otherwise overtake the membership that adds the recipient.
	select {
	case <-peersUpdated:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	select {
	case transfers <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	endTransfer := sync.OnceFunc(func() { <-transfers })
	defer endTransfer()
	conn, err := s.openTransfer(ctx, encodeSendSnapshot(s.id, snapshot))
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	// Write in the background, because a failure can arrive before the end of the data, and Read can block. A write
	// error needs no handling: reading then fails too, or returns the sidecar's reason.
	upload := sync.OnceFunc(func() {
		w := &chunkWriter{conn: conn, size: snapshot.Size}
		if _, err := io.Copy(w, snapshot.Data); err == nil {
			conn.send(endFrame)
		} else if w.err == nil {
			cancel(fmt.Errorf("cannot read the snapshot data: %w", err))
		}
	})
	for {
		switch kind, body, err := conn.readFrame(); {
		case err != nil && s.Err() != nil:
			return context.Cause(s.Context)
		case err != nil:
			return cmp.Or(context.Cause(ctx), err)
		case kind == toNodeReady:
			go upload()
		case kind == toNodeWaiting:
			endTransfer()
		case kind == toNodeResult:
			result, err := decode(body)
			return cmp.Or(err, result.asResult())
		}
	}
}

// openTransfer opens a snapshot connection, which is closed when ctx is done.
func (s *session) openTransfer(ctx context.Context, firstFrame []byte) (*conn, error) {
	conn, err := s.client.dialer.dial(ctx, 0)
	if err != nil {
		return nil, err
	}
	conn.SetDeadline(time.Time{})
	return conn, conn.send(firstFrame)
}

// receiveSnapshot fetches an offered snapshot, passes it to the handler, and responds with the result.
func (s *session) receiveSnapshot(id uint64, snapshot Snapshot) {
	defer s.fetches.Add(-1)
	ctx, cancel := context.WithCancel(s.Context)
	defer cancel()
	conn, err := s.openTransfer(ctx, encodeFetchSnapshot(s.id, id))
	if err == nil && s.Err() == nil {
		snapshot.Data = &chunkReader{conn: conn, size: snapshot.Size}
		if err = s.handleSnapshot(snapshot); err == nil {
			_, err = io.Copy(io.Discard, snapshot.Data) // Success must follow the end of the data.
		}
		err = cmp.Or(err, conn.send(encodeResult(err)))
		// Let the sidecar close first. Closing a socket with unread input resets it, and could lose the result.
		io.Copy(io.Discard, conn.r)
	}
	if err != nil && s.Err() == nil {
		s.client.log.Limited("failed to receive a snapshot", "member", hex(snapshot.Member), "group", snapshot.Group,
			"error", err)
	}
}

// handleSnapshot calls the handler, and then releases the memory that it has reserved. While the handler waits for
// memory, the open fetch keeps the offer from expiring.
func (s *session) handleSnapshot(snapshot Snapshot) error {
	handled, done := context.WithCancel(context.Background())
	defer done()
	snapshot.reserve = sync.OnceValue(func() error {
		release, err := s.client.snapshotMemory.reserve(s, snapshot.Size)
		if err == nil {
			context.AfterFunc(handled, release)
		}
		return err
	})
	return s.client.handler.ReceiveSnapshot(s, snapshot)
}

// A chunkWriter writes data as chunk frames.
type chunkWriter struct {
	conn *conn
	size int64 // 0 if unknown
	err  error
}

// ReadFrom makes io.Copy read whole chunks instead of 32 KiB at a time.
func (w *chunkWriter) ReadFrom(r io.Reader) (int64, error) {
	buffer := make([]byte, min(cmp.Or(max(w.size, 0), chunkBytes), chunkBytes))
	// The wrappers hide the methods that would make CopyBuffer ignore the buffer.
	return io.CopyBuffer(struct{ io.Writer }{w}, struct{ io.Reader }{r}, buffer)
}

func (w *chunkWriter) Write(p []byte) (n int, err error) {
	for chunk := range slices.Chunk(p, chunkBytes) {
		header := appendFrameHeader(w.conn.w.AvailableBuffer(), fromNodeChunk, len(chunk))
		if w.err = cmp.Or(w.conn.write(header, chunk), w.conn.w.Flush()); w.err != nil {
			break
		}
		n += len(chunk)
	}
	return n, w.err
}

// A chunkReader reads the data in chunk frames, and fails unless it has the offered size.
type chunkReader struct {
	conn           *conn
	size, received int64
	chunk          []byte // the unread part of the current chunk
	err            error
}

func (r *chunkReader) Read(p []byte) (int, error) {
	if err := r.fill(); err != nil {
		return 0, err
	}
	n := copy(p, r.chunk)
	r.chunk = r.chunk[n:]
	return n, nil
}

// WriteTo makes io.Copy write whole chunks, without copying them.
func (r *chunkReader) WriteTo(w io.Writer) (written int64, err error) {
	for err == nil {
		if err = r.fill(); err == io.EOF {
			return written, nil
		} else if err == nil {
			var n int64
			n, err = bytes.NewReader(r.chunk).WriteTo(w)
			written, r.chunk = written+n, r.chunk[n:]
		}
	}
	return written, err
}

// fill reads frames until there is unread data.
func (r *chunkReader) fill() error {
	for len(r.chunk) == 0 {
		if r.err != nil {
			return r.err
		}
		switch kind, body, err := r.conn.readFrame(); {
		case kind == toNodeChunk && int64(len(body)) > r.size-r.received:
			r.err = fmt.Errorf("snapshot data exceeds the offered size of %d bytes", r.size)
		case kind == toNodeChunk:
			r.chunk = body
			r.received += int64(len(body))
		case kind == toNodeEnd && r.received < r.size:
			r.err = fmt.Errorf("snapshot data ended after %d of %d bytes", r.received, r.size)
		case kind == toNodeEnd:
			r.err = io.EOF
		default:
			r.err = err
		}
	}
	return nil
}
