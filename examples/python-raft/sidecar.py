"""A client for the sidecar's HTTP API. It implements the client contract in docs/reference/verify-node.md.

The node calls `send`, `set_peers` and `receive`, which never block. Background threads make the requests. One
condition variable guards all state of the client and its session; no thread holds it during I/O.
"""

import contextlib
import http.client
import json
import logging
import mmap
import socket
import threading
import time
import urllib.parse
from collections import deque
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from dataclasses import dataclass, field

import raftpb

log = logging.getLogger("sidecar")

MIN_BACKOFF_SECONDS, MAX_BACKOFF_SECONDS = 0.1, 1
# The timeout is long because PUT /v1/peers waits for a disk write. Retrying sooner would only queue more requests
# behind the first one.
REQUEST_TIMEOUT_SECONDS = 60
# The maximum time for which the process may be suspended without ending the session. After a longer suspension,
# proposals waiting in the socket buffers are too stale to deliver.
MAX_SUSPENSION_SECONDS = 4
WARN_INTERVAL_SECONDS = 5
# The size limit per queue: twice Raft's in-flight limit.
MAX_QUEUED_BYTES = 16 << 20
# The fixed overhead added to each message's size, so that the byte limit also bounds the number of small messages.
OVERHEAD_BYTES = 1024
MAX_PENDING_SNAPSHOTS = 256
MAX_FRAME_BYTES = 1 << 40
WRITE_BYTES = 64 << 10
# The socket buffers are kept small because heartbeats cannot overtake data that is already buffered.
SOCKET_BUFFER_BYTES = 128 << 10
INVALID_PEERS_STATUSES = (400, 409, 413, 415)
FRAMES = {"Content-Type": "application/octet-stream"}


@dataclass(frozen=True)
class Unreachable:
    """Messages to this peer were probably lost."""

    peer: int


@dataclass
class SnapshotResult:
    """Reported exactly once for each sent snapshot."""

    peer: int
    succeeded: bool


@dataclass
class Draining:
    """The sidecar is shutting down. A leader should transfer leadership now."""


@dataclass
class Stop:
    """The node must stop, and a restart would not help."""

    reason: str


class SidecarError(Exception):
    """The sidecar rejected or closed a request."""

    def __init__(self, text, status=None):
        super().__init__(text)
        self.status = status


FAILURES = (OSError, ValueError, http.client.HTTPException, SidecarError)


@dataclass
class _Peers:
    urls: dict[int, str]
    removed: list[int]
    result: Future = field(default_factory=Future)

    def resolve(self, error=None):
        if not self.result.done():
            self.result.set_exception(error) if error else self.result.set_result(None)


class Sidecar:
    def __init__(self, url: str, member: int, cluster: int, wake: Callable[[], None]):
        """`wake` is called when messages or reports are available from `receive`. It must not block."""
        self.address = urllib.parse.urlsplit(url).netloc
        self.identity = (member, cluster)
        self.wake = wake
        self.changed = threading.Condition()
        self.desired_peers = self.accepted_peers = None
        self._session = None
        self._reports = []
        self._warnings = {}

    def start(self):
        """Connects as soon as the sidecar is available, and reconnects whenever the connection is lost."""
        threading.Thread(target=self._run_sessions, daemon=True).start()

    def send(self, message: raftpb.Message):
        """Queues a message of any size. If it is dropped, `receive` returns a report."""
        with self.changed:
            if not (self._session and self._session.offer(message)):
                self.report(SnapshotResult(message.to, False) if message.type == "MsgSnap" else Unreachable(message.to))

    def receive(self) -> Iterator[raftpb.Message | Unreachable | SnapshotResult | Draining | Stop]:
        """Yields the queued reports and messages. A full receive queue applies backpressure to the peers."""
        with self.changed:
            reports, self._reports, session = self._reports, [], self._session
            messages = session.received.drain() if session else []
            if messages:
                self.changed.notify_all()
        yield from reports
        yield from (message for message in messages if session.is_live())

    def set_peers(self, urls: dict[int, str], removed: list[int]) -> Future:
        """Sets the peer URLs and the removed member IDs. The client retries until the sidecar accepts them.

        The future completes when the set is accepted or superseded. If the set is invalid, the future fails and the
        last accepted set remains in effect.
        """
        peers = _Peers(dict(urls), list(removed))
        with self.changed:
            replaced, self.desired_peers = self.desired_peers, peers
            if replaced:
                replaced.resolve()
            self.changed.notify_all()
        return peers.result

    def report(self, report):
        with self.changed:
            if not isinstance(report, Unreachable) or report not in self._reports:
                self._reports.append(report)
                self.wake()

    def warn(self, text, *arguments):
        """Logs a warning, at most once per interval for each format string."""
        with self.changed:
            due, suppressed = self._warnings.get(text, (0, 0))
            is_due = time.monotonic() >= due
            self._warnings[text] = (time.monotonic() + WARN_INTERVAL_SECONDS, 0) if is_due else (due, suppressed + 1)
        if is_due:
            log.warning(text + (f" ({suppressed} similar messages suppressed)" if suppressed else ""), *arguments)

    def _run_sessions(self):
        backoff, is_outage = MIN_BACKOFF_SECONDS, False
        while True:
            session = _Session(self)
            try:
                readers = session.open()
            except FAILURES as error:
                session.end(error)
                if not is_outage:
                    log.warning("cannot connect to the sidecar: %s; retrying", session.error)
            else:
                if is_outage:
                    log.info("connected to the sidecar")
                start_time = time.monotonic()
                with self.changed:
                    self._session = session
                    session.run(readers)
                    self.changed.wait_for(lambda: session.error)
                    self._session = None
                log.warning("lost the connection to the sidecar: %s; reconnecting", session.error)
                if time.monotonic() - start_time > MAX_BACKOFF_SECONDS:
                    backoff = MIN_BACKOFF_SECONDS
            if session.is_final:
                return
            is_outage = True
            time.sleep(backoff)
            backoff = min(2 * backoff, MAX_BACKOFF_SECONDS)


