"""Batches of writes, messages and conditions."""

from __future__ import annotations

import math
from dataclasses import dataclass
from datetime import timedelta
from typing import Literal, TypeAlias

from ._messages import DebounceOptions, Delete, Enqueue, Operation, Require, Set
from ._payload import to_bytes

Key: TypeAlias = "str | bytes"
Duration: TypeAlias = "float | timedelta"
"""Seconds, or a timedelta."""

Priority: TypeAlias = Literal["low", "normal", "high"]
_PRIORITIES = {"low": -1, "normal": 0, "high": 1}


@dataclass(frozen=True, slots=True)
class CommitResult:
    """Result of a commit. It is true if the batch was committed.

    `failed_condition` is the index of the condition that was not met, counted from 0. `revision` is
    0 with `commit: atomic`, because the commit then happens when the function completes.
    """

    committed: bool
    revision: int = 0
    failed_condition: int | None = None

    def __bool__(self) -> bool:
        return self.committed


@dataclass(frozen=True, slots=True)
class Debounce:
    """Merges the waiting messages with one key into one run, which gets the last payload.

    The run is due `quiet` after the last message, but at most `longest` after the first. A
    debounced message cannot have a delay or an ordering key.
    """

    key: str
    quiet: Duration = 0
    longest: Duration = 0


def milliseconds(duration: Duration) -> int:
    """Returns whole milliseconds, rounded up so that a duration never ends early."""
    seconds = duration.total_seconds() if isinstance(duration, timedelta) else duration
    return math.ceil(seconds * 1000)


class Batch:
    """Writes, messages and conditions that are committed together, or not at all."""

    def __init__(self) -> None:
        self.operations: list[Operation] = []

    def set(self, key: Key, value: object, *, lifetime: Duration | None = None) -> Batch:
        """Writes a key. The key expires after `lifetime`. None means that it does not expire."""
        lifetime_ms = 0 if lifetime is None else milliseconds(lifetime)
        if lifetime is not None and lifetime_ms <= 0:
            raise ValueError(f"lifetime is {lifetime}; it must be greater than 0.")
        return self._add(Operation(set=Set(to_bytes(key), to_bytes(value), lifetime_ms)))

    def delete(self, key: Key, *, revision: int = 0) -> Batch:
        """Deletes a key. With `revision`, only if that commit wrote the current value."""
        return self._add(Operation(delete=Delete(to_bytes(key), revision)))

    def require_absent(self, key: Key) -> Batch:
        """Adds the condition that the key does not exist."""
        return self._add(Operation(require=Require(to_bytes(key), absent=True)))

    def require_present(self, key: Key) -> Batch:
        """Adds the condition that the key exists."""
        return self._add(Operation(require=Require(to_bytes(key), present=True)))

    def require_revision(self, key: Key, revision: int) -> Batch:
        """Adds the condition that the commit `revision` wrote the current value of the key."""
        return self._add(Operation(require=Require(to_bytes(key), revision=revision)))

    def enqueue(
        self,
        function: str,
        payload: object = b"",
        *,
        delay: Duration = 0,
        priority: Priority | None = None,
        idempotency_key: str = "",
        ordering_key: str = "",
        debounce: Debounce | None = None,
        fairness_key: str = "",
    ) -> Batch:
        """Sends a message that triggers a function after the commit.

        `function` is `app/function`, or the name of a function of the same app. A second message
        with the same idempotency key is dropped. Messages with the same ordering key are processed
        in order.
        """
        delay_ms = milliseconds(delay)
        if delay_ms < 0:
            raise ValueError(f"delay is {delay}; it must not be negative.")
        message = Enqueue(
            function,
            to_bytes(payload),
            delay_ms,
            0 if priority is None else _PRIORITIES[priority],
            idempotency_key,
            ordering_key,
            fairness_key=fairness_key,
            is_normal=priority == "normal",
        )
        if debounce is not None:
            quiet_ms, longest_ms = milliseconds(debounce.quiet), milliseconds(debounce.longest)
            if not 0 <= quiet_ms <= longest_ms:
                raise ValueError(f"{debounce} is invalid; expected 0 <= quiet <= longest.")
            message.debounce = DebounceOptions(debounce.key, quiet_ms, longest_ms)
        return self._add(Operation(enqueue=message))

    def _add(self, operation: Operation) -> Batch:
        self.operations.append(operation)
        return self
