#!/usr/bin/env python3
"""A replicated key-value store behind a rafthttp sidecar, using only the Python 3.11 standard library.

Start with this file: its loop connects Raft (raft.py, storage.py), the sidecar (sidecar.py) and the client API
(api.py). See docs/guides/your-raft-library.md for how to run a cluster.
"""

import argparse
import itertools
import json
import logging
import os
import queue
import signal
import sys
import threading
import time
from pathlib import Path

import api
from raft import NONE, Raft
from raftpb import Entry, Message, Snapshot
from sidecar import Draining, Sidecar, SnapshotResult, Stop, Unreachable
from storage import Storage

log = logging.getLogger("node")

TICK_SECONDS = 0.1
SNAPSHOT_EVERY = 1000  # entries
# How long to wait for a leadership transfer. Raft aborts a transfer after one election timeout, so this value is longer
# than that. It is also shorter than the sidecar's shutdown grace period.
HANDOVER_SECONDS = 2
# A supervisor should not restart the node after this exit status.
EXIT_STOPPED = 3


class Node:
    """A cluster member. Its state is confined to the `run` thread; other threads submit work through `inbox`."""

    def __init__(self, options):
        self.inbox = queue.SimpleQueue()  # Client requests, or None as a wakeup from the sidecar client.
        self.storage = Storage(options.data)
        self.raft = Raft(options.id, self.storage)
        self.sidecar = Sidecar(options.node, options.id, options.cluster, wake=lambda: self.inbox.put(None))
        # The replicated state. Member IDs are hexadecimal strings because JSON keys must be strings.
        self.state = {"keys": {}, "members": options.members, "removed": []}
        self.waiting = {}  # Proposed client requests, by ID.
        self.exit_deadline = None

        if self.storage.last_index == 0 and not options.join:
            # Initial members start from the same snapshot. Members that join later receive one from the leader.
            self.storage.term = 1
            self.storage.compact(Snapshot(index=1, term=1, data=json.dumps(self.state).encode()))
        self.set_peers()
        self.apply_committed()

    def run(self):
        self.sidecar.start()
        next_tick = time.monotonic()
        while not self.can_exit():
            for item in itertools.chain(self.next_batch(until=next_tick), self.sidecar.receive()):
                self.handle(item)
            if time.monotonic() >= next_tick:
                next_tick = time.monotonic() + TICK_SECONDS
                self.raft.tick()
                self.expire_requests()
            for message in self.raft.flush():  # One fsync for the whole batch.
                self.sidecar.send(message)
            self.apply_committed()

    def next_batch(self, until):
        try:
            first = self.inbox.get(timeout=max(0, until - time.monotonic()))
        except queue.Empty:
            return []
        return [first, *(self.inbox.get() for _ in range(self.inbox.qsize()))]

    def handle(self, item):
        match item:
            case Message():
                self.raft.step(item)
            case Unreachable(peer):
                self.raft.report_unreachable(peer)
            case SnapshotResult(peer, succeeded):
                self.raft.report_snapshot(peer, succeeded)
            case Draining():
                self.raft.transfer_leadership()
            case Stop(reason):
                stop(reason)
            case api.Request():
                self.serve(item)

    # Shutdown

    def on_signal(self, *_):
        """Only sets the exit deadline, because a signal handler can interrupt the loop at any point."""
        self.exit_deadline = self.exit_deadline or time.monotonic() + HANDOVER_SECONDS

    def can_exit(self):
        """Returns whether the node may exit. A leader first transfers leadership to avoid an election timeout."""
        if self.exit_deadline is None:
            return False
        self.raft.transfer_leadership()
        return self.raft.leader not in (self.raft.id, NONE) or time.monotonic() >= self.exit_deadline

    # Clients

    def serve(self, request):
        match request.command:
            case ["status"]:
                request.succeed(json.dumps({"id": f"{self.raft.id:x}", "leader": f"{self.raft.leader:x}",
                                            "term": self.storage.term, "applied": self.raft.applied}) + "\n")
            case ["transfer", member]:
                self.raft.transfer_leadership(int(member, 16))
                request.succeed("")
            case [operation, *_]:
                # Replicate reads through the log so that they are linearizable.
                entry_type = "EntryConfChange" if operation in ("add", "remove") else "EntryNormal"
                if self.raft.propose([Entry(json.dumps([request.id, *request.command]).encode(), entry_type)]):
                    self.waiting[request.id] = (request, self.storage.term)
                else:
                    request.fail("proposal rejected: the cluster is temporarily unavailable")

    def expire_requests(self):
        """Fails requests after a timeout or term change, because Raft does not report lost proposals."""
        for request, term in list(self.waiting.values()):
            if term != self.storage.term or time.monotonic() >= request.deadline:
                del self.waiting[request.id]
                request.fail("proposal outcome unknown: no commit was observed")

    # The state machine

    def apply_committed(self):
        snapshot = self.storage.snapshot
        if snapshot.index > self.raft.applied:
            self.state, self.raft.applied = json.loads(bytes(snapshot.data)), snapshot.index
            self.members_changed()
            if snapshot.index > 1:
                log.info("restored snapshot at index %d", snapshot.index)
        for entry in self.storage.entries(self.raft.applied + 1, self.storage.commit):
            self.raft.applied = entry.index
            if entry.data:  # Skip the empty entry that each new leader appends.
                request_id, *command = json.loads(entry.data)
                result = self.apply(command)
                if request_id in self.waiting:
                    request, _ = self.waiting.pop(request_id)
                    request.succeed(result)
        applied = self.raft.applied
        if applied >= snapshot.index + SNAPSHOT_EVERY:
            self.storage.compact(Snapshot(applied, self.storage.term_at(applied), json.dumps(self.state).encode()))

    def apply(self, command) -> str:
        keys, members, removed = self.state["keys"], self.state["members"], self.state["removed"]
        match command:
            case ["get", ""]:
                return json.dumps(keys)
            case ["get", key]:
                return keys.get(key, "")
            case ["put", key, value]:
                keys[key] = value
                return value
            case ["add", member, url] if member not in removed:
                members[member] = url
                self.members_changed()
            case ["remove", member] if member in members:
                del members[member]
                removed.append(member)
                self.members_changed()
        return ""

    def members_changed(self):
        if f"{self.raft.id:x}" in self.state["removed"]:
            stop("this member was removed")
        self.raft.set_voters({int(member, 16) for member in self.state["members"]})
        self.set_peers()

    def set_peers(self):
        urls = {int(member, 16): url for member, url in self.state["members"].items()}
        self.sidecar.set_peers(urls, [int(member, 16) for member in self.state["removed"]])


