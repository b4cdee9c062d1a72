"""Tests the test cluster. examples/python-raft runs its nemesis against a real Raft."""

import os
import tempfile
import unittest
from unittest import mock

from rafthttp_sidecar.testing import Cluster
from sidecars import Node, raft_message, until

A, B, C = 0xA, 0xB, 0xC
VOTE_RESPONSE = 6


class ClusterTest(unittest.IsolatedAsyncioTestCase):
    async def test_should_isolate_heal_and_report_violation_on_close(self) -> None:
        traces = self.enterContext(tempfile.TemporaryDirectory())
        self.enterContext(mock.patch.dict(os.environ, JAVA_OPTS=f"-Djava.io.tmpdir={traces}"))
        cluster = self.enterContext(Cluster("a", "b", "c"))
        nodes = {member.id: Node(member.session_url, member.id) for member in cluster.members}
        for node in nodes.values():
            self.addCleanup(node.running.cancel)

        def has_vote(member: int, term: int) -> bool:
            return any(message.raftpb[-1] == term for message in nodes[member].messages)

        def vote(member: int, term: int) -> None:
            nodes[A].client.send(raft_message(VOTE_RESPONSE, A, member, term))

        await until(lambda: has_vote(B, 1), lambda: vote(B, 1))
        cluster.isolate("b")
        vote(B, 2)
        await until(lambda: has_vote(C, 3), lambda: vote(C, 3))
        cluster.heal()
        await until(lambda: has_vote(B, 4), lambda: vote(B, 4))
        await until(lambda: has_vote(C, 4), lambda: vote(C, 4))

        self.assertFalse(has_vote(B, 2))
        self.assertRaisesRegex(AssertionError, "member a voted twice in term 4", cluster.close)

    def test_should_reject_invalid_rule_and_inconclusive_run(self) -> None:
        with Cluster("a", "b") as cluster:
            self.assertRaisesRegex(ValueError, "nobody", cluster.isolate, "nobody")
            self.assertRaisesRegex(AssertionError, "inconclusive", cluster.run_nemesis, timeout_seconds=0.001)

    def test_should_say_how_to_get_missing_executable(self) -> None:
        with mock.patch.dict(os.environ, RAFTHTTP="missing"):
            self.assertRaisesRegex(FileNotFoundError, "set RAFTHTTP", Cluster, "a")
