"""Tests the test cluster. examples/python-raft runs its nemesis against a real Raft."""

import os
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from rafthttp_sidecar.testing import Cluster
from sidecars import Node, raft_message, until

A, B, C = 0xA, 0xB, 0xC
VOTE_RESPONSE = 6


class ClusterTest(unittest.IsolatedAsyncioTestCase):
    def setUp(self) -> None:
        self.files = self.enterContext(tempfile.TemporaryDirectory())
        self.enterContext(mock.patch.dict(os.environ, JAVA_OPTS=f"-Djava.io.tmpdir={self.files}"))

    async def test_should_isolate_heal_and_report_violation_on_close(self) -> None:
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

    def test_should_reject_unknown_names_and_inconclusive_run(self) -> None:
        with Cluster("a", "b") as cluster:
            self.assertRaisesRegex(ValueError, "nobody", cluster.isolate, "nobody")
            self.assertRaisesRegex(ValueError, "db0", cluster.isolate, "db0")
            self.assertRaisesRegex(ValueError, "db0", cluster.expect_stop, "db0")
            self.assertRaisesRegex(ValueError, "no-property", cluster.ignore_property, "no-property")
            self.assertRaisesRegex(ValueError, "no-step", cluster.run_nemesis, ["no-step"])
            cluster.expect_stop("a")
            cluster.ignore_property("single-vote")
            with self.assertRaisesRegex(AssertionError, "ignored: single-vote"):
                cluster.run_nemesis(["split-vote"], timeout_seconds=0.001)
            self.assertRaisesRegex(AssertionError, "inconclusive", cluster.run_nemesis, timeout_seconds=0.001)

    def test_should_reject_restarts_without_both_functions(self) -> None:
        with Cluster("a", "b") as cluster:
            self.assertRaisesRegex(ValueError, "kill and start", cluster.run_nemesis, ["restarted-leader"])
            self.assertRaisesRegex(ValueError, "kill and start", cluster.run_nemesis, kill=print)

    def test_should_check_last_applied_entries_on_close(self) -> None:
        cluster = self.enterContext(Cluster("a", "b"))
        for index in range(1000):
            cluster.report_applied("a", index, "same")
            cluster.report_applied("b", index, "other" if index == 999 else "same")
        self.assertRaisesRegex(AssertionError, "a and b applied entry 999 with different digests", cluster.close)

    def test_should_raise_error_of_invalid_report_on_close(self) -> None:
        cluster = self.enterContext(Cluster("a"))
        cluster.report_applied("nobody", 1, "digest")
        self.assertRaisesRegex(ValueError, "nobody", cluster.close)

    def test_should_say_how_to_get_missing_executable(self) -> None:
        with mock.patch.dict(os.environ, RAFTHTTP="missing"):
            self.assertRaisesRegex(FileNotFoundError, "set RAFTHTTP", Cluster, "a")

    def wrap(self, commands: str) -> None:
        """Runs shell commands before the executable."""
        script = Path(self.enterContext(tempfile.TemporaryDirectory()), "rafthttp")
        script.write_text(f'#!/bin/sh\n{commands}\nexec "{os.environ["RAFTHTTP"]}" "$@"\n')
        script.chmod(0o755)
        self.enterContext(mock.patch.dict(os.environ, RAFTHTTP=str(script)))

    def test_should_start_despite_jvm_output_and_variables(self) -> None:
        self.wrap(r"printf '{warning}\nno newline'")
        with mock.patch.dict(os.environ, RAFTHTTP_CONFIG_FILE="missing", http_proxy="http://proxy.invalid"):
            Cluster("a").close()
        self.assertEqual(os.listdir(self.files), [])

    def test_should_show_output_when_process_fails(self) -> None:
        self.wrap("echo first; echo second >&2; exit 7")
        program = "from rafthttp_sidecar.testing import Cluster; Cluster('a')"
        output = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True).stderr
        for text in "first", "second", "exit status 7":
            self.assertIn(text, output)

    def test_should_fail_when_start_hangs(self) -> None:
        self.wrap("exec sleep 600")
        with mock.patch("rafthttp_sidecar._cluster_process._START_SECONDS", 0.1):
            self.assertRaisesRegex(RuntimeError, "did not start within", Cluster, "a")

    def test_should_leave_nothing_when_process_hangs(self) -> None:
        self.wrap('echo $$ >"$0.pid"')
        with Cluster("a") as cluster:
            pid = int(Path(os.environ["RAFTHTTP"] + ".pid").read_text())
            os.kill(pid, signal.SIGSTOP)
            with mock.patch.multiple("rafthttp_sidecar._cluster_process", _POLL_SECONDS=0.1, _RESPONSE_SECONDS=0.1):
                self.assertRaisesRegex(RuntimeError, "did not respond", cluster.run_nemesis)
        self.assertRaises(ProcessLookupError, os.kill, pid, 0)
        self.assertEqual(os.listdir(self.files), [])
