from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class FromNode(_message.Message):
    __slots__ = ("hello", "send_snapshot", "fetch_snapshot", "message", "membership", "ping", "problems", "chunk", "end", "result")
    HELLO_FIELD_NUMBER: _ClassVar[int]
    SEND_SNAPSHOT_FIELD_NUMBER: _ClassVar[int]
    FETCH_SNAPSHOT_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    MEMBERSHIP_FIELD_NUMBER: _ClassVar[int]
    PING_FIELD_NUMBER: _ClassVar[int]
    PROBLEMS_FIELD_NUMBER: _ClassVar[int]
    CHUNK_FIELD_NUMBER: _ClassVar[int]
    END_FIELD_NUMBER: _ClassVar[int]
    RESULT_FIELD_NUMBER: _ClassVar[int]
    hello: Hello
    send_snapshot: SendSnapshot
    fetch_snapshot: FetchSnapshot
    message: RaftMessage
    membership: Membership
    ping: Ping
    problems: Problems
    chunk: bytes
    end: End
    result: Result
    def __init__(self, hello: _Optional[_Union[Hello, _Mapping]] = ..., send_snapshot: _Optional[_Union[SendSnapshot, _Mapping]] = ..., fetch_snapshot: _Optional[_Union[FetchSnapshot, _Mapping]] = ..., message: _Optional[_Union[RaftMessage, _Mapping]] = ..., membership: _Optional[_Union[Membership, _Mapping]] = ..., ping: _Optional[_Union[Ping, _Mapping]] = ..., problems: _Optional[_Union[Problems, _Mapping]] = ..., chunk: _Optional[bytes] = ..., end: _Optional[_Union[End, _Mapping]] = ..., result: _Optional[_Union[Result, _Mapping]] = ...) -> None: ...

class ToNode(_message.Message):
    __slots__ = ("welcome", "loss", "snapshot_offer", "message", "membership_result", "ping", "draining", "down", "chunk", "end", "ready", "waiting", "result", "goodbye")
    WELCOME_FIELD_NUMBER: _ClassVar[int]
    LOSS_FIELD_NUMBER: _ClassVar[int]
    SNAPSHOT_OFFER_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    MEMBERSHIP_RESULT_FIELD_NUMBER: _ClassVar[int]
    PING_FIELD_NUMBER: _ClassVar[int]
    DRAINING_FIELD_NUMBER: _ClassVar[int]
    DOWN_FIELD_NUMBER: _ClassVar[int]
    CHUNK_FIELD_NUMBER: _ClassVar[int]
    END_FIELD_NUMBER: _ClassVar[int]
    READY_FIELD_NUMBER: _ClassVar[int]
    WAITING_FIELD_NUMBER: _ClassVar[int]
    RESULT_FIELD_NUMBER: _ClassVar[int]
    GOODBYE_FIELD_NUMBER: _ClassVar[int]
    welcome: Welcome
    loss: Loss
    snapshot_offer: SnapshotOffer
    message: RaftMessage
    membership_result: Result
    ping: Ping
    draining: Draining
    down: Down
    chunk: bytes
    end: End
    ready: Ready
    waiting: Waiting
    result: Result
    goodbye: Goodbye
    def __init__(self, welcome: _Optional[_Union[Welcome, _Mapping]] = ..., loss: _Optional[_Union[Loss, _Mapping]] = ..., snapshot_offer: _Optional[_Union[SnapshotOffer, _Mapping]] = ..., message: _Optional[_Union[RaftMessage, _Mapping]] = ..., membership_result: _Optional[_Union[Result, _Mapping]] = ..., ping: _Optional[_Union[Ping, _Mapping]] = ..., draining: _Optional[_Union[Draining, _Mapping]] = ..., down: _Optional[_Union[Down, _Mapping]] = ..., chunk: _Optional[bytes] = ..., end: _Optional[_Union[End, _Mapping]] = ..., ready: _Optional[_Union[Ready, _Mapping]] = ..., waiting: _Optional[_Union[Waiting, _Mapping]] = ..., result: _Optional[_Union[Result, _Mapping]] = ..., goodbye: _Optional[_Union[Goodbye, _Mapping]] = ...) -> None: ...

