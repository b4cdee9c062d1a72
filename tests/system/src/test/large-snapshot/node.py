"""Test node for LargeSnapshotIT. Arguments: sidecar URL, member ID (1 sends to 2), and snapshot size in MiB."""

import hashlib
import logging
import random
import sys
import time

from raftpb import Message, Snapshot
from sidecar import Sidecar, SnapshotResult


def describe(snapshot):
    return f"index {snapshot.index}, {len(snapshot.data)} bytes, {hashlib.sha256(snapshot.data).hexdigest()}"


logging.basicConfig(level=logging.INFO)
member, mib = int(sys.argv[2]), int(sys.argv[3])
unsent = None
if member == 1:
    generator = random.Random(0)
    unsent = Snapshot(9, 1, b"".join(generator.randbytes(1 << 20) for _ in range(mib)))
    print("sent", describe(unsent), flush=True)
client = Sidecar(sys.argv[1], member, 1, wake=lambda: None)
client.start()
while True:
    # Member 2 sends heartbeats so that member 1 can detect when both nodes are attached.
    if member == 2:
        client.send(Message("MsgHeartbeat", 1, 2, term=1))
    for item in client.receive():
        match item:
            case Message("MsgSnap"):
                print("received", describe(item.snapshot), flush=True)
            case Message() if unsent:
                client.send(Message("MsgSnap", 2, 1, term=1, snapshot=unsent))
                unsent = None
            case SnapshotResult(_, succeeded):
                print("report", str(succeeded).lower(), flush=True)
    time.sleep(0.1)
