//go:build sidecars

package sidecartest

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"rafthttp.dev/sidecar"
)

// A recorder is a test whose failures are expected.
type recorder struct {
	testing.TB
	cleanups []func()
	failures []string
}

func (r *recorder) Cleanup(f func())               { r.cleanups = append(r.cleanups, f) }
func (r *recorder) Fatalf(format string, a ...any) { r.Fatal(fmt.Sprintf(format, a...)) }
func (r *recorder) Errorf(format string, a ...any) {
	r.failures = append(r.failures, fmt.Sprintf(format, a...))
}
func (r *recorder) Fatal(a ...any) {
	r.failures = append(r.failures, fmt.Sprint(a...))
	runtime.Goexit()
}

func expectFailure(t *testing.T, text string, test func(testing.TB)) {
	t.Helper()
	r, done := &recorder{TB: t}, make(chan struct{})
	go func() {
		defer close(done)
		defer func() {
			for _, cleanup := range r.cleanups {
				defer cleanup()
			}
		}()
		test(r)
	}()
	<-done
	if len(r.failures) != 1 || !strings.Contains(r.failures[0], text) {
		t.Fatalf("got failures %q, want one with %q", r.failures, text)
	}
}

// An inbox receives the terms of the votes.
type inbox chan byte

func (i inbox) Receive(_ context.Context, m sidecar.Message) error {
	i <- m.Raftpb[len(m.Raftpb)-1]
	return nil
}

func (inbox) ReceiveSnapshot(context.Context, sidecar.Snapshot) error { return nil }

func connect(t testing.TB, m Member) (*sidecar.Client, inbox) {
	received := make(inbox, 10000)
	client, err := sidecar.Start(m.Config, received)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	return client, received
}

// vote returns a MsgVoteResp from member a.
func vote(to, term byte) sidecar.Message {
	return sidecar.Message{Member: uint64(to), Raftpb: []byte{0x08, 6, 0x10, to, 0x18, 0xa, 0x20, term}}
}

// deliver repeats a vote until it arrives, and returns the terms of all that have.
func deliver(from *sidecar.Client, to inbox, member, term byte) (terms []byte) {
	for !slices.Contains(terms, term) {
		from.Send(vote(member, term))
		select {
		case received := <-to:
			terms = append(terms, received)
		case <-time.After(100 * time.Millisecond):
		}
	}
	return terms
}

func TestIsolatesAndHeals(t *testing.T) {
	cluster := Start(t, "a", "b", "c")
	a, _ := connect(t, cluster.Members[0])
	_, b := connect(t, cluster.Members[1])
	_, c := connect(t, cluster.Members[2])
	deliver(a, b, 0xb, 1)

	cluster.Isolate("b")
	a.Send(vote(0xb, 2))
	deliver(a, c, 0xc, 3)
	cluster.Heal()

	if terms := deliver(a, b, 0xb, 4); slices.Contains(terms, 2) {
		t.Fatalf("the isolated member received terms %v", terms)
	}
}

func TestViolationFailsTestAtItsEnd(t *testing.T) {
	t.Setenv("JAVA_OPTS", "-Djava.io.tmpdir="+t.TempDir())
	expectFailure(t, "member a voted twice in term 1", func(t testing.TB) {
		cluster := Start(t, "a", "b", "c")
		a, _ := connect(t, cluster.Members[0])
		for _, m := range cluster.Members[1:] {
			_, received := connect(t, m)
			deliver(a, received, byte(m.ID), 1)
		}
	})
}

func TestDifferentDigestsFailTestAtItsEnd(t *testing.T) {
	t.Setenv("JAVA_OPTS", "-Djava.io.tmpdir="+t.TempDir())
	expectFailure(t, "state-machine-safety", func(t testing.TB) {
		cluster := Start(t, "a", "b")
		for index := range uint64(200) {
			cluster.ReportApplied("a", index+1, strings.Repeat("<", 128))
		}
		cluster.ReportApplied("b", 200, "other")
	})
}

func TestRejectedReportFails(t *testing.T) {
	expectFailure(t, "db0", func(t testing.TB) { Start(t, "a").ReportApplied("db0", 1, "digest") })
}

func TestRunWithoutNodesFails(t *testing.T) {
	t.Setenv("JAVA_OPTS", "-Djava.io.tmpdir="+t.TempDir())
	expectFailure(t, "inconclusive", func(t testing.TB) {
		Start(t, "a", "b").RunNemesis(Nemesis{Timeout: time.Millisecond})
	})
}