class Hello(_message.Message):
    __slots__ = ("member", "cluster", "membership", "merge")
    MEMBER_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_FIELD_NUMBER: _ClassVar[int]
    MEMBERSHIP_FIELD_NUMBER: _ClassVar[int]
    MERGE_FIELD_NUMBER: _ClassVar[int]
    member: int
    cluster: int
    membership: Membership
    merge: bool
    def __init__(self, member: _Optional[int] = ..., cluster: _Optional[int] = ..., membership: _Optional[_Union[Membership, _Mapping]] = ..., merge: bool = ...) -> None: ...

class Welcome(_message.Message):
    __slots__ = ("session", "max_message_bytes", "reports_progress")
    SESSION_FIELD_NUMBER: _ClassVar[int]
    MAX_MESSAGE_BYTES_FIELD_NUMBER: _ClassVar[int]
    REPORTS_PROGRESS_FIELD_NUMBER: _ClassVar[int]
    session: int
    max_message_bytes: int
    reports_progress: bool
    def __init__(self, session: _Optional[int] = ..., max_message_bytes: _Optional[int] = ..., reports_progress: bool = ...) -> None: ...

class RaftMessage(_message.Message):
    __slots__ = ("member", "group", "raftpb")
    MEMBER_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    RAFTPB_FIELD_NUMBER: _ClassVar[int]
    member: int
    group: int
    raftpb: bytes
    def __init__(self, member: _Optional[int] = ..., group: _Optional[int] = ..., raftpb: _Optional[bytes] = ...) -> None: ...

class Membership(_message.Message):
    __slots__ = ("members", "complete")
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    COMPLETE_FIELD_NUMBER: _ClassVar[int]
    members: _containers.RepeatedCompositeFieldContainer[Member]
    complete: bool
    def __init__(self, members: _Optional[_Iterable[_Union[Member, _Mapping]]] = ..., complete: bool = ...) -> None: ...

