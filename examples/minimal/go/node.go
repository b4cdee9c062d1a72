// A minimal node that exchanges heartbeats through a rafthttp sidecar. For a node that runs Raft, see
// examples/etcd-raft.
//
//	go run . [-node http://127.0.0.1:2381] [-beats N]
//
// The node sends a heartbeat to every peer twice per second, responds to heartbeats, and prints each message. With
// -beats, it exits after N responses. It exits with status 3 if its member is removed from the cluster.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"net/http"
	"os"
	"strconv"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"rafthttp.dev/sidecar"
	"rafthttp.dev/sidecar/etcdraft"
)

// An inbox stands in for a raft.Node.
type inbox chan *raftpb.Message

func (in inbox) Step(ctx context.Context, m *raftpb.Message) error {
	select {
	case in <- m:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (inbox) ReportUnreachable(id uint64)                { fmt.Printf("%x is unreachable\n", id) }
func (inbox) ReportSnapshot(uint64, raft.SnapshotStatus) {}

func main() {
	url := flag.String("node", "http://127.0.0.1:2381", "the sidecar's --listen-node address")
	beats := flag.Int("beats", 0, "exit after this many heartbeat responses (0 for no limit)")
	flag.Parse()

	status, err := getStatus(*url)
	for ; err != nil; status, err = getStatus(*url) {
		log.Printf("cannot get the sidecar's status: %v; retrying", err)
		time.Sleep(time.Second)
	}
	in := make(inbox)
	config := sidecar.Config{URL: *url, Member: uint64(status.Member), Cluster: uint64(status.Cluster)}
	client, err := etcdraft.Start(config, in)
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	send := func(kind raftpb.MessageType, to uint64) {
		client.Send([]*raftpb.Message{{Type: &kind, From: new(uint64(status.Member)), To: &to, Term: new(uint64(1))}})
	}

	responses := 0
	for ticks := time.Tick(500 * time.Millisecond); *beats == 0 || responses < *beats; {
		select {
		case <-ticks:
			for _, peer := range status.Peers {
				send(raftpb.MsgHeartbeat, uint64(peer.ID))
			}
		case m := <-in:
			fmt.Printf("got %s from %x\n", m.GetType(), m.GetFrom())
			switch m.GetType() {
			case raftpb.MsgHeartbeat:
				send(raftpb.MsgHeartbeatResp, m.GetFrom())
			case raftpb.MsgHeartbeatResp:
				responses++
			}
		case <-client.Done():
			if !errors.Is(client.Err(), sidecar.ErrRemoved) {
				log.Fatal(client.Err())
			}
			fmt.Println("removed:", client.Err())
			os.Exit(3)
		}
	}
	fmt.Println(responses, "heartbeat responses")
}

// A real node knows its IDs and peers. This one has no configuration, so it asks the sidecar.
type status struct {
	Member, Cluster id
	Peers           []struct{ ID id }
}

func getStatus(url string) (s status, err error) {
	response, err := http.Get(url + "/v1/status")
	if err != nil {
		return s, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return s, errors.New(response.Status)
	}
	err = json.NewDecoder(response.Body).Decode(&s)
	return s, err
}

// An id is hexadecimal in JSON.
type id uint64

func (i *id) UnmarshalText(text []byte) error {
	value, err := strconv.ParseUint(string(text), 16, 64)
	*i = id(value)
	return err
}
