"""Runs three nodes under the nemesis. docs/getting-started/find-a-bug.md explains this test."""

import asyncio
import os
import tempfile
import unittest
from argparse import Namespace
from pathlib import Path

from rafthttp_sidecar.testing import Cluster

from api import Request
from node import Node


class RaftTest(unittest.TestCase):
    def test_stays_safe_under_faults(self):
        with Cluster("a", "b", "c") as cluster, tempfile.TemporaryDirectory() as data:
            print(asyncio.run(self.run_nemesis(cluster, Path(data))))

    async def run_nemesis(self, cluster, data):
        urls = {f"{member.id:x}": member.peer_url for member in cluster.members}
        nodes = [Node(Namespace(id=member.id, cluster=member.cluster, node=member.session_url, members=dict(urls),
                                data=data / member.name, join=False)) for member in cluster.members]
        tasks = [asyncio.create_task(each) for each in (write(nodes), *(node.run() for node in nodes))]
        try:
            return await asyncio.to_thread(cluster.run_nemesis, steps=10, seed=int(os.environ.get("SEED", 1)))
        except AssertionError as failure:
            for task in filter(asyncio.Task.done, tasks):
                failure.add_note(f"a node crashed with {task.exception()!r}")
            raise


async def write(nodes):
    """Writes to every node, because a leader that has been replaced may not know it."""
    while True:
        for node in nodes:
            node.submit(Request(["put", "key", "value"]))
        await asyncio.sleep(0.05)
