"""Runs three nodes under the nemesis. docs/guides/fault-testing.md explains this test."""

import asyncio
import hashlib
import json
import os
import random
import tempfile
import unittest
from argparse import Namespace
from pathlib import Path
from unittest import mock

from rafthttp_sidecar.testing import Cluster

from api import Request
from node import Node


class RaftTest(unittest.TestCase):
    # A short election timeout shortens the run, and frequent snapshots let it reach that code too.
    @mock.patch.multiple("node", TICK_SECONDS=0.02, SNAPSHOT_EVERY=500)
    def test_stays_safe_under_faults(self):
        with Cluster("a", "b", "c") as cluster, tempfile.TemporaryDirectory() as data:
            print(asyncio.run(self.run_nemesis(cluster, Nodes(cluster, Path(data)))))

    async def run_nemesis(self, cluster, nodes):
        loop = asyncio.get_running_loop()

        def on_loop(action):
            """The nemesis runs on another thread than the nodes."""
            return lambda name: asyncio.run_coroutine_threadsafe(action(name), loop).result()

        for member in cluster.members:
            await nodes.start(member.name)
        writer = asyncio.create_task(nodes.write())
        try:
            return await asyncio.to_thread(cluster.run_nemesis, seed=int(os.environ.get("SEED", 1)),
                                           rounds=int(os.environ.get("ROUNDS", 1)),
                                           kill=on_loop(nodes.kill), start=on_loop(nodes.start))
        except AssertionError as failure:
            for _, task in nodes.running.values():
                if task.done():
                    failure.add_note(f"a node crashed with {task.exception()!r}")
            raise
        finally:
            writer.cancel()


class Nodes:
    """The nodes of the cluster, each running as a task."""

    def __init__(self, cluster, data):
        self.cluster, self.data, self.running = cluster, data, {}

    async def start(self, name):
        def report(index, state):
            digest = hashlib.sha256(json.dumps(state, sort_keys=True).encode()).hexdigest()
            self.cluster.report_applied(name, index, digest)

        member = next(each for each in self.cluster.members if each.name == name)
        urls = {f"{each.id:x}": each.peer_url for each in self.cluster.members}
        node = Node(Namespace(id=member.id, cluster=member.cluster, node=member.session_url, members=urls,
                              data=self.data / name, join=False), on_applied=report)
        self.running[name] = node, asyncio.create_task(node.run())

    async def kill(self, name):
        """Like a crash, this loses the queued messages and whatever has not been synced."""
        node, task = self.running.pop(name)
        task.cancel()
        await asyncio.wait([task])
        node.storage.close()

    async def write(self):
        """Writes to every node, because a leader that has been replaced may not know it."""
        while True:
            for node, _ in self.running.values():
                # Each write changes the state, so that a member's digests reveal an entry that it got wrong.
                node.submit(Request(["put", f"key{random.randrange(10)}", str(random.random())]))
            await asyncio.sleep(0.01)
