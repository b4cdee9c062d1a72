"""A client for the sidecar's HTTP API. It follows the rules in docs/reference/verify-node.md.

The node calls `send` and `set_peers`, which never block. Background threads make the requests, reconnect after a
failure, and put into the node's inbox what it has to act on: a Message, or one of the four reports below.
"""

import contextlib
import http.client
import json
import logging
import queue
import socket
import threading
import time
import urllib.parse
from dataclasses import dataclass

import raftpb

log = logging.getLogger("sidecar")

RETRY_SECONDS = 0.2
# Longer than the sidecar's --peer-snapshot-timeout, for which it may stop reading a snapshot.
TIMEOUT_SECONDS = 60
MAX_QUEUED_MESSAGES = 4096
# Heartbeats cannot overtake what is already in the socket's buffer, so keep that small.
RECEIVE_BUFFER_BYTES = 128 * 1024


@dataclass
class Unreachable:
    """Messages to this peer were probably lost."""

    peer: int


@dataclass
class SnapshotResult:
    """Comes exactly once for each snapshot that was sent."""

    peer: int
    succeeded: bool


@dataclass
class Draining:
    """The sidecar is shutting down. A leader should transfer its leadership while it still can."""


@dataclass
class Stop:
    """The node must stop, and a restart would not help."""

    reason: str


class SidecarError(Exception):
    """The sidecar rejected a request, or belongs to another member."""


FAILURES = (OSError, http.client.HTTPException, SidecarError)


