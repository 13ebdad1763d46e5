"""A session with the node, which runs the calls that the node sends."""

from __future__ import annotations

import asyncio
import logging
import traceback
from collections.abc import Mapping
from types import MappingProxyType
from typing import Any, NamedTuple, Protocol

from ._activity import Activity
from ._call import Call
from ._connection import Connection
from ._errors import BadPayload, RequestRefused, RetryLater, Status
from ._frames import Frame
from ._functions import Function
from ._messages import (
    CallMessage,
    Cancel,
    Drain,
    Header,
    Hello,
    LogEntry,
    Message,
    OutputItem,
    Pong,
    PrepareCheckpoint,
    Refusal,
    Result,
    Welcome,
)
from ._payload import Payload, Response
from ._requests import Requests

LOG_CHARACTERS_MAX = 16_384
ERROR_CHARACTERS_MAX = 4096


class Life(Protocol):
    """Handler for requests of the node that concern the whole process."""

    def lost(self, reason: Exception | None) -> None: ...

    def drain(self) -> None: ...

    def prepare(self, frame_id: int) -> None: ...


class Running(NamedTuple):
    """A running call and its task. The task is None if it cannot be cancelled."""

    call: Call
    task: asyncio.Task[Any] | None


class Session:
    """Runs functions for the node, and sends their requests to it."""

    def __init__(self, functions: Mapping[str, Function], activity: Activity, life: Life) -> None:
        self.config: Mapping[str, str] = MappingProxyType({})
        self.requests = Requests(self.send)
        self._functions = functions
        self._activity = activity
        self._life = life
        self._connection = Connection(self._take, life.lost)
        self._running: dict[int, Running] = {}
        self._welcomed = asyncio.Event()

    async def open(self, path: str, hello: Hello) -> None:
        """Connects, and waits until the node has accepted the process."""
        loop = asyncio.get_running_loop()
        await loop.create_unix_connection(lambda: self._connection, path)
        self.send(0, hello)
        await self._welcomed.wait()

    async def close(self) -> None:
        await self._connection.close()

    def send(self, frame_id: int, body: Message) -> None:
        self._connection.send(frame_id, body)

    def adopt(self, call_id: int, call: Call) -> None:
        """Registers a call that arrived as an HTTP request, so that the node can cancel it."""
        self._running[call_id] = Running(call, None)

    def release(self, call_id: int) -> None:
        del self._running[call_id]

    def log(self, call: int, message: str, level: int, progress: int = 0) -> None:
        """Logs for a call, or for the process if `call` is 0. Drops messages if the node is slow."""
        text = message[:LOG_CHARACTERS_MAX]
        self._connection.log(LogEntry(call, _severity(level), text, progress))

    def append_output(self, call: int, text: str) -> None:
        self._connection.send(0, OutputItem(call, text))

    def _take(self, frame: Frame) -> None:
        match frame.body:
            case CallMessage() as message:
                self._begin(frame.id, message)
            case Cancel():
                self._cancel(frame.id)
            case Drain():
                self._life.drain()
            case PrepareCheckpoint():
                self._life.prepare(frame.id)
            case Welcome() as welcome:
                self._connection.allow(welcome.frame_bytes_max)
                self.requests.at_once_max = welcome.requests_max
                self.config = MappingProxyType({one.name: one.value for one in welcome.config})
                self._welcomed.set()
            case Refusal() as refusal if frame.id == 0:
                self._life.lost(RequestRefused(Status(refusal.status), refusal.error))
            case None | Pong():
                pass
            case _:
                self.requests.settle(frame)

    def _begin(self, call_id: int, message: CallMessage) -> None:
        call = Call(self, call_id, message)
        self._activity.begin()
        function = self._functions.get(message.function)
        task = asyncio.create_task(self._run(call_id, call))
        # A thread cannot be cancelled. Its function runs until it checks whether the call was
        # cancelled.
        self._running[call_id] = Running(call, None if function and function.is_blocking else task)

    def _cancel(self, call_id: int) -> None:
        if running := self._running.get(call_id):
            running.call.end("The call was cancelled, or its deadline has passed.")
            if running.task is not None:
                running.task.cancel()

    async def _run(self, call_id: int, call: Call) -> None:
        result = await self._result_of(call_id, call)
        del self._running[call_id]
        call.end("The function has returned.")
        try:
            self.send(call_id, result)
        except RequestRefused as error:
            self.send(call_id, Result(error.status, error=str(error)))
        self._activity.end()

    async def _result_of(self, call_id: int, call: Call) -> Result:
        function = self._functions.get(call.function)
        if function is None:
            return Result(Status.NOT_FOUND, error=f"Unknown function '{call.function}'.")
        try:
            answer = await function(call)
            if answer is None:
                return Result()
            payload = Payload.of(answer)
            result = Result(body=payload.body, content_type=payload.content_type)
            if isinstance(payload, Response):
                result.http_status = payload.status
                result.headers = [Header(name, value) for name, value in payload.headers]
            return result
        except RetryLater as later:
            header = Header("Retry-After", "" if later.after is None else str(later.after))
            return Result(later.status, error=str(later), http_status=429, headers=[header])
        except (RequestRefused, BadPayload) as error:
            return Result(error.status, error=str(error))
        except asyncio.CancelledError:
            return Result(Status.CANCELLED, error="The function was cancelled.")
        except (GeneratorExit, KeyboardInterrupt):
            raise
        except BaseException as error:  # Includes panics of Rust libraries.
            self.log(call_id, traceback.format_exc(), logging.ERROR)
            return Result(Status.FAILED, error=_text(error)[:ERROR_CHARACTERS_MAX])


def _text(error: BaseException) -> str:
    """Describes an exception. Returns only the name of its type if the description itself fails."""
    try:
        return f"{type(error).__name__}: {error}"
    except Exception:
        return type(error).__name__


def _severity(level: int) -> int:
    """Converts a level of `logging` to a severity of process.proto."""
    if level >= logging.ERROR:
        return 4
    if level >= logging.WARNING:
        return 3
    if level >= logging.INFO:
        return 0
    return 2 if level >= logging.DEBUG else 1
