"""The socket connection to the node."""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from ._errors import ProtocolError, RequestRefused, Status
from ._frames import Frame, FrameReader, encode_frame
from ._messages import LogEntry, Message, Ping, Pong

# Limit until the node has sent its own limit.
_FIRST_FRAME_BYTES_MAX = 1 << 20
_UNREAD_LOG_BYTES_MAX = 1 << 20


class Connection(asyncio.Protocol):
    """Sends and receives frames, and answers pings.

    If `on_frame` raises ProtocolError, the connection is closed as lost. `on_lost` is called once
    with the reason, unless this process closes the connection.
    """

    def __init__(
        self, on_frame: Callable[[Frame], None], on_lost: Callable[[Exception | None], None]
    ) -> None:
        self._on_frame = on_frame
        self._on_lost = on_lost
        self._reader = FrameReader(_FIRST_FRAME_BYTES_MAX)
        self._out: list[bytes] = []
        self._out_bytes = 0
        # Only log entries count, so that a large response does not cause entries to be dropped.
        self._log_bytes = 0
        self._loop = asyncio.get_running_loop()
        self._transport: asyncio.Transport | None = None
        self._failure: Exception | None = None
        self._closed: asyncio.Future[None] = self._loop.create_future()
        self._is_closing = False

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.Transport)
        self._transport = transport

    def data_received(self, data: bytes) -> None:
        try:
            for frame in self._reader.push(data):
                if isinstance(frame.body, Ping):
                    self.send(frame.id, Pong())
                else:
                    self._on_frame(frame)
        except ProtocolError as error:
            self._failure = error
            if self._transport is not None:
                self._transport.abort()

    def connection_lost(self, exc: Exception | None) -> None:
        self._closed.set_result(None)
        if not self._is_closing:
            self._on_lost(exc or self._failure)

    def allow(self, frame_bytes_max: int) -> None:
        """Sets the maximum length of a frame in both directions."""
        self._reader.longest = frame_bytes_max

    def log(self, entry: LogEntry) -> None:
        """Sends a log entry, unless too many earlier entries wait for the node to read them."""
        self._forget_read_logs()
        if self._log_bytes <= _UNREAD_LOG_BYTES_MAX:
            self.send(0, entry)
            self._log_bytes += len(self._out[-1])

    def send(self, frame_id: int, body: Message) -> None:
        """Sends a frame. All frames of one event loop iteration are sent in one write."""
        frame = encode_frame(frame_id, body)
        if len(frame) - 4 > self._reader.longest:
            most = f"the maximum is {self._reader.longest}"
            raise RequestRefused(Status.TOO_LARGE, f"The frame has {len(frame) - 4} bytes; {most}.")
        self._forget_read_logs()
        self._out.append(frame)
        self._out_bytes += len(frame)
        if len(self._out) == 1:
            self._loop.call_soon(self._flush)

    async def close(self) -> None:
        """Sends all waiting frames and closes the socket."""
        self._is_closing = True
        self._flush()
        if self._transport is not None:
            self._transport.close()
        await self._closed

    def _forget_read_logs(self) -> None:
        """Lowers the size of the unread log entries to the size of all unread frames."""
        if self._log_bytes:
            written = self._transport.get_write_buffer_size() if self._transport else 0
            self._log_bytes = min(self._log_bytes, written + self._out_bytes)

    def _flush(self) -> None:
        frames, self._out, self._out_bytes = self._out, [], 0
        if frames and self._transport is not None:
            self._transport.write(b"".join(frames))
