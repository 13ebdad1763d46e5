"""Functions for the tests. Each uses one feature."""

import asyncio
import logging
import random
import sys
import time
from typing import Any

from waverless import (
    App,
    Batch,
    BlockingCall,
    Call,
    InvocationFailed,
    Payload,
    RequestRefused,
    Response,
    WaverlessError,
)

app = App(threads=4)


@app.function
async def echo(call: Call) -> Payload | None:
    return call.payload


@app.function
async def hello(call: Call) -> str:
    return f"hello {call.text()}"


@app.function
async def greet(call: Call) -> dict[str, str]:
    return {"greeting": call.config["greeting"], "name": call.json()["name"]}


@app.function
async def page(call: Call) -> Payload:
    return Payload("<p>hello</p>", "text/html")


@app.function
async def about(call: Call) -> dict[str, Any]:
    return {
        "function": call.function,
        "trigger": call.trigger.name,
        "key": call.key,
        "revision": call.revision,
        "value": call.value and call.value.decode(),
        "event_id": call.event_id,
        "attempt": call.attempt,
        "has_deadline": call.deadline is not None,
        "traceparent": call.traceparent,
        "tracestate": call.tracestate,
        "invocation": call.invocation,
        "has_payload": call.payload is not None,
    }


@app.function
async def requested(call: Call) -> Response:
    if call.request is None:
        return Response(status=204)
    request = call.request
    told = [request.method, request.path, request.query, request.args, dict(request.headers)]
    return Response(
        [*told, request.headers["x-tenant"], request.headers.get("X-Other")],
        status=404,
        headers={"X-Reason": "sold out"},
    )


@app.function
def cookies(call: BlockingCall) -> Response:
    assert call.request is not None
    pairs = [("Set-Cookie", "a=1"), ("Set-Cookie", f"b={call.request.args['b']}")]
    return Response("<p>", headers=pairs, content_type="text/html")


@app.function
async def due(call: Call) -> list[Any]:
    assert call.timer is not None
    return [call.timer.name, call.timer.scheduled.isoformat(), call.timer.missed]


@app.function
async def odd_key(call: Call) -> list[bytes]:
    await call.set(b"\xff\x00key", b"\x00\xff")
    async for entry in call.scan(b"\xff"):
        found = await call.get(entry.key)
        assert found is not None
        return found.value  # type: ignore[return-value]
    return []


def swap(revision: int) -> Batch:
    return (
        Batch()
        .require_revision("from", revision)
        .require_absent("to")
        .set("to", "three", lifetime=1.5)
        .delete("from", revision=revision)
        .enqueue("mail", {"coins": 3}, delay=0.01, priority="low", ordering_key="coins")
    )


@app.function
async def move(call: Call) -> list[Any]:
    await call.set("from", {"coins": 3})
    entry = await call.get("from")
    assert entry is not None and entry.json() == {"coins": 3}
    first = await call.commit(swap(entry.revision))
    second = await call.commit(swap(entry.revision))
    return [bool(first), bool(second), second.failed_condition]


@app.function
def move_blocking(call: BlockingCall) -> list[Any]:
    call.set("from", {"coins": 3})
    entry = call.get("from")
    assert entry is not None
    with call.lock("from") as token:
        done = call.commit(swap(entry.revision))
    keys = [entry.key for entry in call.scan("t")]
    call.log("moved")
    return [token, bool(done), keys, call.invoke("echo", "x").text()]


@app.function
async def list_all(call: Call) -> list[str]:
    for name in ("list_a", "list_b", "list_c", "other"):
        await call.set(name, name)
    found = [entry.key + entry.text() async for entry in call.scan("list_")]
    return found + [entry.key async for entry in call.scan("list_", limit=1)]


@app.function
async def guard(call: Call) -> int:
    async with call.lock("door") as token:
        return token


@app.function
async def give_up(call: Call) -> str:
    try:
        async with asyncio.timeout(0.01), call.lock("door"):
            return "got it"
    except TimeoutError:
        await call.get("nothing")
        return "gave up"


@app.function
async def relay(call: Call) -> list[str]:
    answer = await call.invoke("echo", "through")
    try:
        await call.invoke("nobody")
    except InvocationFailed as error:
        return [answer.text(), answer.content_type, error.status.name, str(error)]
    return []


@app.function
async def refused(call: Call) -> str:
    try:
        await call.get("forbidden")
    except RequestRefused as error:
        return error.status.name
    return ""


@app.function
async def refused_unhandled(call: Call) -> None:
    await call.get("forbidden")


@app.function
async def fails(call: Call) -> None:
    raise ValueError("out of ink")


@app.function
def exits(call: BlockingCall) -> None:
    sys.exit(3)


class Panic(BaseException):
    pass


class Shy(Exception):
    def __str__(self) -> str:
        raise ValueError("nothing to say")


@app.function
async def fails_oddly(call: Call) -> None:
    odd = {"panic": Panic("a library gave up"), "name": OSError("no \udcff.txt"), "shy": Shy()}
    raise odd[call.text()]


@app.function
async def keeps_too_long(call: Call) -> str:
    try:
        await call.set("report", "x", lifetime=1e30)
    except OverflowError:
        return "refused"
    return "kept"


@app.function
async def too_large(call: Call) -> bytes:
    return bytes(2 << 20)


@app.function
async def no_json(call: Call) -> object:
    return object()


@app.function
async def logs(call: Call) -> None:
    call.log("a line", logging.WARNING)


@app.function
async def floods(call: Call) -> None:
    for _ in range(1000):
        call.log("x" * 20_000)


@app.function
async def logs_behind_writes(call: Call) -> None:
    writes = asyncio.gather(*(call.set(key, b"x" * 900_000) for key in "abc"))
    await asyncio.sleep(0)
    call.log("behind")
    await writes


@app.function(name="names.of-any_kind")
async def renamed(_: Call) -> str:
    return "found"


@app.function
async def waits(call: Call) -> None:
    try:
        await asyncio.sleep(60)
    except asyncio.CancelledError:
        try:
            await call.set("late", "write")
        except WaverlessError as error:
            call.log(error.status.name)
        raise


@app.function
def waits_blocking(call: BlockingCall) -> str:
    while not call.cancelled:
        time.sleep(0.001)
    return "noticed"


@app.function
async def many(call: Call) -> int:
    return len(await asyncio.gather(*(call.get(f"key_{i}") for i in range(200))))


@app.function
async def number(call: Call) -> float:
    return random.random()


@app.before_checkpoint
def close() -> None:
    print("closing", file=sys.stderr)


@app.after_restore
async def go_on() -> None:
    print("going on", file=sys.stderr)


if __name__ == "__main__":
    random.seed(1)
    app.run()
