package hashicorpraft

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"rafthttp.dev/sidecar"
)

// A server outside the configuration remains a peer until it is idle for this long. A removed follower still receives
// its removal, and a removed leader still commits it.
const idleTimeout = 3 * time.Second

// MemberID returns the member ID of a server, as "rafthttp member-id --server-id" does. A server ID of 1 to 16
// lowercase hexadecimal digits without a leading zero is that number. Any other maps to the first 8 bytes of its
// SHA-256 hash.
func MemberID(id raft.ServerID) uint64 {
	if n, err := strconv.ParseUint(string(id), 16, 64); err == nil && n != 0 && strconv.FormatUint(n, 16) == string(id) {
		return n
	}
	hash := sha256.Sum256([]byte(id))
	return binary.BigEndian.Uint64(hash[:])
}

// membership keeps the sidecar's peers equal to Raft's latest configuration. Raft does not announce that to its
// transport, so it is read from the stores and then from the replicated entries. No server is ever marked as removed,
// because it may return under the same ID.
type membership struct {
	config Config
	client *sidecar.Client
	log    *slog.Logger

	// logMu guards the position of the entry or snapshot that contains the configuration. It is held while the stores
	// are read, so heartbeats must not need it.
	logMu       sync.Mutex
	index, term uint64

	mu       sync.Mutex
	suffrage map[uint64]raft.ServerSuffrage // nil while the configuration is unknown
	peers    map[uint64]*peer
	lastLed  time.Time // when a leader's request last arrived
}

type peer struct {
	id       raft.ServerID
	address  raft.ServerAddress
	lastUsed time.Time
}

func newMembership(config Config, client *sidecar.Client) *membership {
	m := &membership{config: config, client: client, log: cmp.Or(config.Sidecar.Logger, slog.Default()),
		peers: map[uint64]*peer{}}
	m.reload()
	go m.forgetIdlePeers()
	return m
}

// resolve makes the target of a call a peer, and returns its member ID.
func (m *membership) resolve(id raft.ServerID, address raft.ServerAddress) uint64 {
	member := MemberID(id)
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.peers) == 0 { // No configuration has named the local server yet.
		m.client.AddPeer(sidecar.Peer{ID: MemberID(m.config.ID), Name: string(m.config.ID)})
	}
	if p := m.peers[member]; p == nil || p.address != address {
		m.peers[member] = &peer{id: id, address: address}
		m.client.AddPeer(m.describe(member))
	}
	m.peers[member].lastUsed = time.Now()
	return member
}

// touch records a request from a leader. An unknown leader needs no peer, because the sidecar accepts it as a remote.
func (m *membership) touch(member uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.lastLed = time.Now()
	if p := m.peers[member]; p != nil {
		p.lastUsed = m.lastLed
	}
}

// name returns a member's server ID for an error message, or else its member ID.
func (m *membership) name(member uint64) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	if p := m.peers[member]; p != nil {
		return string(p.id)
	}
	return strconv.FormatUint(member, 16)
}

// reload reads the configuration from the stores again, if there are any.
func (m *membership) reload() {
	m.logMu.Lock()
	defer m.logMu.Unlock()
	if m.config.Logs != nil {
		m.restart()
	}
}

// restart forgets the position of the configuration, and looks for it in the stores. m.logMu must be held.
func (m *membership) restart() {
	m.index, m.term = 0, 0
	if err := m.load(); err != nil {
		m.log.Warn("cannot read the stored Raft configuration", "error", err)
	}
}

// observeEntries follows the configuration through entries that are in the local log.
func (m *membership) observeEntries(entries []*raft.Log) {
	m.logMu.Lock()
	defer m.logMu.Unlock()
	overwrites := func(e *raft.Log) bool {
		return e.Index == m.index && e.Term != m.term || e.Index < m.index && e.Term > m.term
	}
	// The stores are empty until the cluster is bootstrapped, and a new leader can overwrite a configuration.
	if m.index == 0 || slices.ContainsFunc(entries, overwrites) {
		m.restart()
	}
	for _, entry := range entries {
		if entry.Type == raft.LogConfiguration && entry.Index > m.index {
			m.adoptEncoded(entry.Data, entry.Index, entry.Term)
		}
	}
}

