"""Functions for SdkContract, which match those in tests/Waverless.FunctionProcess."""

import asyncio

from waverless import App, BadPayload, Batch, BlockingCall, Call, Payload, Response, RetryLater

app = App()


@app.function
async def retry_later(call: Call) -> None:
    raise RetryLater(call.json())


@app.function
def output(call: BlockingCall) -> None:
    try:
        call.append_output("\ud83d")
    except UnicodeEncodeError:
        call.append_output("refused \U0001f600")
    for number in range(3000):
        call.append_output(f"ä{number}")


@app.function
async def words(call: Call) -> list[tuple[str, int]]:
    return [(word, 1) for word in call.text().split()]


@app.function
async def add(call: Call) -> dict[str, int]:
    return {word: sum(counts) for word, counts in call.json().items()}


@app.function
async def echo(call: Call) -> Payload | None:
    return call.payload


@app.function
async def request(call: Call) -> str | Response:
    if call.request is None:
        return "none"
    told = f"{call.request.method} {call.request.path} {call.request.args['q']}"
    return Response(
        f"{told} {call.request.headers['x-tenant']}", status=404, headers={"X-Reason": "sold out"}
    )


@app.function
async def get(call: Call) -> str:
    entry = await call.get(call.text())
    return entry.text() if entry else "none"


@app.function(name="set")
async def set_key(call: Call) -> None:
    key, value = call.text().split(" ", 1)
    await call.set(key, value)


@app.function
async def scan(call: Call) -> str:
    return ",".join([f"{entry.key}={entry.text()}" async for entry in call.scan(call.text())])


@app.function
async def condition(call: Call) -> str:
    key = call.text()
    batch = Batch().require_absent(f"{key}-never").require_absent(key).set(key, "first")
    result = await call.commit(batch)
    return "committed" if result else f"condition {result.failed_condition} failed"


@app.function(name="call")
async def call_other(call: Call) -> Payload:
    function, _, payload = call.text().partition(" ")
    return await call.invoke(function, payload)


@app.function
def lock(call: BlockingCall) -> str:
    with call.lock(call.text()):
        entry = call.get(call.text())
        number = str(int(entry.text() if entry else "0") + 1)
        call.set(call.text(), number)
        return number


@app.function
async def enqueue(call: Call) -> None:
    function, _, payload = call.text().partition(" ")
    await call.enqueue(function, payload)


@app.function
async def on_set(call: Call) -> None:
    await call.set(f"seen_{call.key}", str(call.attempt))


@app.function
async def fail(call: Call) -> None:
    raise ValueError(call.text())


@app.function
async def bad_payload(call: Call) -> None:
    raise BadPayload(call.text())


@app.function
async def spin(_: Call) -> None:
    try:
        await asyncio.Event().wait()
    finally:
        print("spin was cancelled")


@app.function
def busy(call: BlockingCall) -> None:
    call.log("busy")
    while not call.cancelled:
        pass


app.run()
