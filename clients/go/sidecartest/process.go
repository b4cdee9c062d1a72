package sidecartest

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

var (
	// In a checkout, the executable may first have to build itself.
	startTimeout = 10 * time.Minute

	// A process that takes longer to respond to a trivial request is considered hung.
	responseTimeout = 20 * time.Second

	// The interval between such requests, and the time that the process gets to exit.
	pollInterval = 5 * time.Second

	// Unlike the default transport, this one has no proxy, and the test cannot have replaced it.
	transport = &http.Transport{DisableKeepAlives: true}
)

// A process is a running "rafthttp test-cluster". The exported fields are its announcement.
type process struct {
	Cluster, URL, Directory string
	Members                 []struct{ Name, ID, PeerURL, SessionURL string }

	command   *exec.Cmd
	terminate context.CancelFunc
	exited    chan struct{} // Closed when the process has exited, and its output has been copied.
	hasFailed atomic.Bool
}

// A response is a verdict, a command to kill or start nodes, or an error.
type response struct {
	Outcome, Report string
	Action          string
	Members         []string
	Error           string
}

func startProcess(names []string) (*process, error) {
	ctx, terminate := context.WithCancel(context.Background())
	options := []string{"test-cluster", fmt.Sprint("--parent=", os.Getpid()), "--log-level=error", "--"}
	command := exec.CommandContext(ctx, cmp.Or(os.Getenv("RAFTHTTP"), "rafthttp"), append(options, names...)...)
	command.Cancel = func() error { return command.Process.Signal(syscall.SIGTERM) }
	command.WaitDelay = pollInterval
	command.Env = slices.DeleteFunc(os.Environ(), isSidecarOption)
	output, outputWriter := io.Pipe()
	// Inherited rather than copied, because the process still reports after this one has crashed.
	command.Stdout, command.Stderr = outputWriter, os.Stderr
	if err := command.Start(); err != nil {
		terminate()
		return nil, fmt.Errorf("cannot run the rafthttp executable (%w); add it to the PATH, or set RAFTHTTP to its path. "+
			"In a checkout of rafthttp, that is bin/rafthttp, which needs JDK 17 and Maven", err)
	}
	p := &process{command: command, terminate: terminate, exited: make(chan struct{})}
	announcement := make(chan []byte, 1)
	go func() { outputWriter.CloseWithError(command.Wait()) }()
	go func() {
		defer close(p.exited)
		lines := bufio.NewReader(output)
		announcement <- findAnnouncement(lines, command.Stderr)
		io.Copy(command.Stderr, lines)
		// Without a standard error, the pipe must still be drained.
		io.Copy(io.Discard, lines)
	}()
	select {
	case line := <-announcement:
		if json.Unmarshal(line, p) != nil {
			return nil, p.fail("rafthttp test-cluster did not start")
		}
		return p, nil
	case <-time.After(startTimeout):
		return nil, p.fail(fmt.Sprint("rafthttp test-cluster did not start within ", startTimeout))
	}
}

// isSidecarOption reports whether a NAME=VALUE pair is meant for a real sidecar.
func isSidecarOption(variable string) bool {
	return strings.HasPrefix(variable, "RAFTHTTP_") && !strings.HasPrefix(variable, "RAFTHTTP_JAVA_OPTS=")
}

// findAnnouncement returns nil if there is none. It copies what precedes it, such as the JVM's warnings, to other.
func findAnnouncement(lines *bufio.Reader, other io.Writer) []byte {
	for {
		line, err := lines.ReadBytes('\n')
		before, _, found := bytes.Cut(line, []byte(`{"cluster":`))
		other.Write(before)
		if found {
			return line[len(before):]
		}
		if err != nil {
			return nil
		}
	}
}

// request waits for as long as the process responds to other requests, because a run has no fixed duration.
func (p *process) request(method, path string, body any) (result response, err error) {
	var content []byte
	if body != nil {
		if content, err = json.Marshal(body); err != nil {
			return result, err
		}
	}
	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	go p.cancelIfHung(ctx, cancel, pollInterval, responseTimeout)
	if result, err = p.exchange(ctx, method, path, content); err != nil {
		return result, p.fail(fmt.Sprint("the process did not respond: ", err))
	}
	if result.Error != "" {
		return result, errors.New(result.Error)
	}
	return result, nil
}

func (p *process) cancelIfHung(ctx context.Context, cancel context.CancelCauseFunc, interval, timeout time.Duration) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(interval):
		}
		probe, release := context.WithTimeout(ctx, timeout)
		if _, err := p.exchange(probe, "GET", "/v1/faults", nil); err != nil {
			cancel(err)
		}
		release()
	}
}

func (p *process) exchange(ctx context.Context, method, path string, content []byte) (result response, err error) {
	request, err := http.NewRequestWithContext(ctx, method, p.URL+path, bytes.NewReader(content))
	if err != nil {
		return result, err
	}
	request.Header.Set("Content-Type", "application/json")
	received, err := transport.RoundTrip(request)
	if err != nil {
		return result, err
	}
	defer received.Body.Close()
	err = json.NewDecoder(received.Body).Decode(&result)
	if received.StatusCode != http.StatusOK {
		result.Error = cmp.Or(result.Error, received.Status)
	}
	return result, err
}

// fail stops the process, and adds its exit status to the problem.
func (p *process) fail(problem string) error {
	p.hasFailed.Store(true)
	err := p.stop()
	return errors.Join(fmt.Errorf("%s (%v); its output is on standard error", problem, p.command.ProcessState), err)
}

// stop ends the process, by force if necessary, and deletes its files. It is idempotent.
func (p *process) stop() error {
	p.terminate()
	<-p.exited
	return os.RemoveAll(p.Directory)
}