class Member(_message.Message):
    __slots__ = ("id", "urls", "status", "dialect", "name")
    class Status(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = ()
        STATUS_VOTER: _ClassVar[Member.Status]
        STATUS_LEARNER: _ClassVar[Member.Status]
        STATUS_FORGOTTEN: _ClassVar[Member.Status]
        STATUS_REMOVED: _ClassVar[Member.Status]
    STATUS_VOTER: Member.Status
    STATUS_LEARNER: Member.Status
    STATUS_FORGOTTEN: Member.Status
    STATUS_REMOVED: Member.Status
    class Dialect(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = ()
        DIALECT_DEFAULT: _ClassVar[Member.Dialect]
        DIALECT_PUSH: _ClassVar[Member.Dialect]
        DIALECT_ETCD: _ClassVar[Member.Dialect]
    DIALECT_DEFAULT: Member.Dialect
    DIALECT_PUSH: Member.Dialect
    DIALECT_ETCD: Member.Dialect
    ID_FIELD_NUMBER: _ClassVar[int]
    URLS_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    DIALECT_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    id: int
    urls: _containers.RepeatedScalarFieldContainer[str]
    status: Member.Status
    dialect: Member.Dialect
    name: str
    def __init__(self, id: _Optional[int] = ..., urls: _Optional[_Iterable[str]] = ..., status: _Optional[_Union[Member.Status, str]] = ..., dialect: _Optional[_Union[Member.Dialect, str]] = ..., name: _Optional[str] = ...) -> None: ...

class Problems(_message.Message):
    __slots__ = ("replicas", "stop_cause")
    REPLICAS_FIELD_NUMBER: _ClassVar[int]
    STOP_CAUSE_FIELD_NUMBER: _ClassVar[int]
    replicas: _containers.RepeatedScalarFieldContainer[str]
    stop_cause: str
    def __init__(self, replicas: _Optional[_Iterable[str]] = ..., stop_cause: _Optional[str] = ...) -> None: ...

class Loss(_message.Message):
    __slots__ = ("member", "groups", "reason", "detail")
    MEMBER_FIELD_NUMBER: _ClassVar[int]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    DETAIL_FIELD_NUMBER: _ClassVar[int]
    member: int
    groups: _containers.RepeatedScalarFieldContainer[int]
    reason: str
    detail: str
    def __init__(self, member: _Optional[int] = ..., groups: _Optional[_Iterable[int]] = ..., reason: _Optional[str] = ..., detail: _Optional[str] = ...) -> None: ...

class Down(_message.Message):
    __slots__ = ("member",)
    MEMBER_FIELD_NUMBER: _ClassVar[int]
    member: int
    def __init__(self, member: _Optional[int] = ...) -> None: ...

class Ping(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class Draining(_message.Message):
    __slots__ = ("grace_millis",)
    GRACE_MILLIS_FIELD_NUMBER: _ClassVar[int]
    grace_millis: int
    def __init__(self, grace_millis: _Optional[int] = ...) -> None: ...

class Goodbye(_message.Message):
    __slots__ = ("reason", "detail")
    class Reason(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = ()
        REASON_UNSPECIFIED: _ClassVar[Goodbye.Reason]
        REASON_PROTOCOL_ERROR: _ClassVar[Goodbye.Reason]
        REASON_TIMEOUT: _ClassVar[Goodbye.Reason]
        REASON_REPLACED: _ClassVar[Goodbye.Reason]
        REASON_SHUTDOWN: _ClassVar[Goodbye.Reason]
        REASON_WRONG_MEMBER: _ClassVar[Goodbye.Reason]
        REASON_REMOVED: _ClassVar[Goodbye.Reason]
    REASON_UNSPECIFIED: Goodbye.Reason
    REASON_PROTOCOL_ERROR: Goodbye.Reason
    REASON_TIMEOUT: Goodbye.Reason
    REASON_REPLACED: Goodbye.Reason
    REASON_SHUTDOWN: Goodbye.Reason
    REASON_WRONG_MEMBER: Goodbye.Reason
    REASON_REMOVED: Goodbye.Reason
    REASON_FIELD_NUMBER: _ClassVar[int]
    DETAIL_FIELD_NUMBER: _ClassVar[int]
    reason: Goodbye.Reason
    detail: str
    def __init__(self, reason: _Optional[_Union[Goodbye.Reason, str]] = ..., detail: _Optional[str] = ...) -> None: ...

class SendSnapshot(_message.Message):
    __slots__ = ("session", "message", "inline", "size", "report_progress")
    SESSION_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    INLINE_FIELD_NUMBER: _ClassVar[int]
    SIZE_FIELD_NUMBER: _ClassVar[int]
    REPORT_PROGRESS_FIELD_NUMBER: _ClassVar[int]
    session: int
    message: RaftMessage
    inline: bool
    size: int
    report_progress: bool
    def __init__(self, session: _Optional[int] = ..., message: _Optional[_Union[RaftMessage, _Mapping]] = ..., inline: bool = ..., size: _Optional[int] = ..., report_progress: bool = ...) -> None: ...

class Ready(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class Waiting(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class SnapshotOffer(_message.Message):
    __slots__ = ("id", "message", "inline", "size")
    ID_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    INLINE_FIELD_NUMBER: _ClassVar[int]
    SIZE_FIELD_NUMBER: _ClassVar[int]
    id: int
    message: RaftMessage
    inline: bool
    size: int
    def __init__(self, id: _Optional[int] = ..., message: _Optional[_Union[RaftMessage, _Mapping]] = ..., inline: bool = ..., size: _Optional[int] = ...) -> None: ...

class FetchSnapshot(_message.Message):
    __slots__ = ("session", "id")
    SESSION_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    session: int
    id: int
    def __init__(self, session: _Optional[int] = ..., id: _Optional[int] = ...) -> None: ...

class End(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class Result(_message.Message):
    __slots__ = ("error",)
    ERROR_FIELD_NUMBER: _ClassVar[int]
    error: str
    def __init__(self, error: _Optional[str] = ...) -> None: ...
