package sidecar

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
)

// hexID is a member or cluster ID, encoded as a hexadecimal string.
type hexID uint64

func (id *hexID) UnmarshalText(text []byte) error {
	value, err := strconv.ParseUint(string(text), 16, 64)
	*id = hexID(value)
	return err
}

func (id hexID) MarshalText() ([]byte, error) {
	return strconv.AppendUint(nil, uint64(id), 16), nil
}

// decimalID is a group or replica ID, encoded as a decimal string.
type decimalID uint64

func (id *decimalID) UnmarshalText(text []byte) error {
	value, err := strconv.ParseUint(string(text), 10, 64)
	*id = decimalID(value)
	return err
}

// An event is the decoded payload of a sidecar event. Its fields are the union of the fields of all event types that
// the client handles.
type event struct {
	Status, Reason, Error string
	Peer, ReportedBy      hexID
	Group, Replica        decimalID
	Groups                []decimalID
}

// readEvents reads the session's event stream. It invokes the subscribed callback when the "run" event arrives.
func (s *session[M]) readEvents(subscribed func()) error {
	response, err := s.api.do(s.ctx, http.MethodGet, "/v1/events", nil)
	if err != nil {
		return fmt.Errorf("GET /v1/events failed: %w", err)
	}
	defer response.Body.Close()
	name := ""
	lines := bufio.NewReader(response.Body)
	for {
		line, err := lines.ReadString('\n')
		if err != nil {
			return fmt.Errorf("failed to read the response to GET /v1/events: %w", err)
		}
		field, value, _ := strings.Cut(line, ":")
		value = strings.TrimSpace(value)
		switch {
		case field == "event":
			name = value
		case field != "data":
		case name == "run":
			subscribed()
		case name == "missed":
			return errors.New("missed sidecar events; Raft reports may have been lost")
		default:
			if err := s.handleEvent(name, []byte(value)); err != nil {
				return fmt.Errorf("invalid %s event %q: %w", name, value, err)
			}
		}
	}
}

func (s *session[M]) handleEvent(name string, text []byte) error {
	switch name {
	case "draining":
		if s.config.Draining != nil {
			s.config.Draining()
		}
	case "snapshot-progress", "snapshot-receiving":
		if s.config.SnapshotProgress != nil {
			return s.reportProgress(name == "snapshot-progress", text)
		}
	case "unreachable", "groups-dropped", "message-dropped", "snapshot-status", "member-removed":
		var data event
		if err := json.Unmarshal(text, &data); err != nil {
			return err
		}
		s.handleReport(name, data)
	}
	return nil
}

func (s *session[M]) handleReport(name string, data event) {
	peer := uint64(data.Peer)
	switch name {
	case "unreachable":
		s.reports.unreachable(peer)
	case "groups-dropped":
		for _, group := range data.Groups {
			s.reports.dropped(route{peer, uint64(group)})
		}
	case "message-dropped":
		s.log.warn("the sidecar dropped a message ("+data.Reason+")", "group", data.Group, "error", data.Error)
	case "snapshot-status":
		to := address{route{peer, uint64(data.Group)}, uint64(data.Replica)}
		if to.group == 0 {
			to.replica = peer
		}
		if data.Status != "finish" {
			s.log.warn("failed to send a snapshot", "peer", data.Peer, "group", data.Group, "error", data.Error)
		}
		s.reports.completeSnapshot(to, data.Status == "finish")
	case "member-removed":
		s.stop(&RemovedError{ReportedBy: uint64(data.ReportedBy), Reason: data.Reason})
	}
}