class Sidecar:
    def __init__(self, url: str, member: int, cluster: int, inbox: queue.Queue):
        """The inbox should be bounded: while it is full, the client stops reading, and the peers slow down."""
        self._address = urllib.parse.urlsplit(url).netloc
        self._identity = (member, cluster)
        self._inbox = inbox
        self._outbox = queue.Queue(MAX_QUEUED_MESSAGES)
        self._peers_due = threading.Event()
        self._lock = threading.Lock()  # Guards the fields below.
        self._peers = {}
        self._removed = []
        self._awaiting_snapshot = set()  # The peers for which a SnapshotResult is owed.

    def start(self):
        """Connects now, or as soon as there is a sidecar. Call `set_peers` first."""
        for task in self._send_messages, self._receive_messages, self._watch_events, self._update_peers:
            threading.Thread(target=self._repeat, args=[task], daemon=True).start()

    def send(self, message: raftpb.Message) -> bool:
        """Queues a message. Returns False if the queue is full: then report the peer to Raft as unreachable."""
        if message.type == "MsgSnap":
            with self._lock:
                self._awaiting_snapshot.add(message.to)
            threading.Thread(target=self._send_snapshot, args=[message], daemon=True).start()
            return True
        try:
            self._outbox.put_nowait(message)
            return True
        except queue.Full:
            return False

    def set_peers(self, urls: dict[int, str], removed: list[int]):
        """Sets the other members' peer URLs, and the IDs of the members that were removed."""
        with self._lock:
            self._peers, self._removed = dict(urls), list(removed)
        self._peers_due.set()

    # Messages

    def _send_messages(self, connection):
        """Writes all messages to one chunked request, which ends only when the connection breaks."""
        recipients = set()

        def chunks():
            while True:
                batch = [self._outbox.get(), *(self._outbox.get() for _ in range(self._outbox.qsize()))]
                recipients.update(message.to for message in batch)
                yield b"".join(raftpb.to_json(message) + b"\n" for message in batch)

        try:
            connection.request("POST", "/v1/messages", chunks(), {"Content-Type": "application/json"})
        finally:
            # The sidecar reports what it drops, but cannot know what never reached it.
            for peer in recipients:
                self._inbox.put(Unreachable(peer))

    def _receive_messages(self, connection):
        connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, RECEIVE_BUFFER_BYTES)
        for line in _stream(connection, "/v1/messages", "application/json"):
            message = raftpb.from_json(line)
            # On this thread, so that the entries that follow a snapshot cannot overtake it.
            if message.type != "MsgSnap" or self._fetch_snapshot(message.snapshot):
                self._inbox.put(message)

    # Snapshots

    def _send_snapshot(self, message):
        try:
            with self._connect() as connection:
                body = raftpb.snapshot_frame(message) + message.snapshot.data
                _request(connection, "POST", "/v1/snapshots", body, "application/octet-stream").read()
            # The sidecar has the data. An event will say whether the peer has received it.
        except FAILURES as error:
            log.warning("cannot send a snapshot to %x: %r", message.to, error)
            self._report_snapshot(message.to, succeeded=False)

    def _fetch_snapshot(self, snapshot) -> bool:
        """Fills in the data, which the sidecar has stored. If that fails, the leader sends the snapshot again."""
        path = f"/v1/snapshots/{snapshot.term}-{snapshot.index}"
        try:
            with self._connect() as connection:
                snapshot.data = _request(connection, "GET", path).read()
                _request(connection, "DELETE", path).read()
            return True
        except FAILURES as error:
            log.warning("cannot fetch %s: %r", path, error)
            return False

    def _report_snapshot(self, peer, succeeded):
        with self._lock:
            if peer not in self._awaiting_snapshot:
                return
            self._awaiting_snapshot.remove(peer)
        self._inbox.put(SnapshotResult(peer, succeeded))

    # Events and peers

    def _watch_events(self, connection):
        name = None
        for line in _stream(connection, "/v1/events", "text/event-stream"):
            field, _, value = line.decode().partition(":")
            if field == "event":
                name = value.strip()
            elif field == "data":
                self._handle_event(name, json.loads(value))

    def _handle_event(self, name, data):
        match name:
            case "run" | "missed":
                self._resynchronize()
            case "unreachable":
                self._inbox.put(Unreachable(int(data["peer"], 16)))
            case "snapshot-status":
                self._report_snapshot(int(data["peer"], 16), data["status"] == "finish")
            case "draining":
                self._inbox.put(Draining())
            case "member-removed":
                self._inbox.put(Stop("this member was removed: " + data["reason"]))

    def _resynchronize(self):
        """Assumes that the sidecar has restarted and lost everything.

        Every event stream begins with "run", so this also covers the events that were missed between two streams.
        """
        with self._lock:
            peers, awaiting_snapshot = list(self._peers), list(self._awaiting_snapshot)
        for peer in awaiting_snapshot:
            self._report_snapshot(peer, succeeded=False)
        for peer in peers:
            self._inbox.put(Unreachable(peer))
        self._peers_due.set()

    def _update_peers(self, connection):
        """Takes a new connection for each change, because the sidecar closes idle ones."""
        self._peers_due.clear()
        with self._lock:
            body = {"peers": {f"{peer:x}": {"urls": [url]} for peer, url in self._peers.items()},
                    "removed": [f"{member:x}" for member in self._removed]}
        _request(connection, "PUT", "/v1/peers", json.dumps(body).encode()).read()
        connection.close()
        self._peers_due.wait()

    # Connections

    def _repeat(self, task):
        """Runs a task on a new connection whenever it has ended, for example because the sidecar restarts."""
        last_error = None
        while True:
            try:
                with self._connect() as connection:
                    task(connection)
                last_error = None
            except FAILURES as error:
                if repr(error) != last_error:
                    last_error = repr(error)
                    log.warning("%s: %s; retrying", task.__name__.strip("_"), last_error)
                time.sleep(RETRY_SECONDS)

    @contextlib.contextmanager
    def _connect(self):
        """Connects, and checks that it is this member's sidecar: another one would send in another member's name."""
        with contextlib.closing(http.client.HTTPConnection(self._address, timeout=TIMEOUT_SECONDS)) as connection:
            connection.auto_open = False  # No reconnecting without this check.
            connection.connect()
            status = json.load(_request(connection, "GET", "/v1/status"))
            if (int(status["member"], 16), int(status["cluster"], 16)) != self._identity:
                reason = f"the sidecar at {self._address} is member {status['member']} of cluster {status['cluster']}"
                self._inbox.put(Stop(reason))
                raise SidecarError(reason)
            yield connection


def _request(connection, method, path, body=None, media_type="application/json"):
    headers = {"Content-Type": media_type} if body else {}
    connection.request(method, path, body, headers)
    return _response(connection, f"{method} {path}")


def _stream(connection, path, media_type):
    """Yields the lines of a response that has no end, and raises an error if it ends anyway."""
    connection.sock.settimeout(None)
    connection.request("GET", path, headers={"Accept": media_type})
    for line in _response(connection, f"GET {path}"):
        if line.endswith(b"\n"):  # A broken connection can cut the last line short.
            yield line
    raise SidecarError(f"GET {path} has ended")


def _response(connection, request):
    response = connection.getresponse()
    if response.status >= 300:
        raise SidecarError(f"{request}: {response.status} {response.read().decode().strip()}")
    return response
