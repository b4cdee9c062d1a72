package sidecar

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"
)

const (
	// Limits connecting, TLS, the upgrade and the Welcome together.
	connectTimeout = 5 * time.Second

	bufferBytes = 64 << 10

	maxResponseBytes = 8 << 10

	// The size limit of a frame. On a session, the sidecar's limit for messages is added; see rule 11 of the protocol.
	baseFrameBytes  = 2 << 20
	maxMessageBytes = 512 << 20

	// Caps a session's socket buffers, in which a heartbeat cannot overtake entries. Linux would grow them to megabytes.
	socketBufferBytes = 128 << 10
)

type dialer struct {
	network, address string
	host             string      // for the Host header
	tls              *tls.Config // nil without TLS
	tokenFile        string
}

func newDialer(config Config) (*dialer, error) {
	u, err := url.Parse(config.URL)
	if err == nil && config.TLS != nil && u.Scheme != "https" {
		return nil, fmt.Errorf("sidecar: invalid URL %q: Config.TLS is set, so the scheme must be https", config.URL)
	}
	if err == nil && u.Scheme == "unix" && u.Host == "" && u.Path != "" {
		return &dialer{network: "unix", address: u.Path, host: "localhost", tokenFile: config.TokenFile}, nil
	}
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Port() == "" || strings.Trim(u.Path, "/") != "" {
		return nil, fmt.Errorf("sidecar: invalid URL %q: expected http(s)://HOST:PORT or unix:/PATH", config.URL)
	}
	d := &dialer{network: "tcp", address: u.Host, host: u.Host, tokenFile: config.TokenFile}
	if u.Scheme == "https" {
		if d.tls = config.TLS.Clone(); d.tls == nil {
			d.tls = &tls.Config{}
		}
		if d.tls.ServerName == "" {
			d.tls.ServerName = u.Hostname()
		}
		d.tls.NextProtos = nil // HTTP/2 has no upgrade.
	}
	return d, nil
}

// dial opens and upgrades a connection, which is closed when ctx is done. The caller must clear its deadline. If
// socketBuffer is 0, the operating system chooses the buffer sizes.
func (d *dialer) dial(ctx context.Context, socketBuffer int) (*conn, error) {
	deadline := time.Now().Add(connectTimeout)
	socket, err := (&net.Dialer{Deadline: deadline}).DialContext(ctx, d.network, d.address)
	if d.network == "unix" && errors.Is(err, os.ErrPermission) {
		return nil, fmt.Errorf("%w; run the node as the sidecar's user, or set the sidecar's --node-socket-mode", err)
	}
	if err != nil {
		return nil, err
	}
	// Close the socket itself, because closing a TLS connection can block.
	context.AfterFunc(ctx, func() { socket.Close() })
	socket.SetDeadline(deadline)
	if socketBuffer > 0 {
		buffers := socket.(interface {
			SetReadBuffer(int) error
			SetWriteBuffer(int) error
		})
		if err := errors.Join(buffers.SetReadBuffer(socketBuffer), buffers.SetWriteBuffer(socketBuffer)); err != nil {
			return nil, err
		}
	}
	c := &conn{Conn: socket, maxFrame: baseFrameBytes}
	if d.tls != nil {
		c.Conn = tls.Client(socket, d.tls)
	}
	input := &io.LimitedReader{R: c, N: maxResponseBytes}
	c.r, c.w = bufio.NewReaderSize(input, bufferBytes), bufio.NewWriterSize(c, bufferBytes)
	if err = d.upgrade(c); errors.Is(err, io.ErrUnexpectedEOF) && input.N == 0 {
		err = fmt.Errorf("the HTTP response exceeds the limit of %d bytes", maxResponseBytes)
	}
	input.N = math.MaxInt64
	return c, err
}

