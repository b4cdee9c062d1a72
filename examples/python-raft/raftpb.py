"""The parts of raft.proto that this node uses, and their protobuf encoding."""

from dataclasses import dataclass, field


@dataclass
class Entry:
    data: bytes = b""
    type: str = "EntryNormal"
    term: int = 0
    index: int = 0


@dataclass
class Snapshot:
    """The state machine as of the entry with this index and term."""

    index: int = 0
    term: int = 0
    data: bytes | bytearray | memoryview = b""


@dataclass
class Message:
    type: str
    to: int
    sender: int  # "from" in raft.proto
    term: int
    index: int = 0
    log_term: int = 0
    commit: int = 0
    reject: bool = False
    reject_hint: int = 0
    entries: list[Entry] = field(default_factory=list)
    snapshot: Snapshot | None = None
    context: bytes = b""


_ENTRY_TYPES = ["EntryNormal", "EntryConfChange", "EntryConfChangeV2"]
_MESSAGE_TYPES = {2: "MsgProp", 3: "MsgApp", 4: "MsgAppResp", 5: "MsgVote", 6: "MsgVoteResp", 7: "MsgSnap",
                  8: "MsgHeartbeat", 9: "MsgHeartbeatResp", 13: "MsgTransferLeader", 14: "MsgTimeoutNow",
                  17: "MsgPreVote", 18: "MsgPreVoteResp"}
_TYPE_NUMBERS = {name: number for number, name in _MESSAGE_TYPES.items()}
_NUMBERS = {2: "to", 3: "sender", 4: "term", 5: "log_term", 6: "index", 8: "commit", 10: "reject", 11: "reject_hint"}
_TYPE, _ENTRIES, _SNAPSHOT, _CONTEXT = 1, 7, 9, 12


def encode(message: Message) -> bytes:
    """Leaves out a snapshot's data, which the sidecar transfers in chunks."""
    encoded = _field(_TYPE, _TYPE_NUMBERS[message.type])
    encoded += b"".join(_field(number, getattr(message, name)) for number, name in _NUMBERS.items())
    encoded += b"".join(_field(_ENTRIES, _field(1, _ENTRY_TYPES.index(e.type)) + _field(2, e.term) + _field(3, e.index)
                             + _field(4, e.data)) for e in message.entries)
    if snapshot := message.snapshot:
        encoded += _field(_SNAPSHOT, _field(2, _field(2, snapshot.index) + _field(3, snapshot.term)))
    return encoded + (_field(_CONTEXT, message.context) if message.context else b"")


def decode(encoded: bytes) -> Message:
    """Raises ValueError if the message is malformed or has a type that this node does not use."""
    try:
        pairs = list(_parse(encoded))
        fields = dict(pairs)
        message = Message(_MESSAGE_TYPES[fields.get(_TYPE, 0)], context=bytes(fields.get(_CONTEXT, b"")),
                          **{name: int(fields.get(number, 0)) for number, name in _NUMBERS.items()})
        for e in (dict(_parse(value)) for number, value in pairs if number == _ENTRIES):
            message.entries.append(Entry(bytes(e.get(4, b"")), _ENTRY_TYPES[e.get(1, 0)], e.get(2, 0), e.get(3, 0)))
        if message.type == "MsgSnap":
            snapshot = dict(_parse(fields[_SNAPSHOT]))
            metadata = dict(_parse(snapshot[2]))
            message.snapshot = Snapshot(metadata.get(2, 0), metadata.get(3, 0), snapshot.get(1, b""))
        return message
    except (LookupError, TypeError) as error:
        raise ValueError(f"malformed or unsupported message: {error!r}") from None


def _field(number: int, value: int | bytes) -> bytes:
    if isinstance(value, int):
        return _varint(number << 3) + _varint(value)
    return _varint(number << 3 | 2) + _varint(len(value)) + value


def _varint(value: int) -> bytes:
    return bytes([value]) if value < 0x80 else bytes([value & 0x7F | 0x80]) + _varint(value >> 7)


def _parse(encoded):
    """Yields the number and the value of each field. A length-delimited value is a view, not a copy."""
    view, at = memoryview(encoded), 0

    def varint():
        nonlocal at
        value = 0
        for shift in range(0, 70, 7):
            value, at = value | (view[at] & 0x7F) << shift, at + 1
            if view[at - 1] < 0x80:
                return value
        raise ValueError(f"invalid varint ending at offset {at}: longer than 10 bytes")

    while at < len(view):
        tag = varint()
        if tag & 7 == 0:
            yield tag >> 3, varint()
            continue
        length = varint() if tag & 7 == 2 else {1: 8, 5: 4}[tag & 7]
        if at + length > len(view):
            raise ValueError(f"field {tag >> 3} is truncated")
        yield tag >> 3, view[at:at + length]
        at += length
