import asyncio
import contextlib
import socket
import ssl
import urllib.parse
from collections.abc import AsyncIterator, Iterator
from pathlib import Path
from typing import cast

from google.protobuf.message import DecodeError

from . import session_pb2 as pb
from ._types import RemovedError, SidecarError, WrongMemberError

# For a session. Small, because a heartbeat cannot overtake data in a socket buffer.
SOCKET_BUFFER_BYTES = 128 << 10
# For a transfer. asyncio stops reading at twice this size, which is above a chunk.
TRANSFER_BUFFER_BYTES = 256 << 10
# The size limit of a frame. On a session, the sidecar's limit for messages is added; see rule 11 of the protocol.
BASE_FRAME_BYTES = 2 << 20
SILENCE_STEPS = 4
GOODBYE_ERRORS = {pb.Goodbye.REASON_WRONG_MEMBER: WrongMemberError, pb.Goodbye.REASON_REMOVED: RemovedError}


def encode(frame: pb.FromNode) -> bytes:
    body = frame.SerializeToString()
    prefix, size = bytearray(), len(body)
    while size > 0x7F:
        prefix.append(size & 0x7F | 0x80)
        size >>= 7
    return bytes([*prefix, size]) + body


@contextlib.contextmanager
def _as_sidecar_error() -> Iterator[None]:
    """Distinguishes a connection's failures from the application's, which may have the same types."""
    try:
        yield
    except (OSError, EOFError, UnicodeError, asyncio.LimitOverrunError, DecodeError) as error:
        raise SidecarError(str(error) or type(error).__name__) from error


class Connection:
    """Reads and writes frames. Every failure, including a Goodbye, raises SidecarError."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader, self._writer = reader, writer
        self._buffer = bytearray()
        self.max_frame_bytes = BASE_FRAME_BYTES

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        """Leaves the input in the socket. The stream would otherwise buffer it, although nobody reads."""
        transport = cast(asyncio.Transport, self._writer.transport)
        if transport.is_closing() or not transport.is_reading():
            yield
            return
        transport.pause_reading()
        try:
            yield
        finally:
            if not transport.is_closing():
                transport.resume_reading()

    async def read(self, silence_seconds: float | None = None) -> pb.ToNode:
        with _as_sidecar_error():
            size = 0
            for shift in range(0, 70, 7):
                byte, = await self._read_bytes(1, silence_seconds)
                size |= (byte & 0x7F) << shift
                if byte < 0x80:
                    break
            else:
                raise SidecarError("invalid frame length")
            if size > self.max_frame_bytes:
                raise SidecarError(f"frame of {size} bytes exceeds the limit of {self.max_frame_bytes} bytes")
            frame = pb.ToNode.FromString(await self._read_bytes(size, silence_seconds))
        if frame.HasField("goodbye"):
            raise GOODBYE_ERRORS.get(frame.goodbye.reason, SidecarError)(frame.goodbye.detail)
        return frame

    async def _read_bytes(self, size: int, silence_seconds: float | None) -> bytes:
        if silence_seconds is None and not self._buffer:  # Without a timeout, the stream's own buffer is enough.
            try:
                return await self._reader.readexactly(size)
            except asyncio.IncompleteReadError:
                raise SidecarError("the sidecar closed the connection") from None
        while len(self._buffer) < size:
            if not (data := await self._receive(silence_seconds)):
                raise SidecarError("the sidecar closed the connection")
            self._buffer += data
        data = bytes(self._buffer[:size])
        del self._buffer[:size]
        return data

    async def _receive(self, silence_seconds: float | None) -> bytes:
        # Wait in steps. A single timeout could expire while this process is stalled, although input has arrived.
        for _ in range(SILENCE_STEPS):
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(silence_seconds and silence_seconds / SILENCE_STEPS):
                    return await self._reader.read(SOCKET_BUFFER_BYTES)
        raise SidecarError(f"the sidecar was silent for {silence_seconds} s")

    async def discard_input(self) -> None:
        """Waits until the sidecar closes the connection."""
        with _as_sidecar_error():
            while await self._receive(None):
                pass

    async def expect(self, *kinds: str) -> pb.ToNode:
        """Returns the next frame of one of these kinds, skipping unknown frames."""
        while (frame := await self.read()).WhichOneof("frame") not in kinds:
            pass
        return frame

    async def write(self, data: bytes) -> None:
        with _as_sidecar_error():
            self._writer.write(data)
            await self._writer.drain()
        await asyncio.sleep(0)  # drain() does not yield while the socket keeps up, which would starve the pings.

    def close_output(self) -> None:
        with _as_sidecar_error():
            self._writer.write_eof() if self._writer.can_write_eof() else self._writer.close()


def _read_token(file: Path) -> str:
    token = file.read_bytes().strip()
    if not all(0x20 < byte < 0x7f for byte in token):
        raise SidecarError(f"the token in {file} contains whitespace or non-ASCII characters; save it as one line of"
                           " UTF-8 without a byte order mark")
    return token.decode()


class Dialer:
    def __init__(self, url: str, token_file: Path | None, tls: ssl.SSLContext | None) -> None:
        self._url, self._token_file = urllib.parse.urlsplit(url), token_file
        is_tcp = self._url.scheme in ("http", "https") and self._url.hostname and self._url.port
        if not is_tcp and not (self._url.scheme == "unix" and self._url.path and not self._url.netloc):
            raise ValueError(f"invalid sidecar URL {url!r}: expected http(s)://HOST:PORT or unix:/PATH")
        if tls and self._url.scheme != "https":
            raise ValueError(f"cannot use TLS with {url}: the URL must start with https://")
        self._tls = (tls or ssl.create_default_context()) if self._url.scheme == "https" else None

    @contextlib.asynccontextmanager
    async def connect(self, *, session: bool = False) -> AsyncIterator[Connection]:
        """Opens a connection for a session, or for one snapshot. The operating system sizes the latter's buffers."""
        limit = SOCKET_BUFFER_BYTES // 2 if session else TRANSFER_BUFFER_BYTES
        with _as_sidecar_error():
            request = (f"GET /v1/session HTTP/1.1\r\nHost: {self._url.netloc or 'localhost'}\r\n"
                       "Connection: Upgrade\r\nUpgrade: rafthttp-session\r\n")
            if self._token_file:
                request += f"Authorization: Bearer {_read_token(self._token_file)}\r\n"
            if self._url.scheme == "unix":
                try:
                    reader, writer = await asyncio.open_unix_connection(self._url.path, limit=limit)
                except PermissionError as error:
                    raise SidecarError("permission denied; run the node as the sidecar's user, or set the sidecar's"
                                       " --node-socket-mode") from error
            else:
                reader, writer = await asyncio.open_connection(self._url.hostname, self._url.port, ssl=self._tls,
                                                               limit=limit)
        try:
            with _as_sidecar_error():
                for option in (socket.SO_SNDBUF, socket.SO_RCVBUF) if session else ():
                    writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, option, SOCKET_BUFFER_BYTES)
                writer.write(request.encode() + b"\r\n")
                status = (await reader.readuntil(b"\r\n\r\n")).decode("latin-1").splitlines()[0]
            if not status.startswith("HTTP/1.1 101"):
                raise SidecarError(f"upgrade rejected with {status}")
            yield Connection(reader, writer)
        finally:
            writer.transport.abort()
