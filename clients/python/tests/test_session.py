"""Tests the rules that need a scripted sidecar."""

import asyncio
import ssl
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

from rafthttp_sidecar import Client, Loss, Message, Peer, SidecarError, Snapshot, _client
from rafthttp_sidecar import session_pb2 as pb
from rafthttp_sidecar._connection import Dialer
from sidecars import Node, read_frame, until, varint


def delimited(frame: pb.ToNode) -> bytes:
    return varint(frame.ByteSize()) + frame.SerializeToString()


def message(raftpb: bytes) -> bytes:
    return delimited(pb.ToNode(message=pb.RaftMessage(member=2, raftpb=raftpb)))


class SessionTest(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        asyncio.get_running_loop().set_debug(False)
        self.enterContext(mock.patch.multiple(_client, PING_SECONDS=0.1, SILENCE_SECONDS=3600))
        path = self.enterContext(tempfile.TemporaryDirectory()) + "/socket"
        self.connections = asyncio.Queue[tuple[asyncio.StreamReader, asyncio.StreamWriter]]()
        server = await asyncio.start_unix_server(lambda *streams: self.connections.put_nowait(streams), path)
        self.addCleanup(server.close)
        self.node = Node(f"unix:{path}", 1, merge=True, snapshot_memory_bytes=10)
        self.client = self.node.client
        self.addCleanup(self.node.running.cancel)
        await self.accept()
        self.writer.write(delimited(pb.ToNode(welcome=pb.Welcome(session=1))))
        await self.client.wait_connected()

    async def accept(self) -> pb.FromNode:
        self.reader, self.writer = await self.connections.get()
        # The cleanup must refer to the writer, which would close the connection if it were garbage collected.
        self.addCleanup(lambda writer: writer.transport.abort(), self.writer)
        await self.reader.readuntil(b"\r\n\r\n")
        self.writer.write(b"HTTP/1.1 101 Switching Protocols\r\n\r\n")
        return await self.read()

    async def read(self) -> pb.FromNode:
        return await read_frame(self.reader)

    async def test_should_write_urgent_message_first_when_bulk_queue_is_full(self) -> None:
        for _ in range(32):
            self.client.send(Message(2, bytes(1 << 20), group=5), bulk=True)
        self.client.send(Message(2, b"heartbeat"))

        self.assertEqual([(loss.groups, loss.reason) for loss in self.node.losses], [((5,), "queue_full")])
        while (frame := await self.read()).HasField("ping"):
            pass
        self.assertEqual(frame.message.raftpb, b"heartbeat")

    async def test_should_queue_one_tick_of_heartbeats(self) -> None:
        for group in range(1, 100_001):
            self.client.send(Message(2**64 - 1, bytes(75), group=group))

        self.assertEqual(len(self.node.losses), 0)

    async def test_should_name_encoding_when_token_has_byte_order_mark(self) -> None:
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for encoding in "utf-8-sig", "utf-16":
            (directory / "token").write_text("secret\n", encoding)
            with self.assertRaisesRegex(SidecarError, "byte order mark"):
                async with Dialer(f"unix:{directory}/absent", directory / "token", None).connect():
                    pass

    async def test_should_ping_when_delivery_is_blocked(self) -> None:
        self.node.accepting.clear()
        self.writer.write(message(b"first") + message(b"second"))
        await until(lambda: self.node.messages)

        for _ in range(3):
            self.assertTrue((await self.read()).HasField("ping"))
        self.assertEqual(self.node.messages, [Message(2, b"first")])

    async def test_should_discard_buffered_messages_after_suspension(self) -> None:
        self.node.accepting.clear()
        self.writer.write(message(b"first") + message(b"stale"))
        await until(lambda: self.node.messages)

        with mock.patch.object(_client, "SILENCE_SECONDS", 0.4):
            self.node.accepting.set()
            time.sleep(0.4)
            await until(lambda: "disconnect" in self.node.events)

        self.assertEqual(self.node.messages, [Message(2, b"first")])

    @unittest.skipUnless(sys.platform == "linux", "needs CLOCK_BOOTTIME")
    async def test_should_not_blame_sidecar_after_machine_has_slept(self) -> None:
        def clock(which: int) -> float:
            return time.clock_gettime_ns(which) / 1e9 + (7200 if which == time.CLOCK_BOOTTIME else 0)

        with self.assertLogs("rafthttp_sidecar", "WARNING") as logs, mock.patch("time.clock_gettime", clock):
            self.writer.close()
            await until(lambda: logs.output)

        self.assertIn("the process was suspended", logs.output[0])

    async def test_should_ignore_surplus_offer(self) -> None:
        self.node.accepting.clear()
        offer = delimited(pb.ToNode(snapshot_offer=pb.SnapshotOffer(message=pb.RaftMessage(member=2))))

        with self.assertLogs("rafthttp_sidecar", "WARNING") as logs, mock.patch.object(_client, "MAX_FETCHES", 1):
            self.writer.write(offer + offer + message(b"next"))
            await until(lambda: self.node.messages)

        self.assertIn("ignored a snapshot", logs.output[0])

    async def test_should_read_snapshots_in_order_when_total_has_room(self) -> None:
        session, started, read, loaded = self.writer, [], [], asyncio.Semaphore(0)

        async def load(snapshot: Snapshot) -> None:
            started.append(snapshot.size)
            read.append(len(await snapshot.read()))
            await loaded.acquire()

        self.enterContext(mock.patch.object(self.node, "on_snapshot", load))
        fetches = []
        for size in 6, 11, 1:
            offer = pb.SnapshotOffer(message=pb.RaftMessage(member=2), size=size)
            session.write(delimited(pb.ToNode(snapshot_offer=offer)))
            await self.accept()
            self.writer.write(delimited(pb.ToNode(chunk=bytes(size))) + delimited(pb.ToNode(end=pb.End())))
            fetches.append(self.reader)
            await until(lambda: size in started)

        for count, fetch in enumerate(fetches, 1):
            session.write(message(b"heartbeat"))
            await until(lambda: len(self.node.messages) == count and len(read) >= count)
            self.assertEqual(read, [6, 11, 1][:count])
            loaded.release()
            self.assertEqual(await read_frame(fetch), pb.FromNode(result=pb.Result()))

    async def test_should_reject_snapshot_memory_below_one_byte(self) -> None:
        with self.assertRaisesRegex(ValueError, "must be at least 1, but is 0"):
            Client("unix:/absent", 1, 1, self.node, snapshot_memory_bytes=0)

    async def test_should_report_recipients_and_repeat_membership_when_session_ends(self) -> None:
        self.client.send(Message(2, b"heartbeat"))
        change = self.client.set_peers([Peer(2, ["http://peer:1"])], removed=[3])

        self.writer.write(b"\x01\xff")
        hello = (await self.accept()).hello

        self.assertEqual(self.node.losses, [Loss(2, (), "no_session")])
        members = [pb.Member(id=2, urls=["http://peer:1"]), pb.Member(id=3, status="STATUS_REMOVED")]
        self.assertTrue(hello.merge)
        self.assertEqual(hello.membership, pb.Membership(members=members, complete=True))
        self.writer.write(delimited(pb.ToNode(welcome=pb.Welcome(session=2))))
        self.writer.write(delimited(pb.ToNode(membership_result=pb.Result())))
        await change

    async def test_should_start_snapshot_after_result_of_membership(self) -> None:
        self.client.add_peer(Peer(2, ["http://peer:1"]))
        sending = asyncio.create_task(self.client.send_snapshot(Message(2, b"snapshot"), b"data", inline=True))
        for _ in range(3):  # The membership and two pings.
            await self.read()
        self.assertTrue(self.connections.empty())

        self.writer.write(delimited(pb.ToNode(membership_result=pb.Result())))

        self.assertEqual((await self.accept()).send_snapshot.size, 4)
        sending.cancel()
        # Canceling closes the connection, and no data was sent because the sidecar was not ready.
        self.assertEqual(await self.reader.read(), b"")

    async def test_should_queue_surplus_snapshots_without_delaying_other_members(self) -> None:
        def send(member: int) -> None:
            sending = asyncio.create_task(self.client.send_snapshot(Message(member, b""), b"", inline=True))
            self.addCleanup(sending.cancel)

        transfers = []
        for _ in range(32):
            send(2)
            self.assertTrue((await self.accept()).send_snapshot.report_progress)
            transfers.append(self.writer)

        send(2)
        send(3)

        self.assertEqual((await self.accept()).send_snapshot.message.member, 3)
        transfers[0].write(delimited(pb.ToNode(result=pb.Result())))
        self.assertEqual((await self.accept()).send_snapshot.message.member, 2)

        send(2)  # A snapshot that waits for the recipient's node is no longer a transfer.
        transfers[1].write(delimited(pb.ToNode(waiting=pb.Waiting())))
        self.assertEqual((await self.accept()).send_snapshot.message.member, 2)

    async def test_should_warn_when_session_ends(self) -> None:
        with self.assertLogs("rafthttp_sidecar", "WARNING") as logs:
            self.writer.write(delimited(pb.ToNode(goodbye=pb.Goodbye(detail="replaced"))))
            await self.accept()

        self.assertRegex(logs.output[0], "disconnected from the sidecar at .*: replaced")

    async def test_should_connect_when_ca_file_has_intermediate_without_key_usage(self) -> None:
        directory = self.enterContext(tempfile.TemporaryDirectory())
        for name, options in (("root", ""), ("ca", "-CA root.pem -CAkey root.key"),
                              ("sidecar", "-CA ca.pem -CAkey ca.key -addext subjectAltName=IP:127.0.0.1")):
            command = (f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={name} "
                       f"-keyout {name}.key -out {name}.pem {options}")
            subprocess.run(command.split(), cwd=directory, check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(f"{directory}/sidecar.pem", f"{directory}/sidecar.key")
        server = await asyncio.start_server(lambda *streams: self.connections.put_nowait(streams), "127.0.0.1", ssl=tls)
        self.addCleanup(server.close)

        node = Node(f"https://127.0.0.1:{server.sockets[0].getsockname()[1]}", 2, tls=f"{directory}/ca.pem")
        self.addCleanup(node.running.cancel)

        await until(lambda: not self.connections.empty())
        self.assertEqual((await self.accept()).hello.member, 2)

    async def test_should_stop_when_handler_fails(self) -> None:
        with mock.patch.object(self.node, "on_message", side_effect=OSError("disk full")):
            self.writer.write(message(b"append"))

            with self.assertRaisesRegex(OSError, "disk full"):
                await self.node.running

    async def test_should_reject_invalid_url(self) -> None:
        for url in "localhost:2381", "http://localhost", "unix:", "unix://relative/path":
            with self.subTest(url), self.assertRaisesRegex(ValueError, "invalid sidecar URL"):
                Client(url, 1, 1, self.node)
