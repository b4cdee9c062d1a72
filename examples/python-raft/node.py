#!/usr/bin/env python3
"""A replicated key-value store behind a rafthttp sidecar, using the client in clients/python.

Start with this file: it connects Raft (raft.py, storage.py, database.py), the sidecar and the store's HTTP API (api.py).
See docs/guides/example-stores.md for how to run a cluster.
"""

import argparse
import asyncio
import contextlib
import json
import logging
import signal
import sys
import time
from pathlib import Path

import rafthttp_sidecar as sidecar

import api
import raftpb
from database import StorageError
from raft import NONE, LogLostError, Raft
from raftpb import Entry, Snapshot
from storage import Storage

log = logging.getLogger("node")

TICK_SECONDS = 0.1
SNAPSHOT_EVERY = 1000  # entries
# How long to wait for a leadership transfer. Raft aborts a transfer after one election timeout, so this value is longer
# than that. It is also shorter than the sidecar's shutdown grace period.
HANDOVER_SECONDS = 2
# A supervisor should not restart the node after this exit status.
EXIT_STOPPED = 3


class Node(sidecar.Handler):
    """A cluster member. Its state is confined to the event loop."""

    def __init__(self, options, on_applied=lambda index, state: None, token_file=None, ca_file=None):
        self.on_applied = on_applied
        self.storage = Storage(options.data)
        self.raft = Raft(options.id, self.storage)
        self.client = sidecar.Client(options.node, options.id, options.cluster, self, token_file=token_file, tls=ca_file)
        self.changed = asyncio.Event()  # Set when Raft may have something to persist, send or apply.
        self.tasks = asyncio.TaskGroup()
        self.requests = []  # Client requests that have not been served yet.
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

    async def run(self):
        async with self.tasks:
            self.tasks.create_task(self.client.run())
            next_tick = time.monotonic()
            while not self.can_exit():
                with contextlib.suppress(TimeoutError):
                    async with asyncio.timeout(next_tick - time.monotonic()):
                        await self.changed.wait()
                self.changed.clear()
                while self.requests:
                    self.serve(self.requests.pop(0))
                if time.monotonic() >= next_tick:
                    next_tick = time.monotonic() + TICK_SECONDS
                    self.raft.tick()
                    self.expire_requests()
                for message in self.raft.flush():  # One fsync for all of them.
                    self.send(message)
                self.apply_committed()
            await self.client.close()

    # The sidecar

    def send(self, message):
        encoded = sidecar.Message(message.to, raftpb.encode(message))
        if message.snapshot:
            self.tasks.create_task(self.send_snapshot(encoded, message.snapshot.data))
        else:
            self.client.send(encoded, bulk=message.type in ("MsgApp", "MsgProp"))

    async def send_snapshot(self, message, data):
        try:
            await self.client.send_snapshot(message, data, inline=True)
        except sidecar.SidecarError as error:
            log.warning("failed to send a snapshot to %x: %s", message.member, error)
            self.raft.report_snapshot(message.member, succeeded=False)
        else:
            self.raft.report_snapshot(message.member, succeeded=True)

    async def on_message(self, message):
        try:
            decoded = raftpb.decode(message.raftpb)
        except ValueError as error:
            log.warning("ignored a message from %x: %s", message.member, error)
        else:
            self.raft.step(decoded)
            self.changed.set()

    async def on_snapshot(self, snapshot):
        message = raftpb.decode(snapshot.message.raftpb)
        if snapshot.size:
            if message.snapshot.data:
                raise ValueError("the snapshot has both snapshot.data and separate data; this store uses only one")
            message.snapshot.data = await snapshot.read()
        self.raft.step(message)
        self.changed.set()

    def on_loss(self, loss):
        self.raft.report_unreachable(loss.member)

    def on_draining(self, grace_seconds):
        self.raft.transfer_leadership()
        self.changed.set()

    # Shutdown

    def on_signal(self):
        self.exit_deadline = self.exit_deadline or time.monotonic() + HANDOVER_SECONDS
        self.changed.set()

    def can_exit(self):
        """Returns whether the node may exit. A leader first transfers leadership to avoid an election timeout."""
        if self.exit_deadline is None:
            return False
        self.raft.transfer_leadership()
        return self.raft.leader not in (self.raft.id, NONE) or time.monotonic() >= self.exit_deadline

    # Clients

    def submit(self, request):
        self.requests.append(request)
        self.changed.set()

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
            self.on_applied(entry.index, self.state)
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
            raise sidecar.RemovedError("this member was removed")
        self.raft.set_voters({int(member, 16) for member in self.state["members"]})
        self.set_peers()

    def set_peers(self):
        peers = [sidecar.Peer(int(member, 16), [url]) for member, url in self.state["members"].items()]
        self.client.set_peers(peers, removed=[int(member, 16) for member in self.state["removed"]])


def parse_options():
    def hexadecimal(text):
        return int(text, 16)

    def members(text):
        return {api.member_id(member): url for member, url in (each.split("=", 1) for each in text.split(","))}

    def file(text):
        if not Path(text).is_file():
            raise argparse.ArgumentTypeError(f"{text!r} is not a file")
        return text

    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--id", type=hexadecimal, default=1, help="member ID in hexadecimal")
    parser.add_argument("--cluster", type=hexadecimal, default=1, help="cluster ID in hexadecimal")
    parser.add_argument("--members", type=members, required=True, help="peer URLs of all members (ID=URL,...)")
    parser.add_argument("--node", default="http://127.0.0.1:2381", help="the sidecar's --listen-node URL")
    parser.add_argument("--node-token-file", help="file containing the sidecar's bearer token")
    parser.add_argument("--node-trusted-ca-file", type=file, help="CA certificates (PEM) for an https --node")
    parser.add_argument("--data", type=Path, default="data", help="data directory")
    parser.add_argument("--listen", default="127.0.0.1:8080", help="address to listen on for client requests")
    parser.add_argument("--join", action="store_true", help="start with an empty log and join an existing cluster")
    return parser.parse_args()


async def serve(options):
    node = Node(options, token_file=options.node_token_file, ca_file=options.node_trusted_ca_file)
    loop = asyncio.get_running_loop()
    loop.add_signal_handler(signal.SIGTERM, node.on_signal)
    loop.add_signal_handler(signal.SIGINT, node.on_signal)
    api.start(options.listen, lambda request: loop.call_soon_threadsafe(node.submit, request))
    await node.run()


def main():
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(name)s: %(message)s")
    status = 0
    try:
        asyncio.run(serve(parse_options()))
    except* (sidecar.RemovedError, sidecar.WrongMemberError, LogLostError) as errors:
        log.error("stopping: %s", errors.exceptions[0])
        status = EXIT_STOPPED
    except* StorageError as errors:
        log.error("stopping: %s", errors.exceptions[0])
        status = 1
    sys.exit(status)


if __name__ == "__main__":
    main()