def stop(reason):
    log.error("stopping: %s", reason)
    sys.exit(EXIT_STOPPED)


def crash(failure):
    """Exits on an uncaught exception in any thread, because the node would otherwise appear healthy but not work."""
    log.critical("uncaught exception in a background thread", exc_info=failure.exc_value)
    os._exit(1)


def parse_options():
    def hexadecimal(text):
        return int(text, 16)

    def members(text):
        return {api.member_id(member): url for member, url in (each.split("=", 1) for each in text.split(","))}

    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--id", type=hexadecimal, default=1, help="member ID in hexadecimal")
    parser.add_argument("--cluster", type=hexadecimal, default=1, help="cluster ID in hexadecimal")
    parser.add_argument("--members", type=members, required=True, help="peer URLs of all members (ID=URL,...)")
    parser.add_argument("--node", default="http://127.0.0.1:2381", help="the sidecar's --listen-node URL (http only)")
    parser.add_argument("--data", type=Path, default="data", help="data directory")
    parser.add_argument("--listen", default="127.0.0.1:8080", help="address to listen on for client requests")
    parser.add_argument("--join", action="store_true", help="start with an empty log and join an existing cluster")
    return parser.parse_args()


def main():
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(name)s: %(message)s")
    threading.excepthook = crash
    options = parse_options()
    node = Node(options)
    signal.signal(signal.SIGTERM, node.on_signal)
    signal.signal(signal.SIGINT, node.on_signal)
    api.start(options.listen, node.inbox)
    node.run()


if __name__ == "__main__":
    main()