func TestInvalidRuleFails(t *testing.T) {
	expectFailure(t, "db0", func(t testing.TB) { Start(t, "a").Isolate("db0") })
}

func TestMissingExecutableFails(t *testing.T) {
	t.Setenv("RAFTHTTP", "missing")
	expectFailure(t, "set RAFTHTTP to its path", func(t testing.TB) { Start(t, "a") })
}

func TestPassesExpectationsToNemesis(t *testing.T) {
	t.Setenv("JAVA_OPTS", "-Djava.io.tmpdir="+t.TempDir())
	expectFailure(t, "ignored: single-vote", func(t testing.TB) {
		cluster := Start(t, "a", "b")
		cluster.ExpectStop("a")
		cluster.IgnoreProperty("single-vote")
		cluster.RunNemesis(Nemesis{StepNames: []string{"split-vote"}, Timeout: time.Millisecond})
	})
}

func TestUnknownStepFails(t *testing.T) {
	expectFailure(t, "no-step", func(t testing.TB) { Start(t, "a").RunNemesis(Nemesis{StepNames: []string{"no-step"}}) })
}

// wrap runs shell commands before the executable.
func wrap(t *testing.T, commands string) {
	path := filepath.Join(t.TempDir(), "rafthttp")
	script := fmt.Sprintf("#!/bin/sh\n%s\nexec '%s' \"$@\"\n", commands, os.Getenv("RAFTHTTP"))
	if err := os.WriteFile(path, []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("RAFTHTTP", path)
}

func shorten(t *testing.T, timeout *time.Duration) {
	original := *timeout
	*timeout = 100 * time.Millisecond
	t.Cleanup(func() { *timeout = original })
}

func TestStartsDespiteJVMOutputAndVariables(t *testing.T) {
	wrap(t, `printf '{warning}\nno newline'`)
	t.Setenv("RAFTHTTP_CONFIG_FILE", "missing")
	Start(t, "a").Heal()
}

func TestExitDuringStartFails(t *testing.T) {
	wrap(t, "exit 7")
	expectFailure(t, "exit status 7", func(t testing.TB) { Start(t, "a") })
}

func TestHungStartFails(t *testing.T) {
	wrap(t, "exec sleep 600")
	shorten(t, &startTimeout)
	expectFailure(t, "did not start within", func(t testing.TB) { Start(t, "a") })
}

func TestHungProcessLeavesNothing(t *testing.T) {
	shorten(t, &pollInterval)
	shorten(t, &responseTimeout)
	var cluster *Cluster
	expectFailure(t, "did not respond", func(t testing.TB) {
		cluster = Start(t, "a")
		cluster.must(cluster.process.command.Process.Signal(syscall.SIGSTOP))
		cluster.RunNemesis(Nemesis{})
	})
	if _, err := os.Stat(cluster.process.Directory); cluster.process.Directory == "" || err == nil {
		t.Fatalf("directory %q was not deleted", cluster.process.Directory)
	}
}

// The test runs itself as a child, which panics during a run when its standard input is closed.
func TestEvidenceSurvivesPanic(t *testing.T) {
	if os.Getenv("SIDECARTEST_CHILD") != "" {
		cluster := Start(t, "a", "b")
		a, _ := connect(t, cluster.Members[0])
		_, b := connect(t, cluster.Members[1])
		deliver(a, b, 0xb, 1)
		go func() {
			io.Copy(io.Discard, os.Stdin)
			panic("bug in a node")
		}()
		cluster.RunNemesis(Nemesis{Seed: 42})
		return
	}
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), "SIDECARTEST_CHILD=1", "JAVA_OPTS=-Djava.io.tmpdir="+t.TempDir())
	input, inputErr := child.StdinPipe()
	output, outputErr := child.StderrPipe()
	if err := errors.Join(inputErr, outputErr, child.Start()); err != nil {
		t.Fatal(err)
	}
	defer child.Wait()

	// The output ends when the cluster's process has exited too.
	var printed, trace string
	for lines := bufio.NewScanner(output); lines.Scan(); {
		printed += lines.Text() + "\n"
		if _, path, found := strings.Cut(lines.Text(), "its trace will be "); found {
			trace = path
			input.Close()
		}
	}

	for _, text := range []string{"nemesis: seed 42", "bug in a node", "steps with seed 42"} {
		if !strings.Contains(printed, text) {
			t.Errorf("the output lacks %q:\n%s", text, printed)
		}
	}
	if content, err := os.ReadFile(trace); !strings.Contains(string(content), "MsgVoteResp") {
		t.Errorf("the trace lacks the vote: %q, %v", content, err)
	}
}
