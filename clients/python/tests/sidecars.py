"""Real sidecars and a recording node for the tests."""

import asyncio
import contextlib
import hashlib
import os
import socket
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

from rafthttp_sidecar import Client, Handler, Loss, Message, Snapshot
from rafthttp_sidecar import session_pb2 as pb

# Below the ephemeral range, so that no connection occupies a port while its sidecar starts or restarts.
PORTS = iter(range(10000, 11000))
RAFTHTTP = os.environ.setdefault("RAFTHTTP", str(Path(__file__).parents[3] / "bin/rafthttp"))
CLUSTER = 1
TIMEOUT_SECONDS = 120
APP, SNAP, HEARTBEAT = 3, 7, 8


def raft_message(kind: int, sender: int, to: int, term: int = 1, padding: int = 0) -> Message:
    """Encodes a raftpb.Message. The padding is in its context field."""
    raftpb = bytes([0x08, kind, 0x10, to, 0x18, sender, 0x20]) + varint(term)
    if kind == SNAP:
        raftpb += bytes([0x4A, 6, 0x12, 4, 0x10, 9, 0x18, 1])  # snapshot {metadata {index: 9, term: 1}}
    if padding:
        raftpb += b"\x62" + varint(padding) + bytes(padding)
    return Message(to, raftpb)


def varint(value: int) -> bytes:
    return bytes([value]) if value < 0x80 else bytes([value & 0x7F | 0x80]) + varint(value >> 7)


async def read_frame(reader: asyncio.StreamReader) -> pb.FromNode:
    prefix = await reader.readexactly(1)
    while prefix[-1] & 0x80:
        prefix += await reader.readexactly(1)
    size = sum((byte & 0x7F) << 7 * i for i, byte in enumerate(prefix))
    return pb.FromNode.FromString(await reader.readexactly(size))


def free_port() -> int:
    for port in PORTS:
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
            return port
    raise OSError("no free port between 10000 and 11000")


async def until(condition: Callable[[], object], step: Callable[[], object] = lambda: None) -> None:
    async with asyncio.timeout(TIMEOUT_SECONDS):
        while not condition():
            step()
            await asyncio.sleep(0.05)


class Sidecar:
    """A sidecar in a process of its own, for tests that need TLS, a Unix socket or a signal. It has no peers."""

    def __init__(self, directory: Path, member: int, url: str, *options: str) -> None:
        self.member, self.url, self.peer_url = member, url, f"http://127.0.0.1:{free_port()}"
        self._command = [RAFTHTTP, "sidecar", f"--member-id={member:x}", f"--cluster-id={CLUSTER:x}",
                         f"--peer={member:x}={self.peer_url}", f"--listen-node={url}",
                         f"--snapshot-dir={directory}/snapshots-{member}", *options]
        self.start()

    def start(self) -> None:
        self.process = subprocess.Popen(self._command, env={**os.environ, "JAVA_OPTS": "-Xmx128m"})

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


class Node(Handler):
    """Records what its client delivers."""

    def __init__(self, url: str, member: int, **options: Any) -> None:
        self.messages: list[Message] = []
        self.losses: list[Loss] = []
        self.snapshots: list[tuple[Message, bool, bytes]] = []  # With the SHA-256 of the data.
        self.events: list[str] = []
        self.rejection: Exception | None = None
        self.accepting = asyncio.Event()
        self.accepting.set()
        self.client = Client(url, member, CLUSTER, self, **options)
        self.running = asyncio.create_task(self.client.run())

    async def on_message(self, message: Message) -> None:
        self.messages.append(message)
        await self.accepting.wait()

    async def on_snapshot(self, snapshot: Snapshot) -> None:
        self.events.append("snapshot")
        await self.accepting.wait()
        if self.rejection:
            raise self.rejection
        digest = hashlib.sha256()
        async for chunk in snapshot.chunks:
            digest.update(chunk)
        self.snapshots.append((snapshot.message, snapshot.inline, digest.digest()))

    def on_loss(self, loss: Loss) -> None:
        self.losses.append(loss)

    def on_connect(self) -> None:
        self.events.append("connect")

    def on_disconnect(self) -> None:
        self.events.append("disconnect")

    def on_draining(self, grace_seconds: float) -> None:
        self.events.append("draining")

    def lost(self, reason: str) -> list[Loss]:
        return [loss for loss in self.losses if loss.reason == reason]
