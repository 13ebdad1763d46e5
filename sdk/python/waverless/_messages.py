"""The messages of process.proto. Each field has its number and type in its metadata.

Tests compare the encoded messages with those of the protobuf library.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any, TypeAlias

# Scalar field types.
UINT = "uint"
SINT32 = "sint32"
BOOL = "bool"
STRING = "string"
BYTES = "bytes"

FieldType: TypeAlias = "str | type[Message]"


class Message:
    """Base class of all messages."""

    __slots__ = ()


def _meta(number: int, kind: FieldType, repeated: bool = False) -> dict[str, object]:
    return {"number": number, "type": kind, "repeated": repeated}


def _uint(number: int) -> Any:
    return field(default=0, metadata=_meta(number, UINT))


def _sint32(number: int) -> Any:
    return field(default=0, metadata=_meta(number, SINT32))


def _bool(number: int) -> Any:
    return field(default=False, metadata=_meta(number, BOOL))


def _string(number: int) -> Any:
    return field(default="", metadata=_meta(number, STRING))


def _bytes(number: int) -> Any:
    return field(default=b"", metadata=_meta(number, BYTES))


def _optional(number: int, kind: FieldType) -> Any:
    """Declares an optional field, whose absence differs from zero."""
    return field(default=None, metadata=_meta(number, kind))


def _list(number: int, kind: FieldType) -> Any:
    return field(default_factory=list, metadata=_meta(number, kind, repeated=True))


@dataclass(slots=True)
class Hello(Message):
    protocol: int = _uint(1)
    app: str = _string(2)
    secret: str = _string(3)
    pid: int = _uint(4)
    sdk: str = _string(5)
    functions: list[str] = _list(6, STRING)
    endpoint: str = _string(7)
    checkpoints: bool = _bool(8)
    restored: bool = _bool(9)


@dataclass(slots=True)
class Setting(Message):
    name: str = _string(1)
    value: str = _string(2)


@dataclass(slots=True)
class Welcome(Message):
    protocol: int = _uint(1)
    frame_bytes_max: int = _uint(2)
    requests_max: int = _uint(3)
    config: list[Setting] = _list(4, Setting)


@dataclass(slots=True)
class Header(Message):
    name: str = _string(1)
    value: str = _string(2)


@dataclass(slots=True)
class HttpRequest(Message):
    method: str = _string(1)
    path: str = _string(2)
    query: str = _string(3)
    headers: list[Header] = _list(4, Header)


@dataclass(slots=True)
class TimerFiring(Message):
    name: str = _string(1)
    scheduled_ms: int = _uint(2)
    missed: int = _uint(3)


@dataclass(slots=True)
class CallMessage(Message):
    function: str = _string(1)
    payload: bytes | None = _optional(2, BYTES)
    content_type: str = _string(3)
    trigger: int = _uint(4)
    key: bytes = _bytes(5)
    revision: int = _uint(6)
    value: bytes | None = _optional(7, BYTES)
    event_id: str = _string(8)
    attempt: int = _uint(9)
    timeout_ms: int = _uint(10)
    traceparent: str = _string(11)
    invocation: int = _uint(12)
    tracestate: str = _string(13)
    # An encoded HttpRequest. It is decoded when the function reads it, because that takes longer
    # than a short function.
    request: bytes = _bytes(14)
    timer: TimerFiring | None = _optional(15, TimerFiring)
    fairness_key: str = _string(20)
    priority: int = _sint32(21)


@dataclass(slots=True)
class Result(Message):
    status: int = _uint(1)
    body: bytes = _bytes(2)
    content_type: str = _string(3)
    error: str = _string(4)
    http_status: int = _uint(5)
    headers: list[Header] = _list(6, Header)


@dataclass(slots=True)
class Refusal(Message):
    status: int = _uint(1)
    error: str = _string(2)


@dataclass(slots=True)
class GetRequest(Message):
    call: int = _uint(1)
    key: bytes = _bytes(2)


@dataclass(slots=True)
class GetReply(Message):
    found: bool = _bool(1)
    value: bytes = _bytes(2)
    revision: int = _uint(3)


@dataclass(slots=True)
class ScanRequest(Message):
    call: int = _uint(1)
    from_: bytes = _bytes(2)
    to: bytes = _bytes(3)
    limit: int = _uint(4)
    reverse: bool = _bool(5)
    after: bytes = _bytes(6)
    keys_only: bool = _bool(30)


@dataclass(slots=True)
class EntryMessage(Message):
    key: bytes = _bytes(1)
    value: bytes = _bytes(2)
    revision: int = _uint(3)


@dataclass(slots=True)
class ScanReply(Message):
    entries: list[EntryMessage] = _list(1, EntryMessage)
    next: bytes = _bytes(2)


@dataclass(slots=True)
class Set(Message):
    key: bytes = _bytes(1)
    value: bytes = _bytes(2)
    lifetime_ms: int = _uint(3)


@dataclass(slots=True)
class Delete(Message):
    key: bytes = _bytes(1)
    revision: int = _uint(2)


@dataclass(slots=True)
class Require(Message):
    key: bytes = _bytes(1)
    absent: bool | None = _optional(2, BOOL)
    present: bool | None = _optional(3, BOOL)
    revision: int | None = _optional(4, UINT)


@dataclass(slots=True)
class DebounceOptions(Message):
    key: str = _string(1)
    quiet_ms: int = _uint(2)
    longest_ms: int = _uint(3)


@dataclass(slots=True)
class Enqueue(Message):
    function: str = _string(1)
    payload: bytes = _bytes(2)
    delay_ms: int = _uint(3)
    priority: int = _sint32(4)
    idempotency_key: str = _string(5)
    ordering_key: str = _string(6)
    debounce: DebounceOptions | None = _optional(7, DebounceOptions)
    fairness_key: str = _string(9)
    is_normal: bool = _bool(10)


@dataclass(slots=True)
class Operation(Message):
    set: Set | None = _optional(1, Set)
    delete: Delete | None = _optional(2, Delete)
    require: Require | None = _optional(3, Require)
    enqueue: Enqueue | None = _optional(4, Enqueue)


@dataclass(slots=True)
class CommitRequest(Message):
    call: int = _uint(1)
    operations: list[Operation] = _list(2, Operation)


@dataclass(slots=True)
class CommitReply(Message):
    committed: bool = _bool(1)
    failed_condition: int = _uint(2)
    revision: int = _uint(3)


@dataclass(slots=True)
class LockRequest(Message):
    call: int = _uint(1)
    key: bytes = _bytes(2)
    shared: bool = _bool(3)


@dataclass(slots=True)
class LockReply(Message):
    lock: int = _uint(1)
    token: int = _uint(2)


@dataclass(slots=True)
class UnlockRequest(Message):
    call: int = _uint(1)
    lock: int = _uint(2)


@dataclass(slots=True)
class UnlockReply(Message):
    released: bool = _bool(1)


@dataclass(slots=True)
class InvokeRequest(Message):
    call: int = _uint(1)
    function: str = _string(2)
    payload: bytes | None = _optional(3, BYTES)
    content_type: str = _string(4)
    idempotency_key: str = _string(5)


@dataclass(slots=True)
class LogEntry(Message):
    call: int = _uint(1)
    severity: int = _uint(2)
    message: str = _string(3)
    progress: int = _uint(4)


@dataclass(slots=True)
class OutputItem(Message):
    call: int = _uint(1)
    text: str = _string(2)


@dataclass(slots=True)
class Cancel(Message):
    pass


@dataclass(slots=True)
class Ping(Message):
    pass


@dataclass(slots=True)
class Pong(Message):
    pass


@dataclass(slots=True)
class Drain(Message):
    pass


@dataclass(slots=True)
class PrepareCheckpoint(Message):
    pass


@dataclass(slots=True)
class Prepared(Message):
    pass


BODIES: dict[int, type[Message]] = {
    2: Hello,
    3: GetRequest,
    4: ScanRequest,
    5: CommitRequest,
    6: LockRequest,
    7: UnlockRequest,
    8: InvokeRequest,
    9: LogEntry,
    10: OutputItem,
    16: Welcome,
    17: CallMessage,
    18: GetReply,
    19: ScanReply,
    20: CommitReply,
    21: LockReply,
    22: UnlockReply,
    23: Refusal,
    24: Drain,
    25: PrepareCheckpoint,
    32: Result,
    33: Cancel,
    34: Ping,
    35: Pong,
    36: Prepared,
}
"""The types of a frame's body by field number."""
