// A minimal node that talks to a rafthttp sidecar using only the standard library and raftpb from etcd's raft 3.7. (In
// 3.6 and earlier, message fields are values rather than pointers, and messages have Marshal and Unmarshal methods.)
//
//	go run . [-node http://127.0.0.1:2381] [-beats N]
//
// The node sends a heartbeat to every peer twice per second, responds to incoming heartbeats, and prints each message
// instead of passing it to Raft. It retries while the sidecar is unavailable. With -beats, it exits after N heartbeat
// responses. It exits with status 3 if its member is removed from the cluster. Each direction uses one streaming
// request of frames: a big-endian uint64 length followed by a raftpb.Message.
//
// This example shows only the wire format. A real node must also follow docs/reference/verify-node.md, as clients/go
// does.
package main

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

type node struct {
	sidecar   string
	out       chan *raftpb.Message
	responses atomic.Int64
	run       string
}

func main() {
	sidecar := flag.String("node", "http://127.0.0.1:2381", "the sidecar's --listen-node address")
	beats := flag.Int64("beats", 0, "exit after this many heartbeat responses (0 for no limit)")
	flag.Parse()
	n := &node{sidecar: *sidecar, out: make(chan *raftpb.Message, 1024)}
	go retryForever("send", n.send)
	go retryForever("read", n.read)
	go retryForever("events", n.readEvents)
	for number := 1; *beats == 0 || n.responses.Load() < *beats; number++ {
		if err := n.sendHeartbeats(number); err != nil {
			log.Printf("failed to send heartbeats: %v; retrying", err)
		}
		time.Sleep(500 * time.Millisecond)
	}
	fmt.Printf("%d heartbeat responses\n", n.responses.Load())
}

func (n *node) sendHeartbeats(number int) error {
	var status struct{ Member string }
	if err := n.getJSON("/v1/status", &status); err != nil {
		return err
	}
	var known struct{ Peers []struct{ ID string } }
	if err := n.getJSON("/v1/peers", &known); err != nil {
		return err
	}
	for _, peer := range known.Peers {
		n.out <- &raftpb.Message{Type: raftpb.MsgHeartbeat.Enum(), From: id(status.Member), To: id(peer.ID),
			Term: proto.Uint64(1), Context: []byte(strconv.Itoa(number))}
	}
	return nil
}

// step handles a received message. A real node would pass it to Raft.
func (n *node) step(m *raftpb.Message) {
	fmt.Printf("got %s from %x\n", m.GetType(), m.GetFrom())
	switch m.GetType() {
	case raftpb.MsgHeartbeat:
		n.out <- &raftpb.Message{Type: raftpb.MsgHeartbeatResp.Enum(), From: m.To, To: m.From, Term: m.Term, Context: m.Context}
	case raftpb.MsgHeartbeatResp:
		n.responses.Add(1)
	}
}

func (n *node) handleEvent(name string, data map[string]any) {
	switch name {
	case "run":
		run, _ := data["run"].(string)
		fmt.Println("run", run)
		if n.run != "" && n.run != run {
			// A real node would resend its peers (PUT /v1/peers) and report in-flight snapshots as failed.
			fmt.Println("sidecar restarted")
		}
		n.run = run
	case "member-removed":
		fmt.Printf("removed: %v\n", data["reason"])
		os.Exit(3)
	}
}

// send streams outgoing messages in one request until the sidecar closes it.
func (n *node) send() error {
	body, frames := io.Pipe()
	done := make(chan error, 1)
	go func() {
		response, err := http.Post(n.sidecar+"/v1/messages", "application/octet-stream", body)
		if err == nil {
			err = responseError(response)
		}
		body.Close()
		done <- err
	}()
	for {
		select {
		case err := <-done:
			return err
		case m := <-n.out:
			data, err := proto.Marshal(m)
			if err != nil {
				return err
			}
			frame := binary.BigEndian.AppendUint64(nil, uint64(len(data)))
			if _, err := frames.Write(append(frame, data...)); err != nil {
				return <-done
			}
		}
	}
}

// read passes incoming messages to step until the sidecar closes the response, either because it is stopping or because
// another reader has connected.
func (n *node) read() error {
	response, err := n.get("/v1/messages?snapshot-data=inline")
	if err != nil {
		return err
	}
	defer response.Body.Close()
	in := bufio.NewReaderSize(response.Body, 64<<10)
	for {
		var length uint64
		if err := binary.Read(in, binary.BigEndian, &length); err != nil {
			return err
		}
		data := make([]byte, length) // The length is not checked, because snapshots have no size limit.
		if _, err := io.ReadFull(in, data); err != nil {
			return err
		}
		m := &raftpb.Message{}
		if err := proto.Unmarshal(data, m); err != nil {
			return err
		}
		n.step(m)
	}
}

// readEvents handles server-sent events until the sidecar closes the response.
func (n *node) readEvents() error {
	response, err := n.get("/v1/events")
	if err != nil {
		return err
	}
	defer response.Body.Close()
	name := ""
	lines := bufio.NewScanner(response.Body)
	for lines.Scan() {
		switch field, value, _ := strings.Cut(lines.Text(), ":"); field {
		case "event":
			name = strings.TrimSpace(value)
		case "data":
			var data map[string]any
			if err := json.Unmarshal([]byte(value), &data); err != nil {
				return err
			}
			n.handleEvent(name, data)
		}
	}
	return fmt.Errorf("event stream from the sidecar ended (read error: %v)", lines.Err())
}

func retryForever(name string, do func() error) {
	for {
		log.Printf("%s failed: %v; retrying", name, do())
		time.Sleep(time.Second)
	}
}

func responseError(response *http.Response) error {
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body) // A partial body is good enough for an error message.
	return fmt.Errorf("%s %s", response.Status, body)
}

func (n *node) get(path string) (*http.Response, error) {
	response, err := http.Get(n.sidecar + path)
	if err == nil && response.StatusCode != http.StatusOK {
		err = responseError(response)
	}
	return response, err
}

func (n *node) getJSON(path string, result any) error {
	response, err := n.get(path)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	return json.NewDecoder(response.Body).Decode(result)
}

func id(hex string) *uint64 {
	value, err := strconv.ParseUint(hex, 16, 64)
	if err != nil {
		log.Fatalf("invalid member ID %q from the sidecar: expected hexadecimal digits", hex)
	}
	return &value
}
