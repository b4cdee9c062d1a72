"""A Raft in the style of the paper's figure 2, with calls and replies. It has no snapshots and no pre-votes.

It differs from examples/python-raft wherever a correct Raft may, so that the nemesis is tested on more than one design.
"""

import asyncio
import hashlib
import random
from dataclasses import dataclass, field

VARIANTS = {
    "slow-disk": "Responds to an empty AppendEntries from memory, while earlier entries are still being written",
    "late-term": "Responds to a call after its write, with the term that it has by then",
    "learner": "Has another member that receives vote requests, but does not vote",
    "burst": "Appends an empty entry when it is elected, and sends all missing entries at once",
    "five-voters": "Has five voters instead of three",
    "one-by-one": "Has five voters, and goes back by one entry after a rejection",
}

HEARTBEAT_SECONDS = 0.02
ELECTION_SECONDS = 0.2
SLOW_WRITE_SECONDS = 0.03
ENTRIES_PER_CALL = 8


@dataclass
class Disk:
    """What survives a crash. Each entry is a term and a command, and entry 0 is a dummy."""

    term: int = 0
    vote: int | None = None
    log: list = field(default_factory=lambda: [[0, ""]])


class Raft:
    """One member. `send(peer, request, reply)` carries a call, or its reply together with the request."""

    def __init__(self, member, members, voters, variants, disk, send, on_applied):
        self.id, self.voters, self.variants, self.disk = member, voters, variants, disk
        self.peers = [each for each in members if each != member]
        self.send, self.on_applied = send, on_applied
        self.term, self.vote, self.log = disk.term, disk.vote, list(disk.log)
        self.role, self.commit, self.state = "follower", 0, ""
        self.votes, self.next, self.match, self.probing = set(), {}, {}, set()
        self.unwritten = asyncio.Queue()
        self.reset_timer()

    async def run(self):
        await asyncio.gather(self.keep_time(), self.keep_writing())

    async def keep_time(self):
        while True:
            await asyncio.sleep(HEARTBEAT_SECONDS)
            if self.role == "leader":
                for peer in self.peers:
                    self.append_entries(peer, [])
            elif self.id in self.voters and asyncio.get_running_loop().time() > self.deadline:
                self.campaign()

    def reset_timer(self):
        self.deadline = asyncio.get_running_loop().time() + ELECTION_SECONDS * random.uniform(1, 2)

    # Storage

    def store_vote(self):
        self.disk.term, self.disk.vote = self.term, self.vote

    def after_write(self, action):
        """Runs an action once the log, as it is now, has been stored."""
        self.unwritten.put_nowait(action)

    async def keep_writing(self):
        while True:
            actions = [await self.unwritten.get()]
            actions += [self.unwritten.get_nowait() for _ in range(self.unwritten.qsize())]
            log = list(self.log)
            await asyncio.sleep(SLOW_WRITE_SECONDS if self.variants & {"slow-disk", "late-term"} else 0)
            self.disk.log = log
            for action in actions:
                action()

    # Calls

    def receive(self, peer, request, reply):
        term = (reply or request)["term"]
        if term > self.term:
            if self.role == "leader":
                self.reset_timer()
            self.term, self.vote, self.role = term, None, "follower"
            self.store_vote()
        if reply is None:
            (self.on_request_vote if request["call"] == "RequestVote" else self.on_append_entries)(peer, request)
        elif term == request["term"] == self.term:
            (self.on_vote if request["call"] == "RequestVote" else self.on_appended)(peer, request, reply)

    def reply(self, peer, request, success, hint=0):
        # A caller ignores a reply whose term is not its request's, whatever else it says.
        success = success and (self.term == request["term"] or "late-term" in self.variants)
        self.send(peer, request, {"term": self.term, "success": success, "hint": hint})

    # Elections

    def campaign(self):
        self.role, self.term, self.vote, self.votes = "candidate", self.term + 1, self.id, {self.id}
        self.store_vote()  # Before any request leaves.
        self.reset_timer()
        for peer in self.peers:
            self.send(peer, {"call": "RequestVote", "term": self.term, "lastLogIndex": len(self.log) - 1,
                             "lastLogTerm": self.log[-1][0]}, None)

    def on_request_vote(self, peer, request):
        is_up_to_date = (request["lastLogTerm"], request["lastLogIndex"]) >= (self.log[-1][0], len(self.log) - 1)
        if self.id in self.voters and request["term"] == self.term and self.vote in (None, peer) and is_up_to_date:
            self.vote = peer
            self.store_vote()
            self.reset_timer()
            self.after_write(lambda: self.reply(peer, request, True))
        else:
            self.reply(peer, request, False)

    def on_vote(self, peer, _request, reply):
        if self.role != "candidate" or not reply["success"]:
            return
        self.votes.add(peer)
        if 2 * len(self.votes) > len(self.voters):
            self.role, self.probing = "leader", set(self.peers)
            self.next, self.match = dict.fromkeys(self.peers, len(self.log)), dict.fromkeys([self.id, *self.peers], 0)
            if "burst" in self.variants:
                self.propose("")
            for each in self.peers:
                self.append_entries(each, [])

    # The leader

    def propose(self, command):
        if self.role != "leader":
            return
        self.log.append([self.term, command])
        term, index = self.term, len(self.log) - 1

        def count_own_replica():
            if self.role == "leader" and self.term == term:
                self.count_replica(self.id, index)

        self.after_write(count_own_replica)
        for peer in self.peers:
            self.replicate(peer)

    def replicate(self, peer):
        while peer not in self.probing and self.next[peer] < len(self.log):
            self.append_entries(peer, self.log[self.next[peer]:self.next[peer] + ENTRIES_PER_CALL])
            if "burst" not in self.variants:
                break

    def append_entries(self, peer, entries):
        previous = self.next[peer] - 1
        self.next[peer] += len(entries)
        self.send(peer, {"call": "AppendEntries", "term": self.term, "prevLogIndex": previous,
                         "prevLogTerm": self.log[previous][0], "entries": entries, "leaderCommit": self.commit}, None)

    def on_appended(self, peer, request, reply):
        if self.role != "leader":
            return
        previous = request["prevLogIndex"]
        is_latest = previous == self.next[peer] - 1
        if reply["success"]:
            if request["entries"]:  # The reply to an empty call need not follow a write.
                self.count_replica(peer, previous + len(request["entries"]))
            if is_latest:
                self.probing.discard(peer)
            self.replicate(peer)
        elif previous > self.match[peer] and (is_latest or peer not in self.probing):
            self.next[peer] = max(self.match[peer] + 1, previous if "one-by-one" in self.variants else reply["hint"])
            self.probing.add(peer)
            self.append_entries(peer, [])

    def count_replica(self, member, index):
        self.match[member] = max(self.match[member], index)
        index = sorted(self.match[voter] for voter in self.voters)[(len(self.voters) - 1) // 2]
        if self.log[index][0] == self.term:
            self.apply_until(index)

    # Followers

    def on_append_entries(self, peer, request):
        previous, entries = request["prevLogIndex"], request["entries"]
        if request["term"] < self.term:
            return self.reply(peer, request, False)
        self.role = "follower"
        self.reset_timer()
        if previous >= len(self.log) or self.log[previous][0] != request["prevLogTerm"]:
            hint = len(self.log) if previous >= len(self.log) else self.commit + 1
            return self.reply(peer, request, False, hint=hint)
        for index, entry in enumerate(entries, previous + 1):
            if index >= len(self.log) or self.log[index][0] != entry[0]:
                self.log[index:] = [entry]
        self.apply_until(min(request["leaderCommit"], previous + len(entries)))
        if not entries and "slow-disk" in self.variants:
            self.reply(peer, request, True)
        else:
            self.after_write(lambda: self.reply(peer, request, True))

    # The state machine

    def apply_until(self, commit):
        for index in range(self.commit + 1, commit + 1):
            self.commit = index
            self.apply(index)

    def apply(self, index):
        self.state = hashlib.sha256((self.state + self.log[index][1]).encode()).hexdigest()
        self.on_applied(index, self.state)
