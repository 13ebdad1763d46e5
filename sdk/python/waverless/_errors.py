"""Errors between a function and its node."""

from __future__ import annotations

from enum import IntEnum


class Status(IntEnum):
    """Result status of a call or a request."""

    COMPLETED = 0
    FAILED = 1
    BAD_PAYLOAD = 2
    CANCELLED = 3
    TIMED_OUT = 4
    NOT_FOUND = 5
    NOT_CALLABLE = 6
    PERMISSION_DENIED = 7
    TOO_LARGE = 8
    OVERLOADED = 9
    UNAVAILABLE = 10
    CONFLICT = 11
    LOCK_LOST = 12
    STORAGE_FULL = 13
    STORAGE_FAILED = 14
    OTHER = 15

    @classmethod
    def _missing_(cls, value: object) -> Status:
        return cls.OTHER


class WaverlessError(Exception):
    """Base class of the errors. `status` is the reason."""

    def __init__(self, status: Status, message: str) -> None:
        super().__init__(message)
        self.status = status


class RequestRefused(WaverlessError):
    """The node rejected a request of a function.

    The function can catch the error and continue. After CONFLICT, LOCK_LOST and CANCELLED, however,
    the call fails whatever the function returns.
    """


class InvocationFailed(WaverlessError):
    """A called function did not complete."""


class BadPayload(WaverlessError):
    """A payload does not have the format that the function expects.

    If the function does not catch the error, an HTTP caller gets the status 400, and an event is
    not retried.
    """

    def __init__(self, message: str) -> None:
        super().__init__(Status.BAD_PAYLOAD, message)


class RetryLater(WaverlessError):
    """The function must run again later. An event uses no attempt, and an HTTP caller gets 429.

    `after` is a number of seconds or the value of a Retry-After header. None means one second.
    """

    def __init__(self, after: float | str | None = None) -> None:
        if not isinstance(after, (int, float, str, type(None))):
            raise TypeError(f"The delay is {after!r}; expected seconds or a Retry-After header.")
        super().__init__(Status.OVERLOADED, "A later retry was requested.")
        self.after = after


class ProtocolError(Exception):
    """The received data does not follow the protocol."""