func (d *dialer) upgrade(c *conn) error {
	request := &http.Request{
		URL:    &url.URL{Host: d.host, Path: "/v1/session"},
		Header: http.Header{"Connection": {"Upgrade"}, "Upgrade": {"rafthttp-session"}},
	}
	if d.tokenFile != "" {
		token, err := os.ReadFile(d.tokenFile)
		if err != nil {
			return fmt.Errorf("cannot read the token: %w", err)
		}
		token = bytes.TrimSpace(token)
		if bytes.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }) {
			return fmt.Errorf("the token in %s contains whitespace or non-ASCII characters; "+
				"save it as one line of UTF-8 without a byte order mark", d.tokenFile)
		}
		request.Header.Set("Authorization", "Bearer "+string(token))
	}
	if err := request.Write(c.Conn); err != nil {
		return err
	}
	response, err := http.ReadResponse(c.r, request)
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusSwitchingProtocols {
		body, _ := io.ReadAll(io.LimitReader(response.Body, 1<<10)) // A part is good enough for an error.
		return fmt.Errorf("upgrade rejected with status %s: %s", response.Status, bytes.TrimSpace(body))
	}
	return nil
}

// A conn is an upgraded connection. One goroutine may read while another writes.
type conn struct {
	net.Conn
	r        *bufio.Reader
	w        *bufio.Writer
	maxFrame uint64 // in bytes
	pinged   bool   // whether the sidecar pings, so that silence fails a Read
	large    []byte // reused for a snapshot's chunks. A session would retain its largest message
}

func (c *conn) Read(p []byte) (int, error) {
	if !c.pinged {
		return c.Conn.Read(p)
	}
	// Wait in steps. A single deadline could expire while this process is stalled, although input has arrived.
	for range silenceTimeout / pingInterval {
		c.SetReadDeadline(time.Now().Add(pingInterval))
		if n, err := c.Conn.Read(p); !errors.Is(err, os.ErrDeadlineExceeded) {
			return n, err
		} else if n > 0 {
			return n, nil
		}
	}
	return 0, fmt.Errorf("the sidecar was silent for %v", silenceTimeout)
}

// readFrame returns the next frame, whose body is valid until the next call. It returns a Goodbye as an error.
func (c *conn) readFrame() (kind int, body []byte, err error) {
	size, err := binary.ReadUvarint(c.r)
	switch {
	case err != nil:
	case size > c.maxFrame:
		err = fmt.Errorf("frame of %d bytes exceeds the limit of %d bytes", size, c.maxFrame)
	case size > bufferBytes:
		if uint64(cap(c.large)) >= size {
			body = c.large[:size]
		} else if body = make([]byte, size); !c.pinged {
			c.large = body
		}
		_, err = io.ReadFull(c.r, body)
	default:
		body, err = c.r.Peek(int(size))
		c.r.Discard(len(body))
	}
	if err == io.EOF {
		err = fmt.Errorf("the sidecar closed the connection: %w", io.ErrUnexpectedEOF)
	}
	if err != nil {
		return 0, nil, err
	}
	return decodeFrame(body)
}

// await skips frames until one of the given kind arrives, and decodes it.
func (c *conn) await(want int) (fields, error) {
	for {
		kind, body, err := c.readFrame()
		if err != nil {
			return fields{}, err
		}
		if kind == want {
			return decode(body)
		}
	}
}

// writeFrame buffers a frame.
func (c *conn) writeFrame(f frame) error {
	if f.encoded != nil {
		return c.write(f.encoded, nil)
	}
	return c.write(appendMessageHeader(c.w.AvailableBuffer(), f.message), f.message.Raftpb)
}

func (c *conn) write(header, payload []byte) error {
	c.w.Write(header) // An error recurs in the next call.
	_, err := c.w.Write(payload)
	return err
}

// send writes an encoded frame and flushes the buffer.
func (c *conn) send(encoded []byte) error {
	c.w.Write(encoded) // An error recurs in the next call.
	return c.w.Flush()
}

func (c *conn) closeWrite() error {
	return c.Conn.(interface{ CloseWrite() error }).CloseWrite()
}
