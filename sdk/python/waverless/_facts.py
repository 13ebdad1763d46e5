"""The input of a call."""

from __future__ import annotations

import json
from collections.abc import Mapping
from datetime import datetime, timedelta, timezone
from enum import IntEnum
from functools import cached_property
from typing import Any

from ._entry import key_text
from ._errors import BadPayload
from ._messages import CallMessage
from ._payload import Payload
from ._request import Request, Timer


class Trigger(IntEnum):
    """Triggers of functions."""

    UNKNOWN = 0
    HOST = 1
    HTTP = 2
    RPC = 3
    KEY_SET = 4
    KEY_DELETE = 5
    KEY_EXPIRED = 6
    MESSAGE = 7
    TIMER = 8

    @classmethod
    def _missing_(cls, value: object) -> Trigger:
        return cls.UNKNOWN


class CallFacts:
    """Trigger, payload and other input of a call."""

    def __init__(self, message: CallMessage, config: Mapping[str, str]) -> None:
        self.message = message
        self.config = config
        """Settings from `config` in the manifest."""
        self.deadline: datetime | None = None
        """Time at which the call is cancelled. None for requests to the app's own HTTP endpoint."""
        if message.timeout_ms:
            timeout = timedelta(milliseconds=message.timeout_ms)
            self.deadline = datetime.now(timezone.utc) + timeout

    @property
    def function(self) -> str:
        """Name of the function in the manifest."""
        return self.message.function

    @property
    def payload(self) -> Payload | None:
        """Payload of the call. None if there is none, which differs from an empty payload."""
        if self.message.payload is None:
            return None
        return Payload(self.message.payload, self.message.content_type)

    def text(self) -> str:
        """Returns the payload as text, or an empty text. Raises BadPayload if it is not UTF-8."""
        try:
            return (self.message.payload or b"").decode()
        except UnicodeDecodeError as error:
            raise BadPayload("The payload is not UTF-8.") from error

    def json(self) -> Any:
        """Parses the payload as JSON. Raises BadPayload if it is not JSON."""
        try:
            return json.loads(self.message.payload or b"")
        except ValueError as error:
            raise BadPayload(f"The payload is not JSON: {error}") from error

    @property
    def trigger(self) -> Trigger:
        """Trigger of the call."""
        return Trigger(self.message.trigger)

    @cached_property
    def request(self) -> Request | None:
        """HTTP request that started the call. None for all other triggers.

        If the request is processed later, the trigger is `MESSAGE`, and headers with credentials
        are missing.
        """
        return Request(self.message.request) if self.message.request else None

    @property
    def timer(self) -> Timer | None:
        """Timer that started the call. None for all other triggers."""
        return None if self.message.timer is None else Timer.of(self.message.timer)

    @property
    def key(self) -> str:
        """Key that was written or deleted. Empty if the call was not triggered by a key."""
        return key_text(self.message.key)

    @property
    def revision(self) -> int:
        """Revision of the commit that wrote or deleted the key."""
        return self.message.revision

    @property
    def value(self) -> bytes | None:
        """Value that was written or deleted. None unless the trigger has `value: at_event`."""
        return self.message.value

    @property
    def event_id(self) -> str:
        """Id of the event, the same in all attempts. Empty for HTTP, RPC and host calls."""
        return self.message.event_id

    @property
    def attempt(self) -> int:
        """Number of the attempt, from 1."""
        return self.message.attempt

    @property
    def traceparent(self) -> str:
        """The `traceparent` value of W3C Trace Context. Empty if there is none."""
        return self.message.traceparent

    @property
    def tracestate(self) -> str:
        """The `tracestate` value of W3C Trace Context. Empty if there is none."""
        return self.message.tracestate

    @property
    def fairness_key(self) -> str:
        """Tenant or other group of the call. Empty if there is none."""
        return self.message.fairness_key

    @property
    def priority(self) -> str:
        """Priority of the call, which its messages inherit: low, normal or high."""
        return {-1: "low", 1: "high"}.get(self.message.priority, "normal")

    @property
    def invocation(self) -> int:
        """Id of the call in the node's log."""
        return self.message.invocation
