"""Tests the client against two real sidecars: a listens on a Unix socket, and b uses TLS and a token."""

import asyncio
import hashlib
import os
import random
import signal
import ssl
import subprocess
import sys
import tempfile
import unittest
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

from rafthttp_sidecar import Message, Peer, RemovedError, SidecarError, WrongMemberError
from sidecars import APP, HEARTBEAT, SNAP, TIMEOUT_SECONDS, Node, Sidecar, free_port, raft_message, until

A, B, C = 1, 2, 3
# Computed in advance, because blocking the event loop would end the sessions.
LARGE_DATA = random.randbytes((1 << 20) + 1) * 256
LARGE_DIGEST = hashlib.sha256(LARGE_DATA).digest()


class SidecarsTest(unittest.IsolatedAsyncioTestCase):
    directory: Path
    sidecar_a: Sidecar
    sidecar_b: Sidecar

    @classmethod
    def setUpClass(cls) -> None:
        directory = cls.directory = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        (directory / "token").write_text("0123456789abcdef0123456789abcdef\n")
        subprocess.run("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=sidecar -keyout key.pem -out cert.pem "
                       "-addext subjectAltName=IP:127.0.0.1".split(), cwd=directory, check=True, capture_output=True)
        cls.sidecar_a = Sidecar(directory, A, f"unix:{directory}/a.sock")
        cls.addClassCleanup(cls.sidecar_a.kill)
        cls.sidecar_b = Sidecar(directory, B, f"https://127.0.0.1:{free_port()}",
                                f"--node-token-file={directory}/token",
                                f"--node-cert-file={directory}/cert.pem", f"--node-key-file={directory}/key.pem")
        cls.addClassCleanup(cls.sidecar_b.kill)

    async def asyncSetUp(self) -> None:
        asyncio.get_running_loop().set_debug(False)
        self.peer_a, self.peer_b = Peer(A, [self.sidecar_a.peer_url]), Peer(B, [self.sidecar_b.peer_url])
        self.a = self.node(self.sidecar_a.url, A, peers=[self.peer_b])
        self.b = self.node_b(peers=[self.peer_a])
        await self.exchange_heartbeats()

    def node(self, url: str, member: int, **options: Any) -> Node:
        node = Node(url, member, **options)
        self.addAsyncCleanup(node.client.close)
        return node

    def node_b(self, **options: Any) -> Node:
        secure = {"token_file": self.directory / "token", "tls": self.directory / "cert.pem"}
        return self.node(self.sidecar_b.url, B, **secure | options)

    async def exchange_heartbeats(self) -> None:
        """Waits until messages pass in both directions, and forgets what has happened so far."""
        for sender, recipient, route in (self.a, self.b, (A, B)), (self.b, self.a, (B, A)):
            message = raft_message(HEARTBEAT, *route, term=random.randrange(1, 1 << 60))
            await until(lambda: Message(route[0], message.raftpb) in recipient.messages,
                        lambda: sender.client.send(message))
        for node in self.a, self.b:
            node.messages.clear()
            node.losses.clear()
            node.events.clear()

    async def test_should_send_large_snapshot_unchanged(self) -> None:
        message = raft_message(SNAP, A, B)

        await self.a.client.send_snapshot(message, LARGE_DATA, inline=True)

        self.assertEqual(self.b.snapshots, [(Message(A, message.raftpb), True, LARGE_DIGEST)])

    async def test_should_stream_separate_snapshot_data(self) -> None:
        parts = [b"first", b"", random.randbytes(3 << 20)]

        async def data() -> AsyncIterator[bytes]:
            for part in parts:
                yield part

        await self.b.client.send_snapshot(raft_message(SNAP, B, A), data(), inline=False)

        self.assertEqual([each[1:] for each in self.a.snapshots], [(False, hashlib.sha256(b"".join(parts)).digest())])

    async def test_should_fail_snapshot_when_recipient_rejects_it(self) -> None:
        self.b.rejection = OSError("disk full")

        with self.assertRaises(SidecarError):
            await self.a.client.send_snapshot(raft_message(SNAP, A, B), bytes(1 << 20), inline=True)

        self.assertEqual(self.b.events, ["snapshot"])

    async def test_should_fail_snapshot_before_end_of_data_when_peer_is_unknown(self) -> None:
        with self.assertRaisesRegex(SidecarError, "peer"):
            await self.a.client.send_snapshot(raft_message(SNAP, A, C), stalled(asyncio.Event()), inline=False)

    async def test_should_return_from_pending_calls_when_sidecar_freezes_during_snapshot(self) -> None:
        self.a.accepting.clear()
        receiving = asyncio.create_task(self.b.client.send_snapshot(raft_message(SNAP, B, A), b"data", inline=True))
        await until(lambda: "snapshot" in self.a.events)
        started = asyncio.Event()
        data = stalled(started)
        sending = asyncio.create_task(self.a.client.send_snapshot(raft_message(SNAP, A, B), data, inline=True))
        await started.wait()

        self.sidecar_a.process.send_signal(signal.SIGSTOP)
        try:
            os.waitpid(self.sidecar_a.process.pid, os.WUNTRACED)
            change = self.a.client.forget_peer(C)
            with self.assertRaisesRegex(SidecarError, "session ended"):
                await asyncio.wait_for(sending, TIMEOUT_SECONDS)
            await until(lambda: self.a.lost("no_session"))
            await self.a.client.close()
            with self.assertRaisesRegex(SidecarError, "stopped"):
                await change
        finally:
            self.sidecar_a.process.send_signal(signal.SIGCONT)
        with self.assertRaises(SidecarError):
            await asyncio.wait_for(receiving, TIMEOUT_SECONDS)

    async def test_should_report_unreachable_and_fail_snapshot_when_node_is_killed_after_forking(self) -> None:
        await self.a.client.close()
        heartbeat = raft_message(HEARTBEAT, B, A)
        command = [sys.executable, str(Path(__file__).with_name("forking_node.py")), self.sidecar_a.url, str(A)]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as parent:
            try:
                assert parent.stdout
                forked = asyncio.create_task(asyncio.to_thread(parent.stdout.readline))
                await until(forked.done, lambda: self.b.client.send(heartbeat))
                self.assertEqual(forked.result(), b"forked\n")
            finally:
                parent.kill()
            self.b.losses.clear()
            snapshot = asyncio.create_task(self.b.client.send_snapshot(raft_message(SNAP, B, A), b"data", inline=True))

            await until(lambda: self.b.lost("unreachable"), lambda: self.b.client.send(heartbeat))

            with self.assertRaises(SidecarError):
                await asyncio.wait_for(snapshot, TIMEOUT_SECONDS)

    async def test_should_report_limit_and_keep_session_when_message_is_too_large(self) -> None:
        limit = self.a.client.max_message_bytes
        assert limit

        with self.assertLogs("rafthttp_sidecar", "WARNING") as logs:
            self.a.client.send(raft_message(APP, A, B, padding=limit), bulk=True)
            await until(lambda: self.a.lost("too_large"))

        self.assertIn(self.a.lost("too_large")[0].detail, logs.output[0])
        self.assertEqual(self.a.events, [])

    async def test_should_follow_membership_changes(self) -> None:
        # C is not running. B would return at once, as a remote.
        await self.a.client.add_peer(Peer(C, [f"http://127.0.0.1:{free_port()}"]))
        self.a.client.forget_peer(B)
        await self.a.client.forget_peer(C)
        self.a.client.send(raft_message(HEARTBEAT, A, C))
        await until(lambda: self.a.lost("unknown_peer"))

        with self.assertRaisesRegex(SidecarError, "ftp"):
            await self.a.client.add_peer(Peer(C, ["ftp://host:1"]))
        self.a.client.forget_peer(C)
        self.a.client.add_peer(Peer(B, self.peer_b.urls, learner=True))

        await self.exchange_heartbeats()

    async def test_should_drain_and_restore_peers_when_sidecar_restarts(self) -> None:
        self.sidecar_a.process.terminate()
        await until(lambda: self.a.events)
        self.assertEqual(self.a.events, ["draining"])
        self.sidecar_a.kill()
        await until(lambda: not self.a.client.connected)
        change = self.a.client.forget_peer(C)

        self.sidecar_a.start()

        await asyncio.wait_for(change, TIMEOUT_SECONDS)
        await self.exchange_heartbeats()

    async def test_should_flush_queued_messages_when_closed(self) -> None:
        message = raft_message(HEARTBEAT, B, A, term=7)
        self.b.client.send(message)

        await self.b.client.close()

        await self.b.running
        await until(lambda: Message(B, message.raftpb) in self.a.messages)

    async def test_should_stop_when_sidecar_belongs_to_another_member(self) -> None:
        node = self.node(self.sidecar_a.url, C)

        with self.assertRaises(SidecarError):
            await node.client.wait_connected()
        with self.assertRaises(WrongMemberError):
            await node.running

    async def test_should_stop_when_member_is_removed(self) -> None:
        sidecar = Sidecar(self.directory, 4, f"http://127.0.0.1:{free_port()}")
        self.addCleanup(sidecar.kill)
        await self.a.client.remove_peer(4)
        node = self.node(sidecar.url, 4, peers=[self.peer_a])

        await until(node.running.done, lambda: node.client.send(raft_message(HEARTBEAT, 4, A)))

        self.assertIsInstance(node.running.exception(), RemovedError)

    async def test_should_connect_when_token_file_is_corrected(self) -> None:
        await self.b.client.close()
        token = self.directory / "rotated-token"
        token.write_text("wrong")
        with self.assertLogs("rafthttp_sidecar", "WARNING") as logs:
            node = self.node_b(token_file=token)
            await until(lambda: "401" in str(logs.output))

        token.write_text((self.directory / "token").read_text())

        await asyncio.wait_for(node.client.wait_connected(), TIMEOUT_SECONDS)

    async def test_should_not_connect_when_certificate_is_untrusted(self) -> None:
        with self.assertLogs("rafthttp_sidecar", "WARNING") as logs:
            node = self.node_b(tls=ssl.create_default_context())
            await until(lambda: "CERTIFICATE_VERIFY_FAILED" in str(logs.output))

        self.assertEqual(node.events, [])


async def stalled(started: asyncio.Event) -> AsyncIterator[bytes]:
    yield b"the first part"
    started.set()
    await asyncio.Event().wait()
