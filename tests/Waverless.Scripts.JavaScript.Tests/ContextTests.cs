using System.Text;
using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Scripts.JavaScript;

[Collection(nameof(JavaScriptNode))]
public sealed class ContextTests(JavaScriptNode node)
{
    [Fact]
    public async Task The_store_reads_writes_lists_and_deletes()
    {
        var result = await node.CallAsync(
            """
            const { get, set, getBytes, setBytes, list, delete: remove } = context.store;
            await Promise.all([set("a1", { n: 1 }), set("a2", null), set("a3", 3), set("b", 4)]);
            await setBytes("c", new Uint8Array([0, 255, 7]).subarray(1), { ttl: 1e6 });
            await remove("b");
            const { entries, cursor } = await list({ prefix: "a", limit: 2 });
            const rest = await list({ prefix: "a", cursor });
            return [entries.map((e) => e.value), rest, typeof (await get("b")), ...(await getBytes("c"))];
            """
        );

        Assert.Equal(
            """[[{"n":1},null],{"entries":[{"key":"a3","value":3}]},"undefined",255,7]""",
            result
        );
    }

    [Theory]
    [InlineData("const { sum } = context; return sum(2n ** 60n);", "1152921504606847086")]
    [InlineData("return context.grants.sum(1, undefined, 5);", "16")]
    [InlineData(
        "return context.sum('x').catch((e) => e instanceof HostError && e.code);",
        "\"invalid_argument\""
    )]
    [InlineData(
        "return [context.invocation.function, typeof context.request];",
        """["run","undefined"]"""
    )]
    [InlineData("return input ? input + 1 : context.call('run', 1);", "2")]
    [InlineData("return input ? input.length : context.call('run', new Uint8Array(3));", "3")]
    public async Task The_context_reaches_the_host(string body, string expected)
    {
        Assert.Equal(expected, await node.CallAsync(body));
    }

    [Fact]
    public async Task Messages_jobs_and_stored_timers_run_functions()
    {
        var script = Script.JavaScript(
            """
            export async function run(_, { send, startJob, timers }) {
              send("note", "message");
              await startJob("note", "job");
              await timers.set("once", "note", "timer", { delay: 1 });
            }
            export const note = (key, { store }) => store.set(key, 1);
            export const count = async (_, { store }) => (await store.list()).entries.length;
            """
        );
        var app = await node.DeployAsync(script.Configure("run", run => run.Sends("note")));

        await app.CallAsync("run");

        await Eventually.HoldsAsync(async () => await app.CallAsync("count") == "3");
    }

    [Fact]
    public async Task Timers_fire_after_microtasks_until_they_are_cleared()
    {
        var result = await node.CallAsync(
            """
            const seen = [];
            clearTimeout(setTimeout(() => seen.push(-1)));
            setTimeout((value) => seen.push(value), 0, 2);
            queueMicrotask(() => seen.push(1));
            await new Promise((resolve) => {
              const id = setInterval(() => seen.push(3) === 4 && resolve(clearInterval(id)), 1);
            });
            await new Promise((resolve) => setTimeout(resolve, 5));
            return seen;
            """
        );

        Assert.Equal("[1,2,3,3]", result);
    }

    [Theory]
    [InlineData("await Promise.race([context.sum(1), late()]);", false)]
    [InlineData(
        "await Promise.any(new Set([late(), late(), new Promise((r) => setTimeout(r))]));",
        false
    )]
    [InlineData("for (const n of [1, 2, 3]) await Promise.race([late(), n]);", false)]
    [InlineData("late(); await Promise.race([1, late()]);", true)]
    [InlineData("await Promise.race([1, 2, late()]); late();", true)]
    [ExpectsLog(LogId.FunctionOutput)]
    public async Task A_pending_timer_causes_a_warning_unless_it_has_lost_a_race(
        string body,
        bool warns
    )
    {
        var id = await node.CallAsync(
            $"""
            const late = () => new Promise((_, reject) => setTimeout(reject, 1e7));
            {body}
            return BigInt(context.invocation.id);
            """
        );

        Assert.Equal(
            warns,
            node.Host.Lines.Any(line => line.Contains($"[{id}] The function returned while"))
        );
    }

