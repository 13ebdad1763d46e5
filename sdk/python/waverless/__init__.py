"""Python SDK for functions of a Waverless node."""

from ._app import App
from ._batch import Batch, CommitResult, Debounce
from ._blocking import BlockingCall
from ._call import Call
from ._direct import DirectCalls
from ._entry import Entry
from ._errors import (
    BadPayload,
    InvocationFailed,
    RequestRefused,
    RetryLater,
    Status,
    WaverlessError,
)
from ._facts import Trigger
from ._http import HttpHandler
from ._payload import Payload, Response
from ._request import Headers, Request, Timer

__all__ = [
    "App",
    "BadPayload",
    "Batch",
    "BlockingCall",
    "Call",
    "CommitResult",
    "Debounce",
    "DirectCalls",
    "Entry",
    "Headers",
    "HttpHandler",
    "InvocationFailed",
    "Payload",
    "Request",
    "RequestRefused",
    "Response",
    "RetryLater",
    "Status",
    "Timer",
    "Trigger",
    "WaverlessError",
]
