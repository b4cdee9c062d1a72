"""Runs the cases that all clients share. Their file describes the steps."""

import asyncio
import contextlib
import re
import time
import unittest
from pathlib import Path

from rafthttp_sidecar import Client, Handler, Loss, Message, Snapshot
from sidecars import TIMEOUT_SECONDS, read_frame

CASES = Path(__file__).parents[2] / "protocol/faulty-sidecar.txt"


class Node(Handler):
    def __init__(self) -> None:
        self.events = asyncio.Queue[str]()

    async def on_message(self, message: Message) -> None:
        self.events.put_nowait(f"message from {message.member}")

    async def on_snapshot(self, snapshot: Snapshot) -> None:
        self.events.put_nowait(f"snapshot of {len(await snapshot.read())}")

    def on_down(self, member: int) -> None:
        self.events.put_nowait(f"down {member}")

    def on_loss(self, loss: Loss) -> None:
        pass


class FaultySidecarTest(unittest.IsolatedAsyncioTestCase):
    async def test_should_pass_shared_cases(self) -> None:
        names, text = re.sub(r"(?m)^#.*\n", "", CASES.read_text()).split("\n\n", 1)
        for line in *names.splitlines(), "STREAMING_CALL Snapshot.chunks":
            text = text.replace(*line.partition(" ")[::2])
        *cases, recovery = (paragraph.splitlines() for paragraph in text.split("\n\n"))
        for name, *steps in cases:
            with self.subTest(name):
                async with asyncio.timeout(TIMEOUT_SECONDS), asyncio.TaskGroup() as tasks:
                    await self.play([*steps, "shutdown all", *recovery], tasks)

    async def play(self, steps: list[str], tasks: asyncio.TaskGroup) -> None:
        connections = asyncio.Queue[tuple[asyncio.StreamReader, asyncio.StreamWriter]]()
        server = await asyncio.start_server(lambda *streams: connections.put_nowait(streams), "127.0.0.1")
        self.addCleanup(server.close)
        start, node, writers = time.monotonic(), Node(), []
        running = tasks.create_task(Client(f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}", 1, 1, node).run())
        for step, _, argument in (line.partition(" ") for line in steps):
            match step:
                case "accept" | "respond":
                    reader, writer = await connections.get()
                    writers.append(writer)
                    self.addCleanup(writer.transport.abort)
                    await reader.readuntil(b"\r\n\r\n")
                    writer.write((argument or "HTTP/1.1 101 Switching Protocols||").replace("|", "\r\n").encode())
                    if step == "accept":
                        await read_frame(reader)
                case "send":
                    writer.write(bytes.fromhex(argument))
                case "shutdown":
                    for each in writers if argument == "all" else [writer]:
                        with contextlib.suppress(OSError):  # The client may have reset the connection.
                            each.write_eof()
                case "dropped":
                    with self.assertRaises(ConnectionError):
                        for _ in range(32):
                            writer.write(b"x" * (1 << 20))
                            await writer.drain()
                case "delivered":
                    self.assertEqual(await node.events.get(), argument)
                case "accepted" | "rejected":
                    frame = await read_frame(reader)
                    self.assertEqual((frame.HasField("result"), bool(frame.result.error)), (True, step == "rejected"))
                    self.assertIn(argument, frame.result.error)
                case "elapsed":
                    self.assertGreaterEqual(time.monotonic() - start, int(argument) / 1000)
                case _:
                    self.fail(f"unknown step {step}")
        running.cancel()
