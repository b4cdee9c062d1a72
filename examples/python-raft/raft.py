"""A minimal Raft implementation that uses etcd's messages and stands in for a real Raft library.

It supports pre-vote, snapshots, leadership transfer, and single-member changes. It has no networking, threads or
clock: the node calls `tick` and `step`, and sends the messages that `flush` returns.
"""

import logging
import random
from dataclasses import dataclass, field

from raftpb import Entry, Message
from storage import Storage

log = logging.getLogger("raft")

ELECTION_TICKS = 10
MAX_ENTRIES_PER_MESSAGE = 64
MAX_BYTES_PER_MESSAGE = 1 << 20
MAX_ENTRIES_IN_FLIGHT = 256
# The limit on in-flight bytes per follower. A higher limit would overflow the sidecar's queue and cause
# retransmissions.
MAX_BYTES_IN_FLIGHT = 8 << 20
NONE = 0


class LogLostError(Exception):
    """The member no longer has entries that it acknowledged. It may also have forgotten a vote, so it must stop."""


@dataclass
class Progress:
    """The leader's view of one follower's replication state."""

    next: int  # The next entry to send.
    match: int = 0  # The last entry known to be replicated.
    probing: bool = False  # Whether to send only empty appends until one is accepted, after a rejection or a loss.
    paused: bool = False
    due: bool = False  # Whether to send an append even if it is empty.
    snapshot: int = 0  # The index of the in-flight snapshot, or 0.
    active: bool = True  # Whether the follower responded within the current election timeout.
    in_flight: dict[int, int] = field(default_factory=dict)  # The size of each unacknowledged entry, by index.

    def probe(self, next_index: int, paused: bool = False):
        self.next, self.probing, self.paused, self.snapshot = next_index, True, paused, 0
        self.in_flight.clear()


