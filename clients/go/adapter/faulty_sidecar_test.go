package adapter

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"rafthttp.dev/sidecar"
)

// TestFaultySidecar runs the cases that all clients share. Their file describes the steps.
func TestFaultySidecar(t *testing.T) {
	text := must(os.ReadFile("../../protocol/faulty-sidecar.txt"))
	text = bytes.TrimSpace(regexp.MustCompile("(?m)^#.*\n").ReplaceAll(text, nil))
	paragraphs := strings.Split(string(text), "\n\n")
	names := strings.NewReplacer(append(strings.Fields(paragraphs[0]), "STREAMING_CALL", "StartStreaming")...)
	for _, paragraph := range paragraphs[1 : len(paragraphs)-1] {
		name, steps, _ := strings.Cut(paragraph, "\n")
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			listener := must(net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}))
			defer listener.Close()
			s := &faultySidecar{t: t, listener: listener, events: make(events, 10), start: time.Now()}
			config := sidecar.Config{URL: "http://" + listener.Addr().String(), Member: 1, Logger: discard}
			config.OnDown = func(_ context.Context, member uint64) { s.events <- fmt.Sprint("down ", member) }
			defer must(StartGroups[string](config, textCodec{}, s.events, nil)).Close()
			s.play(names.Replace(steps))
			for _, conn := range s.conns {
				conn.CloseWrite() // Fails if the client has reset the connection.
			}
			s.play(names.Replace(paragraphs[len(paragraphs)-1]))
		})
	}
}

var discard = slog.New(slog.NewTextHandler(io.Discard, nil))

// events is a node that describes what it receives.
type events chan string

func (events) ReportLoss(sidecar.Loss)                {}
func (events) ReportSnapshot(Envelope[string], error) {}

func (c events) Step(_ context.Context, e Envelope[string]) error {
	if (textCodec{}).Type(e.Message) == msgSnap {
		_, data := textCodec{}.SwapSnapshotData(e.Message, nil)
		c <- fmt.Sprint("snapshot of ", len(data))
	} else {
		c <- fmt.Sprint("message from ", e.Member)
	}
	return nil
}

type faultySidecar struct {
	t        *testing.T
	listener *net.TCPListener
	events   events
	start    time.Time
	conns    []*net.TCPConn
	conn     *net.TCPConn
	r        *bufio.Reader
}

func (s *faultySidecar) play(steps string) {
	for _, line := range strings.Split(steps, "\n") {
		step, argument, _ := strings.Cut(line, " ")
		if err := s.step(step, argument); err != nil {
			s.t.Fatalf("%s: %v", line, err)
		}
	}
}

func (s *faultySidecar) step(step, argument string) (err error) {
	deadline := time.Now().Add(time.Minute)
	switch step {
	case "accept":
		if err = s.step("respond", "HTTP/1.1 101 Switching Protocols||"); err == nil {
			_, err = s.read()
		}
	case "respond":
		s.listener.SetDeadline(deadline)
		conn, err := s.listener.AcceptTCP()
		if err != nil {
			return err
		}
		s.t.Cleanup(func() { conn.Close() })
		conn.SetDeadline(deadline)
		s.conns, s.conn, s.r = append(s.conns, conn), conn, bufio.NewReader(conn)
		if _, err = http.ReadRequest(s.r); err == nil {
			_, err = io.WriteString(conn, strings.ReplaceAll(argument, "|", "\r\n"))
		}
		return err
	case "send":
		_, err = s.conn.Write(must(hex.DecodeString(strings.ReplaceAll(argument, " ", ""))))
	case "shutdown":
		err = s.conn.CloseWrite()
	case "dropped":
		if _, err := s.conn.Write(bytes.Repeat([]byte("x"), 32<<20)); err == nil || os.IsTimeout(err) {
			return errors.New("the connection is open")
		}
	case "delivered":
		select {
		case event := <-s.events:
			if event != argument {
				return errors.New("got " + event)
			}
		case <-time.After(time.Until(deadline)):
			return os.ErrDeadlineExceeded
		}
	case "accepted", "rejected":
		frame, err := s.read()
		if err != nil || (frame == "\x4a\x00") != (step == "accepted") || !strings.Contains(frame, argument) {
			return cmp.Or(err, fmt.Errorf("got %q", frame))
		}
	case "elapsed":
		if elapsed := time.Since(s.start); elapsed.Milliseconds() < int64(must(strconv.Atoi(argument))) {
			return fmt.Errorf("got %v", elapsed)
		}
	default:
		return errors.New("unknown step")
	}
	return err
}

func (s *faultySidecar) read() (string, error) {
	size, err := binary.ReadUvarint(s.r)
	frame := make([]byte, size)
	if err == nil {
		_, err = io.ReadFull(s.r, frame)
	}
	return string(frame), err
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
