"""The parts of raft.proto that this node uses, and their encodings."""

import base64
import json
from dataclasses import dataclass, field


@dataclass
class Entry:
    data: bytes = b""
    type: str = "EntryNormal"
    term: int = 0
    index: int = 0


@dataclass
class Snapshot:
    """The state machine after the entry with this index and term."""

    index: int = 0
    term: int = 0
    data: bytes = b""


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


# In protobuf's JSON mapping, 64-bit numbers are decimal strings, bytes are base64, and any field may be absent.
_NUMBERS = {"to": "to", "sender": "from", "term": "term", "index": "index", "log_term": "logTerm",
            "commit": "commit", "reject_hint": "rejectHint"}


def to_json(message: Message) -> bytes:
    fields = {key: str(getattr(message, name)) for name, key in _NUMBERS.items()}
    entries = [{"Type": e.type, "Term": str(e.term), "Index": str(e.index), "Data": base64.b64encode(e.data).decode()}
               for e in message.entries]
    return json.dumps({"type": message.type, "reject": message.reject, "entries": entries, **fields}).encode()


def from_json(line: bytes) -> Message:
    fields = json.loads(line)
    message = Message(fields["type"], reject=fields.get("reject", False),
                      **{name: int(fields.get(key, 0)) for name, key in _NUMBERS.items()})
    for e in fields.get("entries", []):
        message.entries.append(Entry(base64.b64decode(e.get("Data", "")), e.get("Type", "EntryNormal"),
                                     int(e.get("Term", 0)), int(e.get("Index", 0))))
    if message.type == "MsgSnap":
        metadata = fields["snapshot"]["metadata"]
        message.snapshot = Snapshot(int(metadata["index"]), int(metadata["term"]))
    return message


def snapshot_frame(message: Message) -> bytes:
    """Encodes a MsgSnap, without its data, as a binary frame. POST /v1/snapshots does not take JSON."""
    msg_snap = 7
    metadata = _field(2, message.snapshot.index) + _field(3, message.snapshot.term)
    encoded = (_field(1, msg_snap) + _field(2, message.to) + _field(3, message.sender) + _field(4, message.term)
               + _field(9, _field(2, metadata)))
    return len(encoded).to_bytes(8, "big") + encoded


def _field(number: int, value: int | bytes) -> bytes:
    if isinstance(value, int):
        return _varint(number << 3) + _varint(value)
    return _varint(number << 3 | 2) + _varint(len(value)) + value


def _varint(value: int) -> bytes:
    return bytes([value]) if value < 0x80 else bytes([value & 0x7F | 0x80]) + _varint(value >> 7)
