"""Counts the words of a text in slices."""

import re
from collections import Counter
from datetime import timedelta
from uuid import uuid4

from waverless import App, Batch, Call

app = App()


@app.function
async def hello(call: Call) -> str:
    return f"hello {call.text() or 'world'}"


@app.function
async def relay(call: Call) -> str:
    """Calls the first function of the list, with the rest as its payload."""
    following, _, rest = call.text().partition(" ")
    return f"python, {(await call.invoke(following, rest)).text()}" if following else "python"


@app.function
async def word_count(call: Call) -> str:
    """Splits a text between words into slices, each of which triggers count_slice."""
    run = str(uuid4())
    texts = re.findall(r"(?s).{1,65536}\S*", call.text())
    slices = Batch().set(f"parts_{run}", str(len(texts)), lifetime=timedelta(days=1))
    for number, text in enumerate(texts):
        slices.set(f"slice_{run}_{number}", text)
    await call.commit(slices)
    return run


@app.function
async def count_slice(call: Call) -> None:
    entry = await call.get(call.key)
    if entry is None:
        return
    counts = Counter(re.findall(r"[^\W_]+", entry.text().lower()))
    await call.commit(
        Batch()
        .set(call.key.replace("slice_", "counted_"), counts, lifetime=timedelta(days=1))
        .delete(call.key, revision=entry.revision)
    )


@app.function
async def add_up(call: Call) -> None:
    """Triggered when all slices of a run are counted. The key is parts_{run}."""
    run = call.key.removeprefix("parts_")
    words = 0
    async for counted in call.scan(f"counted_{run}_"):
        words += sum(counted.json().values())
    await call.commit(Batch().set(f"total_{run}", str(words), lifetime=timedelta(days=1)))


@app.function
async def total(call: Call) -> str:
    entry = await call.get(f"total_{call.text()}")
    return "" if entry is None else entry.text()


@app.function
async def result(call: Call) -> dict[str, int]:
    total = Counter[str]()
    async for counted in call.scan(f"counted_{call.text()}_"):
        total.update(counted.json())
    return dict(total)


app.run()
