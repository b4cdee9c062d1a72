// Package sidecartest runs the sidecars of a test cluster, injects faults, and checks Raft's safety.
//
// It needs the rafthttp executable, on the PATH or named by the environment variable RAFTHTTP. That process prints
// to standard error, so that the seed, the steps and the path of the trace survive a panic in a node.
package sidecartest

import (
	"fmt"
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

	t       testing.TB
	process *process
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
	// Steps is the number of steps, which the seed chooses.
	Steps int

	// StepNames lists the steps to run instead, such as "isolated-leader".
	StepNames []string

	// Seed determines the steps, but not their timing.
	Seed int64

	// Timeout is the time within which the cluster must recover from each step. The default is one minute.
	Timeout time.Duration
}

// Start starts a sidecar for each name. A hexadecimal name is also the member's ID, and any other is a server ID as in
// hashicorpraft. When the test ends, the sidecars stop, and a safety violation fails it.
func Start(t testing.TB, names ...string) *Cluster {
	t.Helper()
	started, err := startProcess(names)
	if err != nil {
		t.Fatal(err)
	}
	c := &Cluster{URL: started.URL, t: t, process: started}
	t.Cleanup(func() {
		t.Helper()
		if started.hasFailed.Load() {
			return
		}
		defer func() { c.must(started.stop()) }()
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

// ExpectStop announces that the test will stop the member's node once. Any other stop fails [Cluster.RunNemesis]. It
// fails the test as t.Error does, so another goroutine may call it during a run.
func (c *Cluster) ExpectStop(name string) {
	c.t.Helper()
	if _, err := c.process.request("POST", "/v1/nemesis/expected-stops", map[string]any{"member": name}); err != nil {
		c.t.Errorf("rafthttp test-cluster: %v", err)
	}
}

// IgnoreProperty turns off a safety property, such as "single-vote", so that a known bug does not hide others.
func (c *Cluster) IgnoreProperty(name string) {
	c.t.Helper()
	c.request("POST", "/v1/nemesis/ignored-properties", map[string]any{"property": name})
}

// RunNemesis aims faults at the leader and its followers, and logs a report. Write to every member meanwhile. It fails
// the test on a safety violation, an unexpected stop, if the cluster does not recover from a step, or if the run is
// inconclusive.
func (c *Cluster) RunNemesis(n Nemesis) {
	c.t.Helper()
	options := map[string]any{}
	switch {
	case n.Steps != 0 && n.StepNames != nil:
		c.t.Fatal("cannot run the nemesis with both Steps and StepNames")
	case n.StepNames != nil:
		options["steps"] = n.StepNames
	case n.Steps != 0:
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

func (c *Cluster) check(verdict response) {
	c.t.Helper()
	if verdict.Outcome != "passed" {
		c.t.Fatal(verdict.Report)
	}
}

func (c *Cluster) request(method, path string, body any) response {
	c.t.Helper()
	result, err := c.process.request(method, path, body)
	c.must(err)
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
