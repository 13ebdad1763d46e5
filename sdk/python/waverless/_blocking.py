"""The call object for functions written with plain `def`."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import AsyncIterator, Coroutine, Iterator
from contextlib import contextmanager
from typing import Any, TypeVar

from ._batch import Batch, CommitResult, Debounce, Duration, Key, Priority
from ._call import Call
from ._entry import Entry
from ._facts import CallFacts
from ._payload import Payload

T = TypeVar("T")


class BlockingCall(CallFacts):
    """Like `Call`, but each method blocks until the node has answered.

    Use it on any thread except that of the event loop. A thread cannot be cancelled. If the call is
    cancelled, `cancelled` becomes True and all methods raise RequestRefused.
    """

    def __init__(self, call: Call, loop: asyncio.AbstractEventLoop) -> None:
        super().__init__(call.message, call.config)
        self._call = call
        self._loop = loop

    @property
    def cancelled(self) -> bool:
        """Whether the call has ended, so that its response is ignored."""
        return self._call.has_ended

    def get(self, key: Key) -> Entry | None:
        """Reads a key, including uncommitted writes of the call. None if it does not exist."""
        return self._wait(self._call.get(key))

    def scan(
        self,
        start: Key,
        *,
        to: Key = b"",
        reverse: bool = False,
        limit: int | None = None,
        keys_only: bool = False,
    ) -> Iterator[Entry]:
        """Reads keys in order, see Call.scan."""
        entries = self._call.scan(start, to=to, reverse=reverse, limit=limit, keys_only=keys_only)
        while (entry := self._wait(_next(entries))) is not None:
            yield entry

    def commit(self, batch: Batch) -> CommitResult:
        """Commits a batch. An unmet condition does not raise, see CommitResult."""
        return self._wait(self._call.commit(batch))

    def set(self, key: Key, value: object, *, lifetime: Duration | None = None) -> None:
        """Writes a key. Text is stored as UTF-8, bytes unchanged, and any other object as JSON."""
        self._wait(self._call.set(key, value, lifetime=lifetime))

    def delete(self, key: Key, *, revision: int = 0) -> None:
        """Deletes a key. With `revision`, only if that commit wrote the current value."""
        self._wait(self._call.delete(key, revision=revision))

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
    ) -> None:
        """Sends one message. See Batch.enqueue."""
        batch = Batch().enqueue(
            function,
            payload,
            delay=delay,
            priority=priority,
            idempotency_key=idempotency_key,
            ordering_key=ordering_key,
            debounce=debounce,
            fairness_key=fairness_key,
        )
        self.commit(batch)

    @contextmanager
    def lock(self, key: Key, *, shared: bool = False) -> Iterator[int]:
        """Holds the lock of a key and provides its fencing token, see Call.lock."""
        lock = self._call.lock(key, shared=shared)
        token = self._wait(lock.__aenter__())
        try:
            yield token
        finally:
            self._wait(lock.__aexit__(None, None, None))

    def invoke(
        self, function: str, payload: object = None, *, idempotency_key: str = ""
    ) -> Payload:
        """Calls `app/function`, or a function of the same app. Raises InvocationFailed."""
        return self._wait(self._call.invoke(function, payload, idempotency_key=idempotency_key))

    def log(self, message: str, level: int = logging.INFO) -> None:
        """Writes a message with the call's id to the node's log. `level` is as in `logging`."""
        self._loop.call_soon_threadsafe(self._call.log, message, level)

    def report_progress(self, value: float, text: str = "") -> None:
        """Reports the progress of a job, from 0 to 1. Has no effect if the call is not a job."""
        self._loop.call_soon_threadsafe(self._call.report_progress, value, text)

    def append_output(self, text: str) -> None:
        """Appends a text to the output of the job or the calling workflow, if there is one."""

        # The caller must receive the error of an item that cannot be sent.
        async def append() -> None:
            self._call.append_output(text)

        self._wait(append())

    def _wait(self, action: Coroutine[Any, Any, T]) -> T:
        return asyncio.run_coroutine_threadsafe(action, self._loop).result()


async def _next(entries: AsyncIterator[Entry]) -> Entry | None:
    return await anext(entries, None)
