"""Connects a Raft node to its peers through a rafthttp sidecar. Start with `Client` and `Handler`."""

from ._client import Client
from ._types import Dialect, Handler, Loss, Message, Peer, RemovedError, SidecarError, Snapshot, WrongMemberError

__all__ = ["Client", "Dialect", "Handler", "Loss", "Message", "Peer", "RemovedError", "SidecarError", "Snapshot",
           "WrongMemberError"]
