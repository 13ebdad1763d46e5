"""The call object for functions written with `async def`."""

from __future__ import annotations

import logging
from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import asynccontextmanager
from typing import Any, Protocol

from ._batch import Batch, CommitResult, Debounce, Duration, Key, Priority
from ._entry import Entry, key_text
from ._errors import InvocationFailed, RequestRefused, Status
from ._facts import CallFacts
from ._messages import (
    CallMessage,
    CommitRequest,
    GetRequest,
    InvokeRequest,
    LockReply,
    LockRequest,
    Message,
    ScanRequest,
    UnlockRequest,
)
from ._payload import Payload, to_bytes
from ._requests import Requests


class Node(Protocol):
    """The parts of a session that a call uses."""

    requests: Requests
    config: Mapping[str, str]

    def log(self, call: int, message: str, level: int, progress: int = 0) -> None: ...

    def append_output(self, call: int, text: str) -> None: ...


class Call(CallFacts):
    """One call of a function: its input, and the operations that it can perform on the node.

    All operations raise RequestRefused if the node rejects them. If the caller disconnects or the
    deadline passes, the function's asyncio task is cancelled. Use the object on the event loop
    only.
    """

    def __init__(self, node: Node, call_id: int, message: CallMessage) -> None:
        super().__init__(message, node.config)
        self._node = node
        self._id = call_id
        self._ending: RequestRefused | None = None
        self._has_asked = False

    async def get(self, key: Key) -> Entry | None:
        """Reads a key, including uncommitted writes of the call. None if it does not exist."""
        request = GetRequest(self._id, to_bytes(key))
        reply = await self._ask(request)
        return Entry(key_text(request.key), reply.value, reply.revision) if reply.found else None

    async def scan(
        self,
        start: Key,
        *,
        to: Key = b"",
        reverse: bool = False,
        limit: int | None = None,
        keys_only: bool = False,
    ) -> AsyncIterator[Entry]:
        """Reads all keys with the prefix `start` in order.

        With `to`, reads the keys from `start` to before `to`. The entries are read in pages, and
        each page is a snapshot. With `keys_only`, the entries have empty values.
        """
        request = ScanRequest(self._id, to_bytes(start), to_bytes(to), limit or 0, reverse)
        request.keys_only = keys_only
        left = limit
        while left is None or left > 0:
            request.limit = left or 0
            page = await self._ask(request)
            for entry in page.entries:
                yield Entry(key_text(entry.key), entry.value, entry.revision)
            if not page.next:
                return
            request.after = page.next
            if left is not None:
                left -= len(page.entries)

    async def commit(self, batch: Batch) -> CommitResult:
        """Commits a batch. An unmet condition does not raise, see CommitResult."""
        reply = await self._ask(CommitRequest(self._id, batch.operations))
        if reply.committed:
            return CommitResult(True, revision=reply.revision)
        return CommitResult(False, failed_condition=reply.failed_condition)

    async def set(self, key: Key, value: object, *, lifetime: Duration | None = None) -> None:
        """Writes a key. Text is stored as UTF-8, bytes unchanged, and any other object as JSON."""
        await self.commit(Batch().set(key, value, lifetime=lifetime))

    async def delete(self, key: Key, *, revision: int = 0) -> None:
        """Deletes a key. With `revision`, only if that commit wrote the current value."""
        await self.commit(Batch().delete(key, revision=revision))

    async def enqueue(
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
        await self.commit(batch)

    @asynccontextmanager
    async def lock(self, key: Key, *, shared: bool = False) -> AsyncIterator[int]:
        """Holds the lock of a key, exclusively or shared.

        Provides the fencing token, which increases with each lock on the key. Other systems can use
        it to reject requests from an earlier holder of the lock.
        """
        request = LockRequest(self._id, to_bytes(key), shared)
        granted = await self._ask(request, self._release_late)
        try:
            yield granted.token
        finally:
            if self._ending is None:
                await self._ask(UnlockRequest(self._id, granted.lock))

    async def invoke(
        self, function: str, payload: object = None, *, idempotency_key: str = ""
    ) -> Payload:
        """Calls `app/function`, or a function of the same app. Raises InvocationFailed on failure.

        Repeated calls from the same app to the same function with the same idempotency key run only
        once. If this coroutine is cancelled, the called function is cancelled too.
        """
        request = InvokeRequest(self._id, function, idempotency_key=idempotency_key)
        if payload is not None:
            sent = Payload.of(payload)
            request.payload, request.content_type = sent.body, sent.content_type
        result = await self._ask(request)
        if result.status != Status.COMPLETED:
            raise InvocationFailed(Status(result.status), result.error)
        return Payload(result.body, result.content_type)

    def log(self, message: str, level: int = logging.INFO) -> None:
        """Writes a message with the call's id to the node's log. `level` is as in `logging`."""
        self._node.log(0 if self.has_ended else self._id, message, level)

    def report_progress(self, value: float, text: str = "") -> None:
        """Reports the progress of a job, from 0 to 1. Has no effect if the call is not a job."""
        if not self.has_ended:
            progress = max(1, round(min(1, max(0, value)) * 1000))
            self._node.log(self._id, text, logging.INFO, progress)

    def append_output(self, text: str) -> None:
        """Appends a text to the output of the job or the calling workflow, if there is one."""
        text.encode()  # Raises for a surrogate, which the codec would replace.
        if not self.has_ended:
            self._node.append_output(self._id, text)

    @property
    def has_ended(self) -> bool:
        """Whether the call has ended, so that the node accepts no more requests for it."""
        return self._ending is not None

    def end(self, reason: str) -> None:
        """Ends the call and fails its pending requests. Called by the session."""
        if self._ending is None:
            self._ending = RequestRefused(Status.CANCELLED, reason)
            if self._has_asked:
                self._node.requests.abandon(self._id, self._ending)

    async def _ask(self, body: Message, on_late: Callable[[Any], None] | None = None) -> Any:
        # The node may already have reused the id for another call.
        if self._ending is not None:
            raise self._ending
        self._has_asked = True
        return await self._node.requests.ask(self._id, body, on_late)

    def _release_late(self, granted: LockReply) -> None:
        if self._ending is None:
            self._node.requests.tell(self._id, UnlockRequest(self._id, granted.lock))