class _Queue:
    """A byte-bounded queue. An empty queue accepts an item of any size."""

    def __init__(self):
        self.items, self.bytes = deque(), 0

    def has_room(self, size):
        return not self.items or self.bytes + size + OVERHEAD_BYTES <= MAX_QUEUED_BYTES

    def push(self, item, size):
        self.items.append((item, size))
        self.bytes += size + OVERHEAD_BYTES

    def pop(self):
        item, size = self.items.popleft()
        self.bytes -= size + OVERHEAD_BYTES
        return item

    def drain(self):
        return [self.pop() for _ in range(len(self.items))]


class _Session:
    """A set of streaming requests. If one terminates, all are closed and the queued messages are discarded."""

    def __init__(self, client):
        self.error = None
        self.is_final = False
        self.received = _Queue()
        self._client, self._changed = client, client.changed
        self._sockets = set()
        self._last_tick = time.monotonic()
        self._known_peers = set()  # The peers confirmed by the sidecar.
        self._urgent, self._bulk = {}, {}  # Nonempty queues, by peer.
        self._recipients = set()
        self._unsent_snapshots = []
        self._pending_snapshots = []  # Queued or sent snapshots that are awaiting a result.

    def open(self):
        """Opens the session and returns the message and snapshot response streams."""
        self._spawn(self._watch_clock)
        status = json.loads(self._call("GET", "/v1/status"))
        if (int(status["member"], 16), int(status["cluster"], 16)) != self._client.identity:
            self._stop(f"the sidecar at {self._client.address} belongs to member {status['member']}"
                       f" in cluster {status['cluster']}")
        self._known_peers = {int(peer["id"], 16) for peer in status["peers"]}
        # Subscribe to events before sending any message, so that no drop or snapshot result is missed.
        events = _parse_events(self._stream("/v1/events"))
        next(events)  # run
        self._spawn(self._read_events, events)
        return [self._stream(path + "?snapshot-data=inline") for path in ("/v1/messages", "/v1/messages/snapshots")]

    def run(self, readers):
        for response in readers:
            self._spawn(self._read_messages, response)
        for task in self._write_messages, self._write_snapshots, self._update_peers:
            self._spawn(task)

    def end(self, error):
        with self._changed:
            if self.error:
                return
            self.error = error
            for each in self._sockets:
                with contextlib.suppress(OSError):  # The sidecar may have closed it.
                    each.shutdown(socket.SHUT_RDWR)
                each.close()
            for queue in self.received.items, self._urgent, self._bulk, self._unsent_snapshots:
                queue.clear()
            for peer in self._recipients:
                self._client.report(Unreachable(peer))
            for snapshot in list(self._pending_snapshots):
                self._complete_snapshot(snapshot, succeeded=False)
            self._changed.notify_all()

    def is_live(self):
        """Returns whether the session is open. Closes it after a suspension, which can leave stale proposals."""
        if time.monotonic() - self._last_tick >= MAX_SUSPENSION_SECONDS:
            self.end(SidecarError(f"the process was suspended for {MAX_SUSPENSION_SECONDS} s or more"))
        return not self.error

    def _watch_clock(self):
        while (now := time.monotonic()) and self.is_live():
            self._last_tick = now
            time.sleep(0.25)

    def _stop(self, reason):
        self.is_final = True
        self._client.report(Stop(reason))
        raise SidecarError(reason)

    def _spawn(self, task, *arguments):
        def run():
            try:
                task(*arguments)
            except FAILURES as error:
                self.end(SidecarError(str(error)))  # Drop the traceback, which would keep messages alive.

        threading.Thread(target=run, daemon=True).start()

    def _await(self, condition):
        """Waits until `condition` returns a truthy value, and returns that value. The caller holds the lock."""
        result = self._changed.wait_for(lambda: self.error or condition())
        if self.error:
            raise SidecarError("session closed")
        return result

    # Sending

    def offer(self, message):
        """Returns False if the message is dropped. The caller holds the lock."""
        if self.error:
            return False
        if message.type == "MsgSnap":
            if len(self._pending_snapshots) >= MAX_PENDING_SNAPSHOTS:
                self._client.warn("dropped a snapshot to peer %x: the snapshot queue is full", message.to)
                return False
            self._unsent_snapshots.append(message)
            self._pending_snapshots.append(message)
        else:
            frame = b"".join(raftpb.encode_frame(message))
            queues = self._bulk if message.type in ("MsgApp", "MsgProp") else self._urgent
            queue = queues.setdefault(message.to, _Queue())
            if not queue.has_room(len(frame)):
                self._client.warn("dropped a message to peer %x: the send queue is full; limit Raft's in-flight data"
                                  " (MAX_BYTES_IN_FLIGHT) to 8 MiB per follower", message.to)
                return False
            queue.push(frame, len(frame))
            self._recipients.add(message.to)
        self._changed.notify_all()
        return True

    def _is_held(self, peer):
        desired = self._client.desired_peers
        return desired and peer in desired.urls and peer not in self._known_peers

    def _next_frames(self):
        """Dequeues about WRITE_BYTES of frames, urgent messages first, round robin across peers."""
        frames = bytearray()
        for queues in self._urgent, self._bulk:
            while len(frames) < WRITE_BYTES and (ready := [peer for peer in queues if not self._is_held(peer)]):
                queue = queues.pop(ready[0])
                frames += queue.pop()
                if queue.items:
                    queues[ready[0]] = queue
        return frames

    def _write_messages(self):
        def chunks():
            while True:
                with self._changed:
                    frames = self._await(self._next_frames)
                yield frames

        def watch(sock):
            sock.recv(1)  # Returns when the sidecar responds or disconnects, which an idle writer would not notice.
            raise SidecarError("the sidecar closed the POST /v1/messages stream")

        connection = self._connect(timeout=None)
        self._spawn(watch, connection.sock)
        connection.request("POST", "/v1/messages", chunks(), FRAMES)

    def _write_snapshots(self):
        """Posts each snapshot in a separate request so that it does not delay heartbeats."""
        while True:
            with self._changed:
                message = self._await(lambda: next((m for m in self._unsent_snapshots if not self._is_held(m.to)), None))
                _remove(self._unsent_snapshots, message)
            try:
                parts = raftpb.encode_frame(message)
                headers = {**FRAMES, "Content-Length": sum(map(len, parts))}
                counts = json.loads(self._call("POST", "/v1/messages", parts, headers, timeout=None))
                if counts["accepted"] + counts["dropped"] != 1:
                    raise SidecarError("the sidecar closed the request before reading the snapshot")
            except FAILURES as error:
                self._client.warn("failed to send a snapshot to peer %x: %s", message.to, error)
                self._complete_snapshot(message, succeeded=False)
            message = parts = None

    def _complete_snapshot(self, message, succeeded):
        with self._changed:
            if _remove(self._pending_snapshots, message):
                self._client.report(SnapshotResult(message.to, succeeded))

    # Receiving

    def _read_messages(self, response):
        while True:
            self._read_message(response)

    def _read_message(self, response):
        word = _read(response, 8)
        if has_separate_data := word == b"SEPARATE":
            word = _read(response, 16)[-8:]
        if has_group := word == b"ENVELOPE":
            word = _read(response, 24)[-8:]
        if (length := int.from_bytes(word)) > MAX_FRAME_BYTES:
            raise SidecarError(f"frame length {length} exceeds the limit of 1 TiB")
        encoded = _read(response, length)
        try:
            message = raftpb.decode(encoded)
        except ValueError as error:
            self._client.warn("dropped a received message: cannot decode payload: %s", error)
            return
        if has_group:
            self._client.warn("dropped a received message: groups are not supported")
        elif has_separate_data:
            log.error("dropped a received snapshot: externally stored snapshot data is not supported")
            self._call("DELETE", f"/v1/snapshots/{message.snapshot.term}-{message.snapshot.index}")
        else:
            # Proposals can share the queue with other messages, because this Raft implementation never blocks on a
            # proposal. `receive` discards queued messages if the process was suspended.
            with self._changed:
                self._await(lambda: self.received.has_room(length))
                self.received.push(message, length)
                if len(self.received.items) == 1:
                    self._client.wake()

    def _read_events(self, events):
        for name, data in events:
            match name:
                case "unreachable":
                    self._client.report(Unreachable(int(data["peer"], 16)))
                case "snapshot-status":
                    peer, succeeded = int(data["peer"], 16), data["status"] == "finish"
                    if not succeeded:
                        self._client.warn("failed to send a snapshot to peer %x: %s", peer, data.get("error"))
                    with self._changed:
                        oldest = next((m for m in self._pending_snapshots if m.to == peer), None)
                        self._complete_snapshot(oldest, succeeded)
                case "message-dropped":
                    self._client.warn(f"the sidecar dropped a message ({data['reason']}): %s", data.get("error"))
                case "draining":
                    self._client.report(Draining())
                case "member-removed":
                    self._stop("this member was removed: " + data["reason"])
                case "missed":
                    raise SidecarError("missed sidecar events; Raft reports may have been lost")

    # Peers

    def _update_peers(self):
        client, acknowledged, backoff = self._client, None, MIN_BACKOFF_SECONDS
        while True:
            with self._changed:
                peers = self._await(lambda: client.desired_peers is not acknowledged and client.desired_peers)
                # Treat members that are not in the new set as unconfirmed, because the sidecar may remove them even if
                # we never receive its response.
                self._known_peers &= peers.urls.keys()
            body = {"peers": {f"{peer:x}": {"urls": [url]} for peer, url in peers.urls.items()},
                    "removed": [f"{member:x}" for member in peers.removed]}
            acknowledged = None
            try:
                self._call("PUT", "/v1/peers", json.dumps(body), {"Content-Type": "application/json"})
            except FAILURES as error:
                if getattr(error, "status", None) not in INVALID_PEERS_STATUSES:
                    client.warn("failed to update peers: %s; retrying", error)
                    time.sleep(backoff)
                    backoff = min(2 * backoff, MAX_BACKOFF_SECONDS)
                    continue
                log.error("failed to update peers: invalid peer set: %s", error)
                with self._changed:
                    peers.resolve(error)
                    if client.accepted_peers is peers:
                        client.accepted_peers = None
                    if client.desired_peers is peers:
                        client.desired_peers = client.accepted_peers
                    self._changed.notify_all()
            else:
                with self._changed:
                    peers.resolve()
                    client.accepted_peers = acknowledged = peers
                    self._known_peers, backoff = set(peers.urls), MIN_BACKOFF_SECONDS
                    self._changed.notify_all()

    # HTTP

    def _connect(self, timeout):
        connection = http.client.HTTPConnection(self._client.address, timeout=REQUEST_TIMEOUT_SECONDS)
        connection.auto_open = False
        connection.connect()
        with self._changed:
            if self.error:
                connection.close()
                raise SidecarError("session closed")
            self._sockets.add(connection.sock)
            connection.sock.settimeout(timeout)
            for option in socket.SO_RCVBUF, socket.SO_SNDBUF:
                connection.sock.setsockopt(socket.SOL_SOCKET, option, SOCKET_BUFFER_BYTES)
        return connection

    def _call(self, method, path, body=None, headers={}, timeout=REQUEST_TIMEOUT_SECONDS):
        with contextlib.closing(self._connect(timeout)) as connection:
            sock = connection.sock
            try:
                return _request(connection, method, path, body, headers).read()
            finally:
                with self._changed:
                    self._sockets.discard(sock)

    def _stream(self, path):
        connection = self._connect(REQUEST_TIMEOUT_SECONDS)
        sock = connection.sock
        response = _request(connection, "GET", path)
        sock.settimeout(None)
        return response


def _request(connection, method, path, body=None, headers={}):
    connection.request(method, path, body, headers)
    response = connection.getresponse()
    if response.status >= 300:
        raise SidecarError(f"{method} {path}: {response.status} {response.read().decode().strip()}", response.status)
    return response


def _read(response, length):
    # Use an anonymous mmap for large messages, because its pages are allocated lazily. Zeroing a large bytearray would
    # hold the GIL for so long that the client would mistake the pause for a process suspension.
    buffer = mmap.mmap(-1, length) if length > MAX_QUEUED_BYTES else bytearray(length)
    if length and response.readinto(buffer) < length:
        raise SidecarError("the sidecar closed the GET /v1/messages stream")
    return buffer


def _parse_events(response):
    name = None
    for line in response:
        key, _, value = line.decode().partition(":")
        if key == "event":
            name = value.strip()
        elif key == "data":
            yield name, json.loads(value)
    raise SidecarError("the sidecar closed the GET /v1/events stream")


def _remove(items, item):
    """Removes an item by identity, because equal snapshots are reported separately. Returns whether it was found."""
    position = next((i for i, each in enumerate(items) if each is item), None)
    return position is not None and items.pop(position) is item
