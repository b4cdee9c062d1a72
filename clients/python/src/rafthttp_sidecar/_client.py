import asyncio
import contextlib
import logging
import os
import ssl
import time
from collections import defaultdict, deque
from collections.abc import AsyncIterable, AsyncIterator, Awaitable, Iterable, Iterator
from pathlib import Path
from typing import NoReturn, TypeVar

from . import session_pb2 as pb
from ._connection import Connection, Dialer, encode
from ._memory import SnapshotMemory
from ._system import uptime
from ._types import Handler, Loss, Message, Peer, RemovedError, SidecarError, Snapshot, WrongMemberError

log = logging.getLogger("rafthttp_sidecar")

# docs/reference/session.md sets these times.
PING_SECONDS = 1
SILENCE_SECONDS = 4
MIN_BACKOFF_SECONDS, MAX_BACKOFF_SECONDS = 0.1, 1.0
CONNECT_SECONDS = 5
FLUSH_SECONDS = 1
LOG_INTERVAL_SECONDS = 5
URGENT_QUEUE_BYTES = 16 << 20  # Must hold a tick's heartbeats of all groups: at least 100,000.
BULK_QUEUE_BYTES = 32 << 20  # Four followers with 8 MiB in flight.
WRITE_BYTES = 64 << 10  # The bulk data per write, which an urgent message may have to wait for.
CHUNK_BYTES = 256 << 10
SNAPSHOT_MEMORY_BYTES = 64 << 20  # Holds several ordinary snapshots, and fits in a small container.
MAX_TRANSFERS_PER_MEMBER = 32
MAX_FETCHES = 512  # A sidecar has at most 256 snapshots on offer, and one more for each of 256 peers.
MAX_MESSAGE_BYTES = 512 << 20  # No sidecar has a higher size limit.
MAX_LOG_KINDS = 64  # Further kinds of warnings share one rate limit.

T = TypeVar("T")


async def _race(*awaitables: Awaitable[T]) -> T:
    """Returns the outcome of the first to finish, and cancels the others. The earlier argument wins a tie."""
    tasks = [asyncio.ensure_future(each) for each in awaitables]
    try:
        await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        return next(task for task in tasks if task.done()).result()
    finally:
        await _cancel(tasks)


async def _cancel(tasks: Iterable[asyncio.Future[T]]) -> None:
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)


class _Queue:
    def __init__(self, limit: int) -> None:
        self.frames = deque[bytes]()
        self.size, self.limit = 0, limit

    def take(self, max_bytes: int) -> bytes:
        frames, remaining = [], max(0, self.size - max_bytes)
        while self.size > remaining:
            frames.append(self.frames.popleft())
            self.size -= len(frames[-1])
        return b"".join(frames)


class _Session:
    """The state that is discarded when a session ends."""

    def __init__(self, connection: Connection) -> None:
        self.connection = connection
        self.id = 0
        self.draining = False
        self.urgent, self.bulk = _Queue(URGENT_QUEUE_BYTES), _Queue(BULK_QUEUE_BYTES)
        self.recipients = set[int]()
        self.transfers = defaultdict[int, asyncio.Semaphore](lambda: asyncio.Semaphore(MAX_TRANSFERS_PER_MEMBER))
        self.fetches = set[asyncio.Task[None]]()
        self.last_ping = uptime()
        self.writable, self.membership_applied, self.ended = asyncio.Event(), asyncio.Event(), asyncio.Event()

    def enqueue(self, queue: _Queue, frame: bytes) -> None:
        queue.frames.append(frame)
        queue.size += len(frame)
        self.writable.set()

    async def write(self, closing: asyncio.Event) -> NoReturn:
        while True:
            self.writable.clear()
            if self.urgent.size or self.bulk.size:
                await self.connection.write(self.urgent.take(self.urgent.size) + self.bulk.take(WRITE_BYTES))
            elif closing.is_set():
                # Let the sidecar close first. Closing a socket with unread input can discard what was written.
                self.connection.close_output()
                await self.until_ended()
            else:
                await self.writable.wait()

    async def ping(self) -> NoReturn:
        while True:
            self.check_suspension()
            self.last_ping = uptime()
            self.enqueue(self.urgent, encode(pb.FromNode(ping=pb.Ping())))
            await asyncio.sleep(PING_SECONDS)

    def check_suspension(self) -> None:
        if (seconds := uptime() - self.last_ping) >= SILENCE_SECONDS:
            raise SidecarError(f"the process was suspended or its event loop was blocked for {seconds:.1f} s")

    @contextlib.contextmanager
    def blaming_suspension(self) -> Iterator[None]:
        """Replaces an error that is only the consequence of a suspension."""
        try:
            yield
        except SidecarError:
            self.check_suspension()
            raise

    async def until_ended(self) -> NoReturn:
        await self.ended.wait()
        raise SidecarError("the session ended")


