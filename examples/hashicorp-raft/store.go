package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"rafthttp-example/etcd-raft/server"
)

const timeout = 5 * time.Second

// A store serves the clients. hashicorp/raft does not forward proposals, so followers call the leader's client API.
type store struct {
	id      raft.ServerID
	url     string
	raft    *raft.Raft
	machine *machine

	handingOver sync.Mutex // SIGTERM and the sidecar's shutdown may arrive together.
}

// announceLeadership replicates this member's client URL whenever it becomes the leader.
func (s *store) announceLeadership() {
	for range s.raft.LeaderCh() {
		for s.raft.State() == raft.Leader {
			err := s.apply(command{LeaderURL: s.url})
			if err == nil {
				break
			}
			log.Print("cannot announce the leader's URL: ", err)
			time.Sleep(100 * time.Millisecond)
		}
	}
}

func (s *store) apply(c command) error { return s.raft.Apply(must(json.Marshal(c)), timeout).Error() }

// atLeader returns a handler that executes an operation on the leader.
func (s *store) atLeader(operation string) server.Handler {
	return func(ctx context.Context, name, body string) (string, error) {
		if s.raft.State() == raft.Leader {
			return s.execute(ctx, operation+":"+name, body)
		}
		leader := s.machine.leader()
		if _, id := s.raft.LeaderWithID(); id == "" || leader.Term != s.raft.CurrentTerm() {
			return "", errors.New("no known leader")
		}
		return post(ctx, leader.URL+"/forwarded/"+url.PathEscape(operation+":"+name), body)
	}
}

func post(ctx context.Context, url, body string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("forwarded request failed: %s", strings.TrimSpace(string(text)))
	}
	return string(text), err
}

// execute runs "OPERATION:NAME" if this member is the leader. It never forwards, because a request that has waited at a
// paused leader could overwrite newer writes.
func (s *store) execute(_ context.Context, request, body string) (string, error) {
	operation, name, _ := strings.Cut(request, ":")
	switch operation {
	case "write":
		return body, s.apply(command{Key: name, Value: body})
	case "read-index":
		return s.readIndex()
	}
	member, err := server.ParseID(name)
	if err != nil {
		return "", err
	}
	switch id := serverID(member); operation {
	case "add":
		return "", s.raft.AddVoter(id, address(body), 0, timeout).Error()
	case "remove":
		return "", s.raft.RemoveServer(id, 0, timeout).Error()
	case "transfer":
		return "", s.transfer(id)
	}
	return "", fmt.Errorf("unknown operation %q", operation)
}

// readIndex returns the index that a member must have applied to serve a linearizable read.
func (s *store) readIndex() (string, error) {
	announced, index := s.machine.leader(), s.raft.CommitIndex()
	// Confirm the leadership with an empty command. VerifyLeader also counts responses to heartbeats that preceded the
	// read, such as those that arrived while this process was paused.
	if err := s.apply(command{}); err != nil {
		return "", err
	}
	if announced.Term != s.raft.CurrentTerm() {
		return "", errors.New("the leader has not yet committed an entry in its term")
	}
	return strconv.FormatUint(index, 10), nil
}

func (s *store) read(ctx context.Context, key, _ string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	text, err := s.atLeader("read-index")(ctx, "", "")
	if err != nil {
		return "", err
	}
	index, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return "", err
	}
	return s.machine.read(ctx, index, key)
}

func (s *store) transfer(to raft.ServerID) error {
	if to == s.id {
		return nil
	}
	for _, member := range s.raft.GetConfiguration().Configuration().Servers {
		if member.ID == to {
			return s.raft.LeadershipTransferToServer(to, member.Address).Error()
		}
	}
	return fmt.Errorf("unknown member %s", to)
}

// handOver transfers leadership if this member is the leader.
func (s *store) handOver() {
	s.handingOver.Lock()
	defer s.handingOver.Unlock()
	if s.raft.State() == raft.Leader {
		if err := s.raft.LeadershipTransfer().Error(); err != nil {
			log.Print("leadership transfer failed: ", err)
		}
	}
}

func (s *store) status() string {
	_, leader := s.raft.LeaderWithID()
	applied, keys := s.machine.progress()
	return fmt.Sprintf("{\"id\": %q, \"leader\": %q, \"term\": %d, \"applied\": %d, \"keys\": %d, \"members\": %d}\n",
		s.id, cmp.Or(leader, "0"), s.raft.CurrentTerm(), applied, keys,
		len(s.raft.GetConfiguration().Configuration().Servers))
}
