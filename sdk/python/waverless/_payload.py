"""Payloads and responses of functions."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from typing import Any

_TEXT = "text/plain; charset=utf-8"
_BINARY = "application/octet-stream"
_JSON = "application/json"


def to_bytes(value: object) -> bytes:
    """Converts a value to bytes: text to UTF-8, bytes unchanged, any other object to JSON."""
    if isinstance(value, str):
        return value.encode("utf-8", "surrogateescape")
    if isinstance(value, (bytes, bytearray, memoryview)):
        return bytes(value)
    return json.dumps(value, ensure_ascii=False, separators=(",", ":")).encode()


def _type_of(value: object) -> str:
    if isinstance(value, str):
        return _TEXT
    return _BINARY if isinstance(value, (bytes, bytearray, memoryview)) else _JSON


class Payload:
    """Bytes with a content type.

    By default, `content_type` depends on the value: text, bytes, or JSON for any other object.
    """

    __slots__ = ("body", "content_type")

    def __init__(self, value: object, content_type: str | None = None) -> None:
        self.body = to_bytes(value)
        self.content_type = _type_of(value) if content_type is None else content_type

    @classmethod
    def of(cls, value: object) -> Payload:
        """Converts any value to a payload. Returns a payload unchanged."""
        return value if isinstance(value, Payload) else cls(value)

    def text(self) -> str:
        """Returns the payload as text."""
        return self.body.decode()

    def json(self) -> Any:
        """Parses the payload as JSON. Raises ValueError if it is not JSON."""
        return json.loads(self.body)


class Response(Payload):
    """Response of a function with an HTTP status and headers.

    `headers` is a mapping, or pairs if a name occurs several times. With `commit: atomic`, a
    status from 500 discards the function's writes. For an event, so does a status from 400, which
    also fails the event. The header `Waverless-Commit: true` keeps the writes.
    """

    __slots__ = ("headers", "status")

    def __init__(
        self,
        value: object = None,
        status: int = 200,
        headers: Mapping[str, str] | Iterable[tuple[str, str]] = (),
        content_type: str | None = None,
    ) -> None:
        if not 200 <= status <= 599:
            raise ValueError(f"The HTTP status is {status}; expected 200 to 599.")
        pairs = headers.items() if isinstance(headers, Mapping) else headers
        self.headers = [(name, str(header)) for name, header in pairs]
        if content_type is None:
            types = (text for name, text in self.headers if name.lower() == "content-type")
            content_type = next(types, None)
        if value is None:
            super().__init__(b"", content_type or "")
        else:
            super().__init__(value, content_type)
        self.status = status
