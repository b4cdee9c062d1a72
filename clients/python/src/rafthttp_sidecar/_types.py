import abc
import enum
from collections.abc import AsyncIterator, Awaitable, Callable
from dataclasses import dataclass, field

from ._system import max_in_memory_bytes

ALWAYS_FITS_BYTES = 256 << 10  # Finding the memory limit takes longer than reading this much.


class SidecarError(Exception):
    """An operation failed: the sidecar rejected it, the session ended, or the client has stopped."""


class WrongMemberError(SidecarError):
    """The sidecar belongs to another member or cluster. The node must stop."""


class RemovedError(SidecarError):
    """The member was removed from the cluster. The node must stop, and its ID must not be reused."""


class Dialect(enum.Enum):
    """The protocol that a peer speaks."""

    DEFAULT = enum.auto()  # The sidecar's --peer-dialect.
    PUSH = enum.auto()  # A sidecar, a relay's uplink or the library.
    ETCD = enum.auto()


@dataclass(frozen=True)
class Peer:
    id: int
    urls: list[str]  # http(s)://HOST:PORT, tried in order.
    learner: bool = False
    dialect: Dialect = Dialect.DEFAULT
    name: str = ""  # The sidecar's tools show it in place of the ID.


@dataclass(frozen=True)
class Message:
    member: int  # The recipient, or the sender.
    raftpb: bytes  # An encoded raftpb.Message.
    group: int = 0


@dataclass(frozen=True)
class Loss:
    """Messages to a member were dropped or may not have arrived."""

    member: int
    groups: tuple[int, ...]  # Empty means all groups.
    reason: str  # One of the sidecar's drop reasons, or the client's "queue_full" or "no_session".
    detail: str = ""


@dataclass(frozen=True)
class Snapshot:
    """A received snapshot. Reading its data raises SidecarError if the transfer fails or has another size."""

    message: Message  # The MsgSnap.
    inline: bool  # Whether the data must be put back into the message's snapshot.data.
    size: int  # In bytes.
    chunks: AsyncIterator[bytes]
    _reserve: Callable[[], Awaitable[None]] | None = field(default=None, repr=False, compare=False)

    async def read(self) -> bytearray:
        """Reads the remaining chunks into memory. The limit is half of the memory that the process may use, according
        to its container, `ulimit -v` and the machine; on systems other than Linux, 2 GiB.

        It first waits until the data fits in the client's `snapshot_memory_bytes`, where it counts until
        `Handler.on_snapshot` returns.
        """
        remedy = "stream it from Snapshot.chunks"
        if self.size > ALWAYS_FITS_BYTES and self.size > (limit := max_in_memory_bytes()):
            raise SidecarError(f"snapshot data of {self.size} bytes exceeds the in-memory limit of {limit} bytes; "
                               f"{remedy}")
        if self._reserve:
            await self._reserve()
        data = bytearray()
        try:
            async for chunk in self.chunks:
                data += chunk
        except MemoryError:
            raise SidecarError(f"snapshot data of {self.size} bytes cannot be allocated; {remedy}") from None
        return data


class Handler(abc.ABC):
    """The node's side of a `Client`. An exception stops the client, unless `on_snapshot` raises it."""

    @abc.abstractmethod
    async def on_message(self, message: Message) -> None:
        """Passes a message to Raft. Canceled if the session ends.

        The client reads nothing until this returns, which applies backpressure. So do not wait here for a leader, a
        membership change or a snapshot.
        """

    @abc.abstractmethod
    async def on_snapshot(self, snapshot: Snapshot) -> None:
        """Reads a snapshot and passes it to Raft, or raises to reject it. Runs in a task that ends with the session."""

    @abc.abstractmethod
    def on_loss(self, loss: Loss) -> None:
        """Reports the member to Raft as unreachable. Also called from within `Client.send`, which then raises any
        exception itself."""

    def on_down(self, member: int) -> None:
        """Called once when a member's node is gone, has restarted or has become silent, after the member's messages.
        That is a hint, which may be wrong."""

    def on_connect(self) -> None:
        """Called when a session has started."""

    def on_disconnect(self) -> None:
        """Called when a session has ended. Discard received messages that Raft has not accepted yet."""

    def on_draining(self, grace_seconds: float) -> None:
        """Called when the sidecar starts to shut down. A leader should transfer its leadership."""
