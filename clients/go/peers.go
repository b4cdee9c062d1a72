package sidecar

import "slices"

// A Peer is a member of the cluster. The local member may be listed too; its URLs are ignored.
type Peer struct {
	ID uint64

	// Name is optional. The sidecar's tools show it in place of the ID.
	Name string

	// URLs have the form http(s)://HOST:PORT, and are tried in order.
	URLs []string

	// Learner is true if the member does not count toward the quorum.
	Learner bool

	Dialect Dialect
}

// A Dialect is the variant of the peer protocol that a member speaks.
type Dialect int

const (
	DialectDefault Dialect = iota // the sidecar's --peer-dialect
	DialectPush                   // a sidecar, a relay's uplink or the Java library
	DialectEtcd                   // an etcd member
)

func (p Peer) encode() []byte {
	if p.Learner {
		return encodeMember(p, statusLearner)
	}
	return encodeMember(p, statusVoter)
}

// SetPeers replaces the membership, including the peers in the sidecar's options. The sidecar rejects the removed
// members, and tells them to stop.
//
// Like the other membership changes, it does not block and applies to all later messages and sessions. The channel
// receives the sidecar's result, which requires a session, or [Client.Err]. It may be ignored, since errors are also
// logged. An invalid peer causes an error until it is replaced, but does not affect the others.
func (c *Client) SetPeers(peers []Peer, removed []uint64) <-chan error {
	return c.changeMembership(func(m *membership) {
		clear(m.members)
		m.complete = true
		for _, p := range peers {
			m.members[p.ID] = p.encode()
		}
		for _, id := range removed {
			m.members[id] = encodeMember(Peer{ID: id}, statusRemoved)
		}
	})
}

// AddPeer adds a peer, or updates the peer with the same ID. See [Client.SetPeers] for the result.
func (c *Client) AddPeer(p Peer) <-chan error {
	return c.changeMembership(func(m *membership) { m.members[p.ID] = p.encode() })
}

// ForgetPeer disconnects a peer that may return under the same ID. See [Client.SetPeers] for the result.
func (c *Client) ForgetPeer(id uint64) <-chan error {
	return c.changeMembership(func(m *membership) { m.members[id] = encodeMember(Peer{ID: id}, statusForgotten) })
}

// RemovePeer marks a member as removed from the cluster, which tells it to stop. See [Client.SetPeers] for the result.
func (c *Client) RemovePeer(id uint64) <-chan error {
	return c.changeMembership(func(m *membership) { m.members[id] = encodeMember(Peer{ID: id}, statusRemoved) })
}

// membership is the node's view of the cluster. It is guarded by Client.mu.
type membership struct {
	members  map[uint64][]byte // encoded Member messages; nil until the first change
	complete bool

	// pending has an element for each Membership whose result is outstanding: the channels that await it.
	pending [][]chan<- error
}

// restart returns the Membership for a Hello, or nil if there is none. Its result completes all pending changes.
func (m *membership) restart() []byte {
	if m.members == nil {
		return nil
	}
	m.pending = [][]chan<- error{slices.Concat(m.pending...)}
	return encodeMembership(m.members, m.complete)
}

// barrier returns a channel that is ready once the sidecar has processed all changes so far.
func (m *membership) barrier() <-chan error {
	result := make(chan error, 1)
	if last := len(m.pending) - 1; last >= 0 {
		m.pending[last] = append(m.pending[last], result)
	} else {
		result <- nil
	}
	return result
}

func (c *Client) changeMembership(change func(*membership)) <-chan error {
	result := make(chan error, 1)
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.Err(); err != nil {
		result <- err
		return result
	}
	m := &c.membership
	if m.members == nil {
		m.members = map[uint64][]byte{}
	}
	change(m)
	m.pending = append(m.pending, []chan<- error{result})
	if c.session != nil {
		c.session.enqueueControl(encodeFrame(fromNodeMembership, encodeMembership(m.members, m.complete)))
	}
	return result
}

// completeMembershipChange delivers the result of the oldest pending Membership.
func (c *Client) completeMembershipChange(err error) {
	if err != nil {
		c.log.Error("failed to update peers", "error", err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if m := &c.membership; len(m.pending) > 0 {
		for _, result := range m.pending[0] {
			result <- err
		}
		m.pending = m.pending[1:]
	}
}

func (c *Client) failMembershipChanges() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, result := range slices.Concat(c.membership.pending...) {
		result <- c.Err()
	}
	c.membership.pending = nil
}
