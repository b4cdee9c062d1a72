// Package sidecartest runs the sidecars of a test cluster, injects faults, and checks Raft's safety.
//
// It needs the rafthttp executable, on the PATH or named by the environment variable RAFTHTTP. That process prints
// to standard error, so that the seed, the steps and the path of the trace survive a panic in a node.
package sidecartest

import (
	"fmt"
	"os"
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

	t        testing.TB
	process  *process
	reporter *reporter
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

// Nemesis configures [Cluster.RunNemesis]. The zero value runs three rounds of the steps that need no restart, with a
// random seed. Set at most one of Rounds, Steps and StepNames.
type Nemesis struct {
	// Rounds is how often every available step is applied. The default is 3.
	Rounds int

	// Steps is a number of steps to run instead, which the seed chooses.
	Steps int

	// StepNames lists the steps to run instead, such as "isolated-leader".
	StepNames []string

	// Seed determines the steps, but not their timing.
	Seed int64

	// Timeout is the time within which the cluster must recover from each step. The default is one minute.
	Timeout time.Duration

	// Kill and Start enable the steps that restart nodes. RunNemesis calls them on the test's goroutine, and an error
	// fails the run.
	//
	// Kill must stop the named member's node abruptly, without a flush or a leadership transfer, and close its client.
	// Start must start it from its stored data, and must not wait for a leader.
	Kill, Start func(name string) error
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
	c.reporter = startReporter(func(batch []report, hasLost bool) error {
		_, err := started.request("POST", "/v1/nemesis/applied", map[string]any{"applied": batch, "lost": hasLost})
		return err
	})
	t.Cleanup(c.close)
	for _, m := range started.Members {
		peer := sidecar.Peer{ID: c.parseID(m.ID), Name: m.Name, URLs: []string{m.PeerURL}}
		config := sidecar.Config{URL: m.SessionURL, Member: peer.ID, Cluster: c.parseID(started.Cluster)}
		c.Members = append(c.Members, Member{peer, config})
	}
	return c
}

func (c *Cluster) close() {
	c.t.Helper()
	if err := c.reporter.close(); err != nil {
		c.t.Errorf("rafthttp test-cluster: failed to report applied entries: %v", err)
	}
	if dropped := c.reporter.dropped.Load(); dropped > 0 {
		// The test's log is hidden when it passes.
		fmt.Fprintf(os.Stderr, "warning: dropped %d reports of applied entries because the queue was full\n", dropped)
	}
	if c.process.hasFailed.Load() {
		return
	}
	defer func() { c.must(c.process.stop()) }()
	c.check(c.request("DELETE", "/v1/cluster", nil))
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

// ReportApplied reports that the member's node has applied the entry at index. The digest, of 1 to 128 characters,
// identifies the resulting state. Two different digests for one index are a safety violation. Once any member reports,
// every voter must.
//
// Any goroutine may call it, even after the test has ended. It never blocks: while 65,536 reports are queued, it drops
// further ones, and a warning counts them. An invalid report fails the test at its end.
func (c *Cluster) ReportApplied(name string, index uint64, digest string) {
	c.reporter.add(report{name, index, digest})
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
	if n.Rounds != 0 {
		options["rounds"] = n.Rounds
	}
	if n.Seed != 0 {
		options["seed"] = n.Seed
	}
	if n.Timeout != 0 {
		options["timeout"] = fmt.Sprint(n.Timeout.Milliseconds(), "ms")
	}
	if (n.Kill == nil) != (n.Start == nil) {
		c.t.Fatal("cannot run the nemesis with only one of Kill and Start")
	}
	if n.Kill != nil {
		options["restarts"] = true
	}
	actions := map[string]func(string) error{"kill": n.Kill, "start": n.Start}
	result := c.request("POST", "/v1/nemesis", options)
	for result.Action != "" {
		result = c.request("POST", resumePath, c.execute(actions[result.Action], result.Members))
	}
	c.check(result)
	c.t.Log(result.Report)
}

const resumePath = "/v1/nemesis/resume"

// execute calls action for each name until one fails, and returns the body of the request that resumes the run.
func (c *Cluster) execute(action func(string) error, names []string) (body map[string]string) {
	var name string
	failure := func(cause any) map[string]string {
		return map[string]string{"error": fmt.Sprintf("member %s: %v", name, cause)}
	}
	defer func() {
		if body != nil {
			return
		}
		// End the run, but do not call t.Fatal, which would hide a panic.
		verdict, err := c.process.request("POST", resumePath, failure("the function panicked or ended the test"))
		if err != nil {
			c.t.Logf("rafthttp test-cluster: %v", err)
		} else {
			c.t.Log(verdict.Report)
		}
	}()
	for _, name = range names {
		if err := action(name); err != nil {
			return failure(err)
		}
	}
	return map[string]string{}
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
