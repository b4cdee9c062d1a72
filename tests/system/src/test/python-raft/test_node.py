"""Tests what examples/python-raft does with its client's reports. A cluster would hide a mistake by retrying."""

import tempfile
import unittest
from argparse import Namespace
from pathlib import Path
from unittest import mock

import rafthttp_sidecar as sidecar

from node import Node
from raftpb import Entry, Message


class NodeTest(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        self.enterContext(mock.patch.object(sidecar, "Client", autospec=True))
        data = Path(self.enterContext(tempfile.TemporaryDirectory()))
        members = {"1": "http://one:2380", "2": "http://two:2380"}
        self.node = Node(Namespace(id=1, cluster=1, node="", members=members, data=data, join=False))

    def receive(self, message_type, **fields):
        """Steps a message from member 2, and returns the types of the messages that Raft sends."""
        self.node.raft.step(Message(message_type, 1, 2, self.node.storage.term, **fields))
        return [message.type for message in self.node.raft.flush()]

    def elect(self):
        self.receive("MsgTimeoutNow")
        self.receive("MsgVoteResp")

    async def test_should_resend_entry_after_loss(self):
        self.elect()
        self.receive("MsgAppResp", index=2)
        self.receive("MsgProp", entries=[Entry(b"lost")])

        self.node.on_loss(mock.Mock(member=2))

        self.assertEqual([entry.data for sent in self.node.raft.flush() for entry in sent.entries], [b"lost"])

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


if __name__ == "__main__":
    unittest.main()