class Raft:
    def __init__(self, member: int, storage: Storage):
        self.id = member
        self.storage = storage
        self.voters = set()
        self.applied = 0  # Advanced by the node.
        self._outbox = []
        self._become("follower", storage.term)

    # Public API

    def tick(self):
        self._elapsed += 1
        if self.role == "leader":
            for peer, progress in self._followers.items():
                self._send("MsgHeartbeat", peer, commit=min(progress.match, self.storage.commit))
            if self._elapsed >= ELECTION_TICKS:
                self._check_quorum()
        elif self._elapsed >= self._election_timeout:
            self._campaign("pre-candidate")

    def step(self, m: Message):
        if m.type == "MsgProp":
            self.propose(m.entries)
            return
        # Pre-votes carry a future term and must not advance the current one.
        is_pre_vote = m.type == "MsgPreVote" or m.type == "MsgPreVoteResp" and not m.reject
        if m.term > self.storage.term and not is_pre_vote:
            self._become("follower", m.term)
        elif m.term < self.storage.term:
            if m.type in ("MsgApp", "MsgHeartbeat", "MsgPreVote"):
                self._send("MsgAppResp", m.sender)  # Inform the stale sender of the current term.
            return

        match m.type:
            case "MsgPreVote" | "MsgVote":
                self._on_vote_request(m)
            case "MsgPreVoteResp" if self.role == "pre-candidate" and m.term == self.storage.term + 1:
                self._count_vote(m.sender)
            case "MsgVoteResp" if self.role == "candidate" and not m.reject:
                self._count_vote(m.sender)
            case "MsgHeartbeat" | "MsgApp" | "MsgSnap":
                self._on_leader_message(m)
            case "MsgHeartbeatResp" | "MsgAppResp" if m.sender in self._followers:
                self._on_follower_response(m, self._followers[m.sender])
            case "MsgTransferLeader" if self.role == "leader":
                self.transfer_leadership(m.sender)
            case "MsgTimeoutNow":
                self._campaign("candidate")

    def propose(self, entries: list[Entry]) -> bool:
        """Returns False if the entries are dropped. Otherwise they may or may not be committed."""
        if self.leader == NONE or self._successor != NONE:
            return False
        if self.role != "leader":
            self._outbox.append(Message("MsgProp", self.leader, self.id, term=0, entries=entries))
            return True
        for entry in entries:
            index = self.storage.last_index + 1
            if entry.type == "EntryConfChange":
                if self._pending_change > self.applied:
                    return False
                self._pending_change = index
            self.storage.append(Entry(entry.data, entry.type, self.storage.term, index))
        return True

    def set_voters(self, voters: set[int]):
        """Call this when a membership change or a snapshot is applied."""
        self.voters = voters
        if self.role == "leader":
            self._followers = {peer: self._followers.get(peer) or Progress(self.storage.last_index + 1)
                               for peer in voters - {self.id}}

    def transfer_leadership(self, to: int | None = None):
        """Requests a leadership transfer to `to`. On the leader, it defaults to the most up-to-date follower."""
        if self.role != "leader":
            if to is not None and self.leader != NONE:
                self._outbox.append(Message("MsgTransferLeader", self.leader, to, self.storage.term))
            return
        if to is None:
            responding = [peer for peer, progress in self._followers.items() if not progress.probing]
            to = max(responding, key=lambda peer: self._followers[peer].match, default=NONE)
        if to in self._followers and self._successor == NONE:
            self._successor, self._elapsed = to, 0
            self._followers[to].due = True  # The append response shows whether the follower has caught up.

    def report_unreachable(self, peer: int):
        progress = self._followers.get(peer)
        if progress and not progress.probing:
            # Not match + 1, because match is 0 until the follower's first response, which would cost a snapshot.
            progress.probe(min(progress.in_flight, default=progress.next))

    def report_snapshot(self, peer: int, succeeded: bool):
        progress = self._followers.get(peer)
        if progress and progress.snapshot:
            # Pause until the follower responds, to avoid sending repeated snapshots to a dead follower.
            progress.probe((progress.snapshot if succeeded else progress.match) + 1, paused=True)

    def flush(self) -> list[Message]:
        """Persists all changes, then returns the outgoing messages that depend on them."""
        if self.role == "leader":
            self._advance_commit()
            for peer, progress in self._followers.items():
                if not progress.paused:
                    self._replicate(peer, progress)
        self.storage.sync()
        messages, self._outbox = self._outbox, []
        return messages

    # Elections

    def _become(self, role, term, leader=NONE):
        if term > self.storage.term:
            self.storage.term, self.storage.vote = term, NONE
        if leader != NONE:
            log.info("%x is the leader in term %d", leader, term)
        self.role, self.leader = role, leader
        self._elapsed, self._election_timeout = 0, random.randrange(ELECTION_TICKS, 2 * ELECTION_TICKS)
        self._votes, self._followers, self._successor = set(), {}, NONE
        self._pending_change = self.storage.last_index  # Any existing entry may be a membership change.

    def _campaign(self, role):
        """Starts a vote or pre-vote. A pre-vote keeps the term, so a partitioned member cannot disrupt the cluster."""
        if self.id not in self.voters:
            return
        term, last = self.storage.term + 1, self.storage.last_index
        if role == "candidate":
            self._become(role, term)
            self.storage.vote = self.id
        else:
            self._become(role, self.storage.term)
        request = "MsgVote" if role == "candidate" else "MsgPreVote"
        for peer in self.voters - {self.id}:
            self._send(request, peer, term=term, index=last, log_term=self.storage.term_at(last))
        self._count_vote(self.id)

    def _count_vote(self, voter):
        self._votes.add(voter)
        if not self._is_majority(self._votes):
            return
        if self.role == "pre-candidate":
            self._campaign("candidate")
        else:
            self._become("leader", self.storage.term, self.id)
            self.set_voters(self.voters)
            self.propose([Entry()])  # A leader can commit only entries from its own term.

    def _on_vote_request(self, m):
        last = self.storage.last_index
        grant = (m.log_term, m.index) >= (self.storage.term_at(last), last)
        if m.type == "MsgPreVote":
            has_leader = self.leader != NONE and self._elapsed < ELECTION_TICKS
            grant = grant and m.term > self.storage.term and not has_leader
        else:
            grant = grant and self.storage.vote in (NONE, m.sender)
            if grant:
                self.storage.vote, self._elapsed = m.sender, 0
        self._send(m.type + "Resp", m.sender, term=m.term if grant else self.storage.term, reject=not grant)

    def _check_quorum(self):
        """Aborts any leadership transfer and steps down without an active quorum. Runs once per election timeout."""
        active = {peer for peer, progress in self._followers.items() if progress.active}
        for progress in self._followers.values():
            progress.active = False
        self._elapsed, self._successor = 0, NONE
        if not self._is_majority(active | {self.id}):
            self._become("follower", self.storage.term)

    def _is_majority(self, members):
        return len(members & self.voters) > len(self.voters) // 2

    # Follower

    def _on_leader_message(self, m):
        storage = self.storage
        if self.leader != m.sender:
            self._become("follower", m.term, m.sender)
        self._elapsed = 0
        if m.type == "MsgHeartbeat":
            # A heartbeat's commit index is at most the last index that this member has acknowledged.
            if m.commit > storage.last_index:
                raise LogLostError(f"the log was lost: this member acknowledged entry {m.commit} to leader "
                                   f"{m.sender:x}, but its log ends at {storage.last_index}; remove the member, and "
                                   "add one with a new ID")
            storage.commit = max(storage.commit, m.commit)
            self._send("MsgHeartbeatResp", m.sender)
        elif m.type == "MsgSnap":
            if m.snapshot.index > storage.commit:
                storage.compact(m.snapshot)
            self._send("MsgAppResp", m.sender, index=storage.commit)
        elif m.index < storage.commit:
            self._send("MsgAppResp", m.sender, index=storage.commit)
        elif storage.term_at(m.index) == m.log_term:
            for entry in m.entries:
                storage.append(entry)
            last = m.index + len(m.entries)
            storage.commit = max(storage.commit, min(m.commit, last))
            self._send("MsgAppResp", m.sender, index=last)
        else:
            hint = min(m.index, storage.last_index)
            self._send("MsgAppResp", m.sender, index=m.index, reject=True, reject_hint=hint,
                       log_term=storage.term_at(hint))

    # Leader

    def _replicate(self, peer, progress):
        storage = self.storage
        if progress.next <= storage.snapshot.index:
            progress.probe(progress.next, paused=True)
            progress.snapshot = storage.snapshot.index
            self._send("MsgSnap", peer, snapshot=storage.snapshot)
            return
        previous = progress.next - 1
        room = min(MAX_BYTES_PER_MESSAGE, MAX_BYTES_IN_FLIGHT - sum(progress.in_flight.values()))
        # A probe is empty, because it is repeated until the follower responds. On a slow link, copies of its entries
        # would queue up behind each other.
        may_send = not progress.probing and len(progress.in_flight) < MAX_ENTRIES_IN_FLIGHT
        entries = storage.entries(progress.next, previous + MAX_ENTRIES_PER_MESSAGE, room) if may_send else []
        if entries or progress.due or progress.probing:
            self._send("MsgApp", peer, index=previous, log_term=storage.term_at(previous), entries=entries,
                       commit=storage.commit)
            progress.due, progress.paused = False, progress.probing
            progress.next += len(entries)  # Optimistic; a rejection or report_unreachable rolls this back.
            progress.in_flight.update((entry.index, len(entry.data)) for entry in entries)

    def _on_follower_response(self, m, progress):
        progress.active = True
        if m.type == "MsgHeartbeatResp":
            # An append or its response may have been lost without a report. Send an append that follows the last entry
            # sent, even if it is empty: the follower rejects it if entries are missing, or else acknowledges them.
            if not progress.snapshot and (progress.probing or progress.match < self.storage.last_index):
                progress.paused, progress.due = False, True
        elif m.reject:
            is_stale = m.index <= progress.match or progress.probing and m.index != progress.next - 1
            if not is_stale and not progress.snapshot:
                progress.probe(max(progress.match + 1, min(m.index, m.reject_hint + 1)))
        elif m.index >= max(progress.match, progress.snapshot):
            progress.match, progress.next = m.index, max(progress.next, m.index + 1)
            progress.probing, progress.paused, progress.snapshot = False, False, 0
            progress.in_flight = {index: size for index, size in progress.in_flight.items() if index > m.index}
            if m.sender == self._successor and m.index == self.storage.last_index:
                log.info("sending MsgTimeoutNow to %x", m.sender)
                self._send("MsgTimeoutNow", m.sender)

    def _advance_commit(self):
        matches = [self.storage.last_index, *(progress.match for progress in self._followers.values())]
        index = sorted(matches, reverse=True)[len(matches) // 2]
        if index > self.storage.commit and self.storage.term_at(index) == self.storage.term:
            self.storage.commit = index
            for progress in self._followers.values():
                progress.due = True

    def _send(self, message_type, to, term=None, **fields):
        self._outbox.append(Message(message_type, to, self.id, term or self.storage.term, **fields))
