package sidecartest

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"slices"
	"testing"
)

const (
	firstRequest = `/v1/nemesis {"restarts":true}`
	killCommand  = `{"action": "kill", "members": ["a", "b"]}`
	passed       = `{"outcome": "passed"}`
)

// runScripted runs the nemesis against a server with these responses. It returns the requests and the calls of Kill and
// Start, in order.
func runScripted(t testing.TB, result func() error, responses ...string) (events []string) {
	recorded := make(chan string)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		response := "{}"
		if body, err := io.ReadAll(r.Body); err == nil && r.Method == "POST" {
			response, responses = responses[0], responses[1:]
			recorded <- r.URL.Path + " " + string(body)
		}
		io.WriteString(w, response)
	}))
	defer server.Close()
	go func() {
		defer close(recorded)
		defer func() {
			if recover() != nil {
				recorded <- "panic"
			}
		}()
		(&Cluster{t: t, process: &process{URL: server.URL}}).RunNemesis(Nemesis{
			Kill:  func(name string) error { recorded <- "kill " + name; return result() },
			Start: func(name string) error { recorded <- "start " + name; return result() },
		})
	}()
	for event := range recorded {
		events = append(events, event)
	}
	return events
}

func expectEvents(t *testing.T, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestKillsAndStartsOnCommand(t *testing.T) {
	events := runScripted(t, func() error { return nil }, killCommand, `{"action": "start", "members": ["b"]}`, passed)
	expectEvents(t, events, firstRequest,
		"kill a", "kill b", "/v1/nemesis/resume {}", "start b", "/v1/nemesis/resume {}")
}

func TestReportsErrorOfKill(t *testing.T) {
	events := runScripted(t, func() error { return errors.New("no process") }, killCommand, passed)
	expectEvents(t, events, firstRequest, "kill a", `/v1/nemesis/resume {"error":"member a: no process"}`)
}

func TestReportsKillThatDoesNotReturn(t *testing.T) {
	const resume = `/v1/nemesis/resume {"error":"member a: the function panicked or ended the test"}`
	events := runScripted(t, func() error { panic("bug") }, killCommand, passed)
	expectEvents(t, events, firstRequest, "kill a", resume, "panic")
	events = runScripted(t, func() error { runtime.Goexit(); return nil }, killCommand, passed)
	expectEvents(t, events, firstRequest, "kill a", resume)
}
