package sidecar

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
)

// events is what is remembered from one request of events to the next. Only began is for other goroutines.
type events struct {
	lastID string
	run    string
	began  chan struct{}
}

// hexID is a member's or cluster's ID as the sidecar writes it.
type hexID uint64

func (id *hexID) UnmarshalText(text []byte) error {
	value, err := strconv.ParseUint(string(text), 16, 64)
	*id = hexID(value)
	return err
}

func (id hexID) MarshalText() ([]byte, error) {
	return strconv.AppendUint(nil, uint64(id), 16), nil
}

// decimalID is a group's or replica's ID as the sidecar writes it.
type decimalID uint64

func (id *decimalID) UnmarshalText(text []byte) error {
	value, err := strconv.ParseUint(string(text), 10, 64)
	*id = decimalID(value)
	return err
}

// event has the data of all events that the client uses.
type event struct {
	Run, Status, Reason string
	Peer, ToldBy        hexID
	Group, Replica      decimalID
	Groups              []decimalID
}

// listen is one GET of all events, until the sidecar ends it.
func (c *Client[M]) listen(ctx context.Context, connected func()) error {
	if err := c.checkIdentity(ctx); err != nil {
		return err
	}
	var headers []string
	if c.events.lastID != "" {
		headers = []string{"Last-Event-ID", c.events.lastID}
	}
	response, err := c.api.do(ctx, http.MethodGet, "/v1/events", nil, headers...)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	connected()
	name, id := "", ""
	lines := bufio.NewReader(response.Body)
	for {
		line, err := lines.ReadString('\n')
		if err != nil {
			return fmt.Errorf("the sidecar ended its response: %w", err)
		}
		field, value, _ := strings.Cut(strings.TrimRight(line, "\r\n"), ":")
		value = strings.TrimPrefix(value, " ")
		switch field {
		case "event":
			name = value
		case "id":
			id = value
		case "data":
			var data event
			err := json.Unmarshal([]byte(value), &data)
			if err == nil && c.config.SnapshotProgress != nil && (name == "snapshot-progress" || name == "snapshot-receiving") {
				err = c.tellProgress(name == "snapshot-progress", []byte(value))
			}
			if err != nil {
				return fmt.Errorf("the sidecar sent an event %s with %q: %w", name, value, err)
			}
			c.happened(name, data)
			c.events.lastID = id
		}
	}
}

func (c *Client[M]) happened(name string, data event) {
	switch name {
	case "run":
		c.begun(data.Run)
	case "unreachable":
		c.reports.unreachable(uint64(data.Peer))
	case "groups-dropped":
		for _, group := range data.Groups {
			c.reports.dropped(uint64(data.Peer), uint64(group))
		}
	case "snapshot-status":
		to := address{member: uint64(data.Peer), group: uint64(data.Group), replica: uint64(data.Replica)}
		if to.group == 0 {
			to.replica = to.member
		}
		c.reports.snapshotEnded(to, data.Status == "finish")
	case "draining":
		if c.config.Draining != nil {
			c.config.Draining()
		}
	case "missed":
		// The end of a snapshot may be among the events that are no longer kept.
		c.reports.snapshotsLost(asMessage, withData)
	case "member-removed":
		c.stop(&RemovedError{ToldBy: uint64(data.ToldBy), Reason: data.Reason})
	}
}

// begun is called at the beginning of each response. A new run of the sidecar knows nothing of the snapshots of the former one,
// and perhaps not the peers.
func (c *Client[M]) begun(run string) {
	if run == c.events.run {
		return
	}
	if c.events.run == "" {
		close(c.events.began)
	} else {
		c.log.Info("the sidecar was started again", "run", run, "former run", c.events.run)
		c.reports.snapshotsLost(asMessage, withData)
	}
	c.events.run = run
	// Those that were set before this may have gone to a run that ended.
	c.peers.change()
}

// checkIdentity asks the sidecar whose it is.
func (c *Client[M]) checkIdentity(ctx context.Context) error {
	var status struct{ Member, Cluster hexID }
	if err := c.api.ask(ctx, http.MethodGet, "/v1/status", nil, &status); err != nil {
		return err
	}
	if uint64(status.Member) != c.config.Member || uint64(status.Cluster) != c.config.Cluster {
		return &WrongSidecarError{URL: c.config.URL, Member: uint64(status.Member), Cluster: uint64(status.Cluster),
			ExpectedMember: c.config.Member, ExpectedCluster: c.config.Cluster}
	}
	return nil
}
