"""Greets the caller and stores the latest name in a key. app.yaml defines the triggers."""

from waverless import App, Call

app = App()


@app.function
async def hello(call: Call) -> str:
    name = call.text() or "world"
    await call.set("greeting_last", name)
    return f"hello {name}"


app.run()
