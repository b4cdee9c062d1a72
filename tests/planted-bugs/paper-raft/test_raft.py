"""Runs the Raft under the nemesis, mapped as docs/guides/message-formats.md says. measure.py starts this test."""

import asyncio
import json
import os
import random
import unittest

import rafthttp_sidecar as sidecar
from rafthttp_sidecar.testing import Cluster

import raftpb  # From examples/python-raft.
from raft import Disk, Raft

VARIANTS = set(os.environ.get("VARIANTS", "").split())
VOTERS = "abcde" if VARIANTS & {"five-voters", "one-by-one"} else "abc"
NAMES = VOTERS + "f" if "learner" in VARIANTS else VOTERS


class RaftTest(unittest.TestCase):
    def test_stays_safe_under_faults(self):
        with Cluster(*NAMES) as cluster:
            print(asyncio.run(self.run_nemesis(cluster)))

    async def run_nemesis(self, cluster):
        loop, disks, nodes = asyncio.get_running_loop(), {name: Disk() for name in NAMES}, {}

        async def start(name):
            nodes[name] = Node(cluster, cluster.members[NAMES.index(name)], disks[name])

        async def kill(name):
            task = nodes.pop(name).task
            task.cancel()
            await asyncio.wait([task])

        async def write():
            while True:
                for node in nodes.values():
                    node.raft.propose(f"{random.getrandbits(32):x}")
                await asyncio.sleep(0.01)

        def on_loop(action):
            return lambda name: asyncio.run_coroutine_threadsafe(action(name), loop).result()

        for name in NAMES:
            await start(name)
        writer = asyncio.create_task(write())
        try:
            return await asyncio.to_thread(cluster.run_nemesis, seed=int(os.environ.get("SEED", 1)),
                                           rounds=int(os.environ.get("ROUNDS", 1)),
                                           kill=on_loop(kill), start=on_loop(start))
        except AssertionError as failure:
            for node in nodes.values():
                if node.task.done():
                    failure.add_note(f"a node crashed with {node.task.exception()!r}")
            raise
        finally:
            writer.cancel()


class Node(sidecar.Handler):
    """Connects a Raft to its sidecar."""

    def __init__(self, cluster, member, disk):
        self.id = member.id
        self.client = sidecar.Client(member.session_url, member.id, member.cluster, self)
        members = [each.id for each in cluster.members]
        self.raft = Raft(member.id, members, members[:len(VOTERS)], VARIANTS, disk, self.send,
                         lambda index, state: cluster.report_applied(member.name, index, state))
        self.task = asyncio.create_task(self.run())

    async def run(self):
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(self.client.run())
            tasks.create_task(self.raft.run())

    def send(self, peer, request, reply):
        message = raftpb.Message(to=peer, sender=self.id, term=(reply or request)["term"],
                                 context=json.dumps([request, reply]).encode(), **describe(request, reply))
        self.client.send(sidecar.Message(peer, raftpb.encode(message)))

    async def on_message(self, message):
        self.raft.receive(message.member, *json.loads(raftpb.decode(message.raftpb).context))

    async def on_snapshot(self, snapshot):
        raise NotImplementedError

    def on_loss(self, loss):
        """The next heartbeat reveals a gap."""


def describe(request, reply):
    """Returns the fields of the message that stands for a call, or for its reply."""
    if request["call"] == "RequestVote":
        if reply:
            return {"type": "MsgVoteResp", "reject": not reply["success"]}
        return {"type": "MsgVote", "index": request["lastLogIndex"], "log_term": request["lastLogTerm"]}
    previous, entries = request["prevLogIndex"], request["entries"]
    if reply:
        return {"type": "MsgAppResp", "reject": not reply["success"], "index": previous + len(entries)}
    return {"type": "MsgApp", "index": previous, "log_term": request["prevLogTerm"], "commit": request["leaderCommit"],
            "entries": [raftpb.Entry(command.encode(), term=term, index=index)
                        for index, (term, command) in enumerate(entries, previous + 1)]}
