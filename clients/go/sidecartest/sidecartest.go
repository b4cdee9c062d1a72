// Package sidecartest runs the sidecars of a test cluster, injects faults, and checks Raft's safety.
//
// It needs the rafthttp executable, on the PATH or named by the environment variable RAFTHTTP.
package sidecartest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"testing"
	"time"

	"rafthttp.dev/sidecar"
)

// A Cluster is the sidecars of all members, in one process. Its methods fail the test as t.Fatal does, so call them
// from the test's goroutine.
type Cluster struct {
	// URL is the dashboard and HTTP API of the whole cluster.
	URL string

	// Members are in the order of the names.
	Members []Member

	t testing.TB
}

// A Member is what a node needs to join the cluster.
type Member struct {
	// Peer has the member's ID, name and peer URL.
	sidecar.Peer

	// Config connects the member's node to its sidecar, which already has the other members as its peers.
	Config sidecar.Config
}

// A Rule is a fault rule, such as Rule{"action": "drop", "from": "a", "types": []string{"MsgApp"}}.
type Rule map[string]any

// Nemesis configures [Cluster.RunNemesis]. The zero value runs ten steps from a random seed.
type Nemesis struct {
	Steps int

	// Seed determines the steps, but not their timing.
	Seed int64

	// Timeout is the time within which the cluster must recover from each step. The default is one minute.
	Timeout time.Duration
}

// Start starts a sidecar for each name. A hexadecimal name is also the member's ID, and any other is a server ID as in
// hashicorpraft. When the test ends, the sidecars stop, and a safety violation fails it.
func Start(t testing.TB, names ...string) *Cluster {
	t.Helper()
	executable, err := exec.LookPath(cmp.Or(os.Getenv("RAFTHTTP"), "rafthttp"))
	if err != nil {
		t.Fatalf("cannot find the rafthttp executable (%v); add it to the PATH, or set RAFTHTTP to its path. "+
			"In a checkout of rafthttp, that is bin/rafthttp, which needs JDK 17 and Maven", err)
	}
	options := []string{"test-cluster", fmt.Sprint("--parent=", os.Getpid()), "--log-level=error", "--"}
	process := exec.Command(executable, append(options, names...)...)
	process.Stderr = os.Stderr
	output, err := process.StdoutPipe()
	if err = cmp.Or(err, process.Start()); err != nil {
		t.Fatalf("cannot run %s: %v", executable, err)
	}
	var started struct {
		Cluster, URL string
		Members      []struct{ Name, ID, PeerURL, SessionURL string }
	}
	if err := json.NewDecoder(output).Decode(&started); err != nil {
		process.Process.Kill()
		t.Fatalf("rafthttp test-cluster did not start (%v); see its error output", cmp.Or(process.Wait(), err))
	}
	c := &Cluster{URL: started.URL, t: t}
	t.Cleanup(func() {
		t.Helper()
		defer process.Wait()
		defer process.Process.Signal(os.Interrupt)
		c.check(c.request("DELETE", "/v1/cluster", nil))
	})
	for _, m := range started.Members {
		peer := sidecar.Peer{ID: c.parseID(m.ID), Name: m.Name, URLs: []string{m.PeerURL}}
		c.Members = append(c.Members, Member{peer, sidecar.Config{URL: m.SessionURL, Member: peer.ID, Cluster: c.parseID(started.Cluster)}})
	}
	return c
}

// SetRules replaces the fault rules.
func (c *Cluster) SetRules(rules ...Rule) {
	c.t.Helper()
	c.request("PUT", "/v1/faults", map[string]any{"rules": append([]Rule{}, rules...)})
}

// Isolate replaces the fault rules with ones that drop all messages from and to the named members.
func (c *Cluster) Isolate(names ...string) {
	c.t.Helper()
	var rules []Rule
	for _, name := range names {
		rules = append(rules, Rule{"action": "drop", "from": name}, Rule{"action": "drop", "to": name})
	}
	c.SetRules(rules...)
}

// Heal removes all fault rules.
func (c *Cluster) Heal() {
	c.t.Helper()
	c.SetRules()
}

// RunNemesis aims faults at the leader and its followers, and logs a report. Write to every member meanwhile. It fails
// the test on a safety violation, if the cluster does not recover from a step, or if the run is inconclusive.
func (c *Cluster) RunNemesis(n Nemesis) {
	c.t.Helper()
	options := map[string]any{}
	if n.Steps != 0 {
		options["steps"] = n.Steps
	}
	if n.Seed != 0 {
		options["seed"] = n.Seed
	}
	if n.Timeout != 0 {
		options["timeout"] = fmt.Sprint(n.Timeout.Milliseconds(), "ms")
	}
	result := c.request("POST", "/v1/nemesis", options)
	c.check(result)
	c.t.Log(result.Report)
}

type response struct{ Outcome, Report, Error string }

func (c *Cluster) check(verdict response) {
	c.t.Helper()
	if verdict.Outcome != "passed" {
		c.t.Fatal(verdict.Report)
	}
}

func (c *Cluster) request(method, path string, body any) (result response) {
	c.t.Helper()
	var content io.Reader
	if body != nil {
		encoded, err := json.Marshal(body)
		c.must(err)
		content = bytes.NewReader(encoded)
	}
	request, err := http.NewRequest(method, c.URL+path, content)
	c.must(err)
	request.Header.Set("Content-Type", "application/json")
	request.Close = true
	received, err := http.DefaultClient.Do(request)
	c.must(err)
	defer received.Body.Close()
	c.must(json.NewDecoder(received.Body).Decode(&result))
	if received.StatusCode != http.StatusOK {
		c.t.Fatal(result.Error)
	}
	return result
}

func (c *Cluster) parseID(hex string) uint64 {
	c.t.Helper()
	id, err := strconv.ParseUint(hex, 16, 64)
	c.must(err)
	return id
}

func (c *Cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatalf("rafthttp test-cluster: %v", err)
	}
}
