//go:build sidecars

// These tests kill single sidecars and read their status, so they start a process for each. GoClientIT runs them.

package hashicorpraft

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"rafthttp.dev/sidecar"
	"rafthttp.dev/sidecar/internal/freeport"
)

const timeout = time.Minute

// The tests of a suite share their sidecars, because starting them dominates the time. The suites do not: a sidecar may
// still deliver a stopped leader's last message, and its term would depose the scripted leader of term 1.
func TestWithSidecars(t *testing.T) {
	run := func(name string, suite func(t *testing.T, a, b, c *server)) {
		t.Run(name, func(t *testing.T) {
			suite(t, newServer(t, "node-a"), newServer(t, "node-b"), newServer(t, "c", "--max-message-bytes=1MiB"))
		})
	}
	run("Cluster", testCluster)
	run("Calls", testCalls)
}

// A server is a sidecar with the transport that is currently attached to it.
type server struct {
	*Transport
	id      raft.ServerID
	address raft.ServerAddress
	api     string
	command []string
	process *exec.Cmd
}

func newServer(t *testing.T, id raft.ServerID, options ...string) *server {
	s := &server{id: id, address: raft.ServerAddress(freeport.Address(t)), api: "http://" + freeport.Address(t)}
	s.command = []string{os.Getenv("RAFTHTTP"), "sidecar", "--cluster-id=1", "--member-id=" + s.hex(),
		fmt.Sprintf("--peer=%s=http://%s", s.hex(), s.address), "--listen-node=" + s.api, "--snapshot-dir=" + t.TempDir(),
		"--check-safety", "--enable-faults", "--peer-unreachable-timeout=5s"}
	s.command = append(s.command, options...)
	s.startSidecar(t)
	t.Cleanup(s.killSidecar)
	return s
}

func (s *server) hex() string { return fmt.Sprintf("%x", MemberID(s.id)) }

func (s *server) startSidecar(t *testing.T) {
	s.process = exec.Command(s.command[0], s.command[1:]...)
	s.process.Stderr = os.Stderr
	is(t, s.process.Start(), nil)
}

func (s *server) killSidecar() { s.process.Process.Kill(); s.process.Wait() }

// attach replaces the transport, like a restart of the node.
func (s *server) attach(t *testing.T, config Config) {
	if s.Transport != nil {
		s.Close()
	}
	config.Sidecar, config.ID, config.Address = sidecar.Config{URL: s.api, Cluster: 1}, s.id, s.address
	var err error
	s.Transport, err = New(config)
	is(t, err, nil)
	s.awaitSession(t)
}

func (s *server) awaitSession(t *testing.T) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	is(t, s.WaitConnected(ctx), nil)
}

func (s *server) open(t *testing.T, method, path, accept, body string) io.ReadCloser {
	request, err := http.NewRequest(method, s.api+path, strings.NewReader(body))
	is(t, err, nil)
	request.Header, request.Close = http.Header{"Content-Type": {"application/json"}, "Accept": {accept}}, true
	response, err := (&http.Client{Timeout: 2 * timeout}).Do(request)
	is(t, err, nil)
	equal(t, response.StatusCode/100, 2)
	return response.Body
}

func (s *server) request(t *testing.T, method, path, body string) []byte {
	response := s.open(t, method, path, "application/json", body)
	defer response.Close()
	text, err := io.ReadAll(response)
	is(t, err, nil)
	return text
}

// fault sets fault rules until the test ends.
func (s *server) fault(t *testing.T, rules string, args ...any) {
	s.request(t, "PUT", "/v1/faults", `{"rules": [`+fmt.Sprintf(rules, args...)+`]}`)
	t.Cleanup(func() { s.request(t, "DELETE", "/v1/faults", "") })
}

// tap returns a function that waits for a matching line.
func (s *server) tap(t *testing.T, kind string) func(pattern string) {
	body := s.open(t, "GET", "/v1/tap?type="+kind, "text/plain", "")
	t.Cleanup(func() { body.Close() })
	return func(pattern string) {
		for lines := bufio.NewScanner(body); !regexp.MustCompile(pattern).Match(lines.Bytes()); {
			equal(t, lines.Scan(), true)
		}
	}
}

type safetyReport struct {
	Checked, Skipped int
	Violations       []struct{ Property string }
}

func (s *server) safety(t *testing.T) (report safetyReport) {
	is(t, json.Unmarshal(s.request(t, "GET", "/v1/safety", ""), &report), nil)
	return report
}

// violations returns the violated safety properties.
func (s *server) violations(t *testing.T) (properties []string) {
	report := s.safety(t)
	equal(t, report.Checked > 0, true)
	for _, violation := range report.Violations {
		properties = append(properties, violation.Property)
	}
	return properties
}

type raftStatus struct {
	Leader    string
	Term      json.Number
	Quorum    struct{ Voters, Connected int }
	Elections []struct{ Transfer bool }
	Followers []struct {
		Member     string
		LagEntries json.Number
	}
}

func (s *server) status(t *testing.T) raftStatus {
	var status struct{ Raft raftStatus }
	is(t, json.Unmarshal(s.request(t, "GET", "/v1/status", ""), &status), nil)
	return status.Raft
}

// awaitPeers waits until the status names exactly the given peers.
func (s *server) awaitPeers(t *testing.T, names ...string) {
	t.Helper()
	await(t, func() bool {
		var status struct {
			Peers []struct {
				ID, Name string
				Remote   bool
			}
		}
		is(t, json.Unmarshal(s.request(t, "GET", "/v1/status", ""), &status), nil)
		var found []string
		for _, peer := range status.Peers {
			if !peer.Remote {
				found = append(found, cmp.Or(peer.Name, peer.ID))
			}
		}
		return slices.Equal(found, names)
	})
}

func awaitVoters(t *testing.T, voters int, servers ...*server) {
	t.Helper()
	for _, s := range servers {
		await(t, func() bool { return s.status(t).Quorum.Voters == voters })
	}
}

func await(t *testing.T, condition func() bool) {
	t.Helper()
	for deadline := time.Now().Add(timeout); !condition(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("timed out")
		}
	}
}

func next[T any](t *testing.T, c <-chan T) (v T) {
	t.Helper()
	select {
	case v = <-c:
	case <-time.After(timeout):
		t.Fatal("timed out")
	}
	return v
}

func async(f func() error) <-chan error {
	result := make(chan error, 1)
	go func() { result <- f() }()
	return result
}
