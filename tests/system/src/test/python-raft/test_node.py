"""Tests how examples/python-raft recovers from losses. A cluster would hide a mistake by retrying."""

import tempfile
import unittest
from argparse import Namespace
from pathlib import Path
from unittest import mock

import rafthttp_sidecar as sidecar

from node import Node
from raft import LogLostError
from raftpb import Entry, Message


class NodeTest(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        self.enterContext(mock.patch.object(sidecar, "Client", autospec=True))
        data = Path(self.enterContext(tempfile.TemporaryDirectory()))
        members = {"1": "http://one:2380", "2": "http://two:2380"}
        self.node = Node(Namespace(id=1, cluster=1, node="", members=members, data=data, join=False))

    def exchange(self, message_type, **fields):
        """Steps a message from member 2, and returns the messages that Raft sends."""
        self.node.raft.step(Message(message_type, 1, 2, self.node.storage.term, **fields))
        return self.node.raft.flush()

    def receive(self, message_type, **fields):
        """Like `exchange`, but returns only the types."""
        return [message.type for message in self.exchange(message_type, **fields)]

    def appends_after(self, message_type, **fields):
        """Like `exchange`, but returns the previous index and the entries' indexes of each append."""
        return [(sent.index, [entry.index for entry in sent.entries])
                for sent in self.exchange(message_type, **fields) if sent.type == "MsgApp"]

    def elect(self):
        self.receive("MsgTimeoutNow")
        self.receive("MsgVoteResp")

    def send_entry_3(self):
        self.elect()
        self.receive("MsgAppResp", index=2)
        self.assertEqual(self.appends_after("MsgProp", entries=[Entry(b"value")]), [(2, [3])])

    async def test_should_resend_entry_after_reported_loss(self):
        self.send_entry_3()

        self.node.on_loss(mock.Mock(member=2))

        self.assertEqual([(sent.type, sent.index) for sent in self.node.raft.flush()], [("MsgApp", 2)])
        self.assertEqual(self.appends_after("MsgAppResp", index=2), [(2, [3])])

    async def test_should_resend_entry_only_after_rejection_when_append_is_lost_unreported(self):
        self.send_entry_3()

        for _ in range(3):
            self.assertEqual(self.appends_after("MsgHeartbeatResp"), [(3, [])])
        probes = [self.appends_after("MsgAppResp", index=3, reject=True, reject_hint=2) for _ in range(3)]

        self.assertEqual(probes, [[(2, [])], [], []])
        self.assertEqual(self.appends_after("MsgAppResp", index=2), [(2, [3])])

    async def test_should_commit_without_resending_when_response_is_lost_unreported(self):
        self.send_entry_3()

        self.assertEqual(self.appends_after("MsgHeartbeatResp"), [(3, [])])
        self.assertEqual(self.appends_after("MsgAppResp", index=3), [(3, [])])
        self.assertEqual(self.node.storage.commit, 3)

    async def test_should_send_entry_once_when_follower_responds_slowly_after_election(self):
        self.receive("MsgTimeoutNow")
        self.assertEqual(self.appends_after("MsgVoteResp"), [(1, [2])])

        for _ in range(3):
            self.assertEqual(self.appends_after("MsgHeartbeatResp"), [(2, [])])

    async def test_should_probe_without_entries_when_first_append_is_lost(self):
        self.elect()

        self.node.on_loss(mock.Mock(member=2))

        for _ in range(3):
            self.assertEqual(self.appends_after("MsgHeartbeatResp"), [(1, [])])

    async def test_should_resume_replication_only_after_result_of_snapshot(self):
        self.elect()
        self.assertEqual(self.receive("MsgAppResp", index=1, reject=True), ["MsgSnap"])
        for error, resumed in (sidecar.SidecarError("rejected"), "MsgSnap"), (None, "MsgApp"):
            self.assertEqual(self.receive("MsgHeartbeatResp"), [])

            self.node.client.send_snapshot.side_effect = error
            await self.node.send_snapshot(sidecar.Message(2, b""), b"")

            self.assertEqual(self.receive("MsgHeartbeatResp"), [resumed])

    async def test_should_not_keep_proposal_for_later_leader(self):
        self.receive("MsgProp", entries=[Entry(b"stale")])

        self.assertEqual(self.receive("MsgHeartbeat"), ["MsgHeartbeatResp"])

    async def test_should_stop_before_storing_commit_index_beyond_log(self):
        self.assertEqual(self.receive("MsgHeartbeat", commit=1), ["MsgHeartbeatResp"])

        with self.assertRaisesRegex(LogLostError, "the log was lost"):
            self.receive("MsgHeartbeat", commit=2)

        self.assertEqual(self.node.storage.commit, 1)

    async def test_should_announce_only_acknowledged_entries_in_heartbeat(self):
        self.elect()
        self.node.storage.commit = 2

        self.node.raft.tick()

        self.assertEqual([(sent.type, sent.commit) for sent in self.node.raft.flush()], [("MsgHeartbeat", 0)])


if __name__ == "__main__":
    unittest.main()