    [Theory]
    [InlineData("a", 1)]
    [InlineData("b", 2)]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task The_error_of_a_recursion_names_each_function_once(string next, int functions)
    {
        var app = await node.DeployAsync(
            $"export const a = (_, c) => c.call('{next}'), b = (_, c) => c.call('a');"
        );

        var error = (await app.InvokeAsync("a")).Error;

        Assert.Equal(functions, error.AsSpan().Count("failed: "));
        Assert.Contains("nested calls", error);
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public async Task A_dead_letter_is_a_trigger_of_its_own()
    {
        var script = Script.JavaScript(
            """
            export const run = (_, { send }) => send("fail").then(() => send("note"));
            export function fail() { throw new BadPayloadError("No."); }
            export const note = (_, { store, invocation }) => store.set(invocation.trigger, 1);
            export const seen = async (_, { store }) => (await store.list()).entries.map((e) => e.key);
            """
        );
        var app = await node.DeployAsync(
            script
                .Configure("run", f => f.Sends("fail", "note"))
                .Configure("note", f => f.Set("dead_letters: [fail]"))
        );

        await app.CallAsync("run");

        await Eventually.HoldsAsync(async () =>
            await app.CallAsync("seen") == """["dead_letter","message"]"""
        );
    }

    [Theory]
    [InlineData("send('note', text, later)", 250_000, 4)]
    [InlineData("startJob('note', text, later)", 250_000, 4)]
    [InlineData("timers.set(crypto.randomUUID(), 'note', text, later)", 16_000, 65)]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task Waiting_payloads_are_limited_by_their_size(
        string start,
        int bytes,
        int fitting
    )
    {
        var script = Script.JavaScript(
            $$"""
            export function note() {}
            export async function run([bytes, count], context) {
              const text = "x".repeat(bytes), later = { delay: 1e8 };
              while (count--) await context.{{start}};
            }
            """
        );
        var app = await node.DeployAsync(script.Configure("run", f => f.Sends("note")));
        await app.CallAsync("run", $"[{bytes}, {fitting - 1}]");
        await app.CallAsync("run", $"[{bytes}, 1]");

        var refused = await app.InvokeAsync("run", $"[{bytes}, 1]");

        Assert.Equal(InvocationStatus.QuotaExceeded, refused.Status);
        Assert.Contains(nameof(ScriptOptions.BacklogBytesMax), refused.Error);
        await app.CallAsync("run", "[100, 1]");
    }

    [Fact]
    public async Task An_http_function_reads_its_request_and_settings()
    {
        var script = Script.JavaScript(
            """
            export const run = (_, { request: { method, query, headers }, config }) =>
              [method, query.get("a"), escape(headers.get("accept")),
                config("rate"), typeof config("x")].join();
            """
        );
        var app = await node.DeployAsync(
            script.Configure("run", run => run.Http(HttpVerb.Post).Config("rate", "5"))
        );
        var request = new InvocationRequest($"{app.App}/run", default(Payload))
        {
            Trigger = TriggerKind.Http,
            HttpMethod = "POST",
            HttpHead = new("a=b+c", [new("Accept", "t日")]),
        };

        var result = await node.Host.Functions.InvokeAsync(
            request,
            TestContext.Current.CancellationToken
        );

        Assert.Equal("\"POST,b c,t%E6%97%A5,5,undefined\"", result.Error ?? result.Text);
    }

    [Fact]
    public async Task A_returned_response_keeps_its_status_headers_and_bytes()
    {
        var result = await node.InvokeAsync(
            """
            return new Response('"a","b"', { status: 201, headers: { "content-type": "text/csv" } });
            """
        );

        Assert.Equal((201, "text/csv"), (result.HttpStatus, result.ContentType));
        Assert.Equal("\"a\",\"b\"", Encoding.UTF8.GetString(result.Body.Span));
    }
}