class Client:
    """A node's connection to its sidecar. Call all methods on the event loop that executes `run`.

    `url` is the sidecar's --listen-node: http(s)://HOST:PORT or unix:/PATH. `peers`, if given, replaces the peers in
    the sidecar's options. `token_file` is reread for each connection. `tls` is a PEM CA file or an SSLContext; by
    default, https trusts the system's CAs. `merge` lets the sidecar merge consecutive MsgApp and MsgAppResp messages,
    which must then mean what they do in go.etcd.io/raft. `snapshot_memory_bytes` limits the total size of the snapshots
    that `Snapshot.read` holds in memory. Further ones wait in order of arrival, and a larger one is read alone.
    """

    def __init__(self, url: str, member: int, cluster: int, handler: Handler, *, peers: Iterable[Peer] | None = None,
                 merge: bool = False, token_file: str | os.PathLike[str] | None = None,
                 tls: str | os.PathLike[str] | ssl.SSLContext | None = None,
                 snapshot_memory_bytes: int = SNAPSHOT_MEMORY_BYTES) -> None:
        if snapshot_memory_bytes < 1:
            raise ValueError(f"snapshot_memory_bytes must be at least 1, but is {snapshot_memory_bytes}")
        self._snapshot_memory = SnapshotMemory(snapshot_memory_bytes)
        if tls is not None and not isinstance(tls, ssl.SSLContext):
            tls = ssl.create_default_context(cafile=tls)
            # Accept what the other clients accept. The defaults reject an intermediate CA before Python 3.13, and
            # from then on a CA without a key usage, as made by `openssl req -x509`.
            tls.verify_flags = ssl.VERIFY_X509_TRUSTED_FIRST | ssl.VERIFY_X509_PARTIAL_CHAIN
        self._dialer = Dialer(url, Path(token_file) if token_file else None, tls)
        self._url, self._member, self._cluster, self._handler = url, member, cluster, handler
        self._members = {peer.id: _member(peer) for peer in peers or ()}
        self._complete, self._merge = peers is not None, merge
        self._results = deque[list[asyncio.Future[None]]]()  # One list for each Membership that awaits its result.
        self._session: _Session | None = None  # Set when Hello is written.
        self._max_message_bytes: int | None = None
        self._connected, self._closing, self._stopped = asyncio.Event(), asyncio.Event(), asyncio.Event()
        self._started = False
        self._log_limits: dict[str, tuple[float, int]] = {}

    @property
    def connected(self) -> bool:
        return self._connected.is_set()

    @property
    def max_message_bytes(self) -> int | None:
        """The sidecar's size limit for `Message.raftpb`, or None before the first session."""
        return self._max_message_bytes

    async def wait_connected(self) -> None:
        """Waits for a session. Raises SidecarError if the client stops first."""
        await _race(self._connected.wait(), self._stopped.wait())
        if self._stopped.is_set():
            raise SidecarError("the client has stopped")

    async def run(self) -> None:
        """Connects, and reconnects until `close` is called. Raises RemovedError, WrongMemberError, or the exception of
        a handler. Canceling it stops the client without flushing."""
        if self._started:
            raise RuntimeError("a client can run only once")
        self._started = True
        try:
            await _race(self._run_sessions(), self._flush_timeout())
        finally:
            self._stop()

    async def close(self) -> None:
        """Writes the queued messages for at most a second, and stops the client. Every pending call returns."""
        self._closing.set()
        if self._session:
            self._session.writable.set()
        if not self._started:
            self._stop()
        await self._stopped.wait()

    def send(self, message: Message, *, bulk: bool = False) -> None:
        """Queues any message but a MsgSnap, or calls `Handler.on_loss`. Set `bulk` for MsgApp and MsgProp."""
        session = self._session
        if not session or not self.connected:
            return self._report(Loss(message.member, (message.group,), "no_session"))
        queue = session.bulk if bulk else session.urgent
        frame = encode(pb.FromNode(message=_to_proto(message)))
        if queue.size and queue.size + len(frame) > queue.limit:
            detail = f"the send queue is full ({queue.limit >> 20} MiB); limit Raft's bytes in flight"
            return self._report(Loss(message.member, (message.group,), "queue_full", detail))
        session.recipients.add(message.member)
        session.enqueue(queue, frame)

    async def send_snapshot(self, message: Message, data: bytes | bytearray | memoryview | AsyncIterable[bytes], *,
                            inline: bool, size: int | None = None) -> None:
        """Sends a MsgSnap and its data, and returns when the recipient's node has accepted them.

        Set `inline` if the data was taken out of the message's snapshot.data. `size`, in bytes, lets the sidecar reject
        an iterable that does not fit before reading it. Raises SidecarError on failure. Canceling ends the transfer.
        At most 32 transfers to a member run at once; further calls wait. A snapshot that the recipient's node holds no
        longer counts.
        """
        session = self._session
        if not session or not self.connected:
            raise SidecarError("not connected to the sidecar")
        if not isinstance(data, AsyncIterable):
            size = len(data)
        request = pb.SendSnapshot(session=session.id, message=_to_proto(message), inline=inline, size=size,
                                  report_progress=True)
        ready = asyncio.Event()

        async def upload(connection: Connection) -> NoReturn:
            await connection.write(encode(pb.FromNode(send_snapshot=request)))
            await ready.wait()
            async for part in _parts(data):
                for start in range(0, len(part), CHUNK_BYTES):
                    await connection.write(encode(pb.FromNode(chunk=bytes(part[start:start + CHUNK_BYTES]))))
            await connection.write(encode(pb.FromNode(end=pb.End())))
            await session.until_ended()

        async def result(connection: Connection, slot: contextlib.AsyncExitStack) -> str:
            while not (frame := await connection.expect("ready", "waiting", "result")).HasField("result"):
                if frame.HasField("ready"):
                    ready.set()
                else:
                    await slot.aclose()
            return frame.result.error

        async def transfer() -> str:
            await session.membership_applied.wait()
            async with contextlib.AsyncExitStack() as slot:
                await slot.enter_async_context(session.transfers[message.member])
                async with self._dialer.connect() as connection:
                    return await _race(result(connection, slot), upload(connection))

        with session.blaming_suspension():
            error = await _race(transfer(), session.until_ended())
        if error:
            raise SidecarError(error)

    def set_peers(self, peers: Iterable[Peer], removed: Iterable[int] = ()) -> asyncio.Future[None]:
        """Replaces all peers and removed members, including the peers in the sidecar's options.

        Like every membership change, this takes effect without being awaited. The future completes when a sidecar has
        applied the change, and fails with SidecarError if an entry is invalid or the client stops.
        """
        members = [*map(_member, peers), *(pb.Member(id=each, status="STATUS_REMOVED") for each in removed)]
        self._members, self._complete = {}, True
        return self._change(*members)

    def add_peer(self, peer: Peer) -> asyncio.Future[None]:
        """Adds or updates a peer."""
        return self._change(_member(peer))

    def forget_peer(self, member: int) -> asyncio.Future[None]:
        """Drops a peer that may return under the same ID."""
        return self._change(pb.Member(id=member, status="STATUS_FORGOTTEN"))

    def remove_peer(self, member: int) -> asyncio.Future[None]:
        """Marks a member as removed from the cluster. The sidecar rejects it and tells it to stop."""
        return self._change(pb.Member(id=member, status="STATUS_REMOVED"))

    def _change(self, *members: pb.Member) -> asyncio.Future[None]:
        self._members.update((member.id, member) for member in members)
        result = asyncio.get_running_loop().create_future()
        self._results.append([result])
        if self._stopped.is_set():
            self._stop()
        elif session := self._session:
            session.membership_applied.clear()
            session.enqueue(session.urgent, encode(pb.FromNode(membership=self._membership())))
        return result

    def _membership(self) -> pb.Membership | None:
        if not self._members and not self._complete:
            return None
        return pb.Membership(members=self._members.values(), complete=self._complete)

    def _complete_change(self, error: str) -> None:
        for result in self._results.popleft():
            if result.cancelled():
                continue
            result.set_exception(SidecarError(error)) if error else result.set_result(None)
            result.exception()  # Awaiting is optional, so asyncio must not warn of an unretrieved exception.

    def _stop(self) -> None:
        self._stopped.set()
        while self._results:
            self._complete_change("the client has stopped")

    async def _flush_timeout(self) -> None:
        await self._closing.wait()
        if self.connected:
            await asyncio.sleep(FLUSH_SECONDS)

    async def _run_sessions(self) -> None:
        backoff = MIN_BACKOFF_SECONDS
        while not self._closing.is_set():
            session = None
            try:
                async with contextlib.AsyncExitStack() as cleanup:
                    session = await self._open(cleanup)
                    start = time.monotonic()
                    with session.blaming_suspension():
                        await _race(self._read(session), session.write(self._closing), session.ping())
            except (RemovedError, WrongMemberError):
                raise
            except SidecarError as error:
                if self._closing.is_set():
                    return
                if session:
                    log.warning("disconnected from the sidecar at %s: %s; reconnecting", self._url, error)
                    # A short session does not reset the delay: two nodes may be replacing each other's sessions.
                    if time.monotonic() - start > MAX_BACKOFF_SECONDS:
                        backoff = MIN_BACKOFF_SECONDS
                else:
                    self._warn("connect", f"cannot connect to the sidecar at {self._url}: {error}; retrying")
                await asyncio.sleep(backoff)
                backoff = min(2 * backoff, MAX_BACKOFF_SECONDS)

    async def _open(self, cleanup: contextlib.AsyncExitStack) -> _Session:
        try:
            async with asyncio.timeout(CONNECT_SECONDS):
                connection = await cleanup.enter_async_context(self._dialer.connect(session=True))
                session = self._session = _Session(connection)
                cleanup.push_async_callback(self._end, session)
                hello = pb.Hello(member=self._member, cluster=self._cluster, membership=self._membership(),
                                 merge=self._merge)
                if hello.HasField("membership"):  # Its result also covers every change that is still waiting.
                    self._results = deque([[result for results in self._results for result in results]])
                else:
                    session.membership_applied.set()
                await connection.write(encode(pb.FromNode(hello=hello)))
                welcome = (await connection.expect("welcome")).welcome
        except TimeoutError:
            raise SidecarError(f"no welcome within {CONNECT_SECONDS} s") from None
        session.id, self._max_message_bytes = welcome.session, min(welcome.max_message_bytes, MAX_MESSAGE_BYTES)
        connection.max_frame_bytes += self._max_message_bytes
        log.info("connected to the sidecar at %s", self._url)
        self._connected.set()
        self._handler.on_connect()
        return session

    async def _end(self, session: _Session) -> None:
        was_connected, self._session = self.connected, None
        self._connected.clear()
        session.ended.set()
        await _cancel(session.fetches)
        if was_connected:
            self._handler.on_disconnect()
        for member in session.recipients:
            self._report(Loss(member, (), "no_session"))

    async def _read(self, session: _Session) -> NoReturn:
        while True:
            frame = await session.connection.read(SILENCE_SECONDS)
            if uptime() - session.last_ping > PING_SECONDS:
                await asyncio.sleep(0)  # Buffered frames are read without yielding, which would starve the pings.
            session.check_suspension()
            match frame.WhichOneof("frame"):
                case "message":
                    await self._handler.on_message(_from_proto(frame.message))
                case "loss":
                    loss = frame.loss
                    self._report(Loss(loss.member, tuple(loss.groups), loss.reason, loss.detail))
                case "down" if frame.down.member:
                    self._handler.on_down(frame.down.member)
                case "membership_result" if self._results:
                    if error := frame.membership_result.error:
                        self._warn("membership", f"failed to update peers: {error}")
                    self._complete_change(error)
                    if not self._results:
                        session.membership_applied.set()
                case "snapshot_offer" if len(session.fetches) >= MAX_FETCHES:
                    self._warn("offer", f"ignored a snapshot: {MAX_FETCHES} are being received")
                case "snapshot_offer":
                    offer = frame.snapshot_offer
                    fetch = asyncio.create_task(self._fetch(session, offer, _from_proto(offer.message)))
                    session.fetches.add(fetch)
                    fetch.add_done_callback(session.fetches.discard)
                case "draining" if not session.draining:
                    session.draining = True
                    log.info("the sidecar is shutting down")
                    self._handler.on_draining(min(frame.draining.grace_millis, 2**31 - 1) / 1000)

    async def _fetch(self, session: _Session, offer: pb.SnapshotOffer, message: Message) -> None:
        complete = False

        async def chunks(connection: Connection) -> AsyncIterator[bytes]:
            nonlocal complete
            received = 0
            with session.blaming_suspension():
                while (frame := await connection.expect("chunk", "end")).HasField("chunk"):
                    if (received := received + len(chunk := frame.chunk)) > offer.size:
                        raise SidecarError(f"snapshot data exceeds the offered size of {offer.size} bytes")
                    yield chunk
            if received < offer.size:
                raise SidecarError(f"snapshot data ended after {received} of {offer.size} bytes")
            session.check_suspension()
            complete = True

        error = ""
        try:
            async with self._dialer.connect() as connection:
                request = pb.FetchSnapshot(session=session.id, id=offer.id)
                await connection.write(encode(pb.FromNode(fetch_snapshot=request)))
                data = chunks(connection)
                try:
                    await self._handle_snapshot(offer, message, connection, data)
                    async for _ in data:  # Success must follow the end of the data.
                        pass
                    if not complete:
                        raise SidecarError("the snapshot data is incomplete")
                except Exception as rejection:
                    error = f"{type(rejection).__name__}: {rejection}"
                    self._warn("snapshot", f"failed to receive a snapshot from {message.member:x}: {error}")
                await connection.write(encode(pb.FromNode(result=pb.Result(error=error))))
                if error:  # Closing a socket with unread input could lose the result.
                    await connection.discard_input()
        except SidecarError as failure:
            if not error:
                self._warn("snapshot", f"failed to receive a snapshot from {message.member:x}: {failure}")

    async def _handle_snapshot(self, offer: pb.SnapshotOffer, message: Message, connection: Connection,
                               data: AsyncIterator[bytes]) -> None:
        """Calls the handler, and then releases the memory that it has reserved."""
        is_reserved = False

        async def reserve() -> None:
            nonlocal is_reserved
            if not is_reserved:
                with connection.paused():  # The open fetch keeps the offer from expiring.
                    await reservation.enter_async_context(self._snapshot_memory.reserve(offer.size))
                is_reserved = True

        async with contextlib.AsyncExitStack() as reservation:
            await self._handler.on_snapshot(Snapshot(message, offer.inline, offer.size, data, reserve))

    def _report(self, loss: Loss) -> None:
        if loss.detail:
            self._warn(loss.reason, f"dropped a message to {loss.member:x} ({loss.reason}): {loss.detail}")
        if loss.member:
            self._handler.on_loss(loss)

    def _warn(self, kind: str, text: str) -> None:
        if kind not in self._log_limits and len(self._log_limits) >= MAX_LOG_KINDS:
            kind = ""
        due, suppressed = self._log_limits.get(kind, (0, 0))
        if time.monotonic() < due:
            self._log_limits[kind] = due, suppressed + 1
        else:
            self._log_limits[kind] = time.monotonic() + LOG_INTERVAL_SECONDS, 0
            noun = "message" if suppressed == 1 else "messages"
            log.warning("%s%s", text, f" ({suppressed} similar {noun} suppressed)" if suppressed else "")


def _member(peer: Peer) -> pb.Member:
    return pb.Member(id=peer.id, urls=peer.urls, status="STATUS_LEARNER" if peer.learner else "STATUS_VOTER",
                     dialect=f"DIALECT_{peer.dialect.name}", name=peer.name)


def _to_proto(message: Message) -> pb.RaftMessage:
    return pb.RaftMessage(member=message.member, group=message.group, raftpb=message.raftpb)


def _from_proto(message: pb.RaftMessage) -> Message:
    if not message.member:
        raise SidecarError("the sidecar sent a message without a sender")
    return Message(message.member, message.raftpb, message.group)


async def _parts(data: bytes | bytearray | memoryview | AsyncIterable[bytes]) -> AsyncIterator[memoryview]:
    if isinstance(data, AsyncIterable):
        async for part in data:
            yield memoryview(part)
    else:
        yield memoryview(data)