func (m *membership) observeSnapshot(installed *raft.InstallSnapshotRequest) {
	m.logMu.Lock()
	defer m.logMu.Unlock()
	if len(installed.Configuration) > 0 {
		m.adoptEncoded(installed.Configuration, installed.LastLogIndex, installed.LastLogTerm)
	}
}

// load adopts the last configuration in the log, or else that of the latest snapshot.
func (m *membership) load() error {
	if m.config.Logs == nil {
		return nil
	}
	snapshots, err := m.config.Snapshots.List()
	if err != nil {
		return err
	}
	snapshot := &raft.SnapshotMeta{}
	if len(snapshots) > 0 {
		snapshot = snapshots[0]
	}
	last, err := m.config.Logs.LastIndex()
	if err != nil {
		return err
	}
	for index := last; index > snapshot.Index; index-- {
		var entry raft.Log
		if err := m.config.Logs.GetLog(index, &entry); err != nil {
			return fmt.Errorf("entry %d: %w", index, err)
		}
		if entry.Type == raft.LogConfiguration {
			m.adoptEncoded(entry.Data, entry.Index, entry.Term)
			return nil
		}
		if index == 1 {
			m.index, m.term = entry.Index, entry.Term // Protocol versions below 3 store none; do not search again.
		}
	}
	if snapshot.Index > 0 {
		m.adopt(snapshot.Configuration, snapshot.Index, snapshot.Term)
	}
	return nil
}

func (m *membership) adoptEncoded(configuration []byte, index, term uint64) {
	defer func() {
		if err := recover(); err != nil { // DecodeConfiguration reports errors by panicking.
			m.log.Warn("ignoring an invalid Raft configuration", "index", index, "error", err)
		}
	}()
	m.adopt(raft.DecodeConfiguration(configuration), index, term)
}

func (m *membership) adopt(configuration raft.Configuration, index, term uint64) {
	m.index, m.term = index, term
	m.mu.Lock()
	defer m.mu.Unlock()
	m.suffrage = map[uint64]raft.ServerSuffrage{}
	for _, server := range configuration.Servers {
		member := MemberID(server.ID)
		m.suffrage[member], m.peers[member] = server.Suffrage, &peer{server.ID, server.Address, time.Now()}
	}
	m.publish()
}

func (m *membership) forgetIdlePeers() {
	for ticks := time.Tick(idleTimeout / 3); ; {
		select {
		case <-ticks:
		case <-m.client.Done():
			return
		}
		if m.neglectsPeer() {
			m.reload()
		}
		m.mu.Lock()
		before := len(m.peers)
		maps.DeleteFunc(m.peers, func(member uint64, p *peer) bool {
			_, configured := m.suffrage[member]
			return m.suffrage != nil && !configured && time.Since(p.lastUsed) > idleTimeout
		})
		if len(m.peers) < before {
			m.publish()
		}
		m.mu.Unlock()
	}
}

// neglectsPeer reports whether Raft follows no leader, and yet does not call a configured peer. A leader may have
// removed that peer with an entry that it has sent to no one, because all its followers are down.
func (m *membership) neglectsPeer() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	for member := range m.suffrage {
		if p := m.peers[member]; p.id != m.config.ID && time.Since(p.lastUsed) > idleTimeout {
			return time.Since(m.lastLed) > idleTimeout
		}
	}
	return false
}

// publish replaces the sidecar's membership. m.mu must be held.
func (m *membership) publish() {
	local := MemberID(m.config.ID)
	peers := []sidecar.Peer{{ID: local, Name: string(m.config.ID), Learner: !m.isVoter(local)}}
	for member := range m.peers {
		if member != local {
			peers = append(peers, m.describe(member))
		}
	}
	m.client.SetPeers(peers, nil)
}

func (m *membership) describe(member uint64) sidecar.Peer {
	url := string(m.peers[member].address)
	switch {
	case strings.Contains(url, "://"):
	case m.config.PeerTLS:
		url = "https://" + url
	default:
		url = "http://" + url
	}
	return sidecar.Peer{ID: member, Name: string(m.peers[member].id), URLs: []string{url}, Learner: !m.isVoter(member)}
}

func (m *membership) isVoter(member uint64) bool {
	suffrage, configured := m.suffrage[member]
	return m.suffrage == nil || configured && suffrage == raft.Voter
}
