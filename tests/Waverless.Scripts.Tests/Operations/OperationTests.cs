using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Outputs;
using Waverless.Permissions;

namespace Waverless.Scripts.Operations;

[ExpectsLog(LogId.FunctionThrew)]
public sealed class OperationTests(OperationsHost host) : IClassFixture<OperationsHost>
{
    private const string Http = "http_out: [mock.test]";
    private const string Queue = "messages: , sends: [run]";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Concurrent_store_operations_keep_their_order_and_host_code_reads_the_values()
    {
        var json = await host.CallAsync(
            """
            const all = await Promise.all([store.set("a", 1), store.get("a"), store.delete("a"),
              store.get("a"), store.set("a", [2], { ttl: 3600000 }), store.get("a")]);
            return all.join();
            """,
            app: "ordered"
        );

        Assert.Equal("\",1,,,,2\"", json);
        Assert.Equal([2], await host.Node.Store("ordered").GetJsonAsync<List<int>>("a", Ct));
    }

    [Theory]
    [InlineData("reverse: false", "[0,1,2,3,4]")]
    [InlineData("reverse: true, prefix: 'k'", "[4,3,2,1,0]")]
    public async Task A_list_continues_at_its_cursor(string options, string expected) =>
        Assert.Equal(
            expected,
            await host.CallAsync(
                $$"""
                await times(5, (i) => store.set("k" + i, i));
                let page = {}, values = [];
                do {
                  page = await store.list({ limit: 2, cursor: page.cursor, {{options}} });
                  values.push(...page.entries.map((entry) => entry.value));
                } while (page.cursor);
                return values;
                """
            )
        );

    [Fact]
    public async Task Keys_are_listed_in_pages_without_their_values() =>
        Assert.Equal(
            """[["k0","k1"],["k2"]]""",
            await host.CallAsync(
                """
                await times(3, (i) => store.set("k" + i, i));
                const first = await store.listKeys({ limit: 2 });
                return [first.keys, (await store.listKeys({ cursor: first.cursor })).keys];
                """
            )
        );

    [Fact]
    public async Task A_list_without_a_limit_has_the_keys_of_all_pages()
    {
        var app = await host.DeployAsync(
            "return [(await store.list()).entries.length, (await store.listKeys()).keys.length];"
        );
        await host
            .Node.Store(app)
            .CommitManyAsync(
                Enumerable.Range(0, 2001),
                (batch, number) => batch.Set($"k{number}", "1"u8),
                Ct
            );

        Assert.Equal("[2001,2001]", await host.Node.CallAsync($"{app}/run"));
    }

    [Fact]
    public async Task A_blob_is_read_as_its_content()
    {
        var app = await host.DeployAsync(
            "return [(await store.get('b')).length, (await store.list()).entries[0].value.length];"
        );
        using var content = new MemoryStream(
            Encoding.UTF8.GetBytes($"\"{new string('x', 1_200_000)}\"")
        );
        await host.Node.Store(app).SetBlobAsync("b", content, Ct);

        Assert.Equal("[1200000,1200000]", await host.Node.CallAsync($"{app}/run"));
    }

    [Fact]
    public async Task A_script_that_catches_every_error_loses_no_update()
    {
        var app = await host.DeployAsync(
            """
            const count = await store.get("n").catch(() => 0) ?? 0;
            await new Promise((resolve) => setTimeout(resolve, 1));
            await code(store.set("n", count + 1));
            """
        );

        await Task.WhenAll(Enumerable.Range(0, 16).Select(_ => host.Node.CallAsync($"{app}/run")));

        Assert.Equal(16, await host.Node.Store(app).GetJsonAsync<int>("n", Ct));
    }

    [Theory]
    [InlineData("store.get('@other/key')", "permission_denied")]
    [InlineData("store.list('@other/')", "permission_denied")]
    [InlineData("store.set('~index/a', 1)", "permission_denied")]
    [InlineData("c.call('shared/run')", "permission_denied")]
    [InlineData("c.send('missing/run')", "permission_denied")]
    [InlineData("c.timers.set('t', 'run', 1, { delay: 1 })", "permission_denied")]
    [InlineData("c.timers.delete('t')", "permission_denied")]
    [InlineData("c.call('missing')", "not_found")]
    [InlineData("store.get('')", "invalid_argument")]
    [InlineData("store.get(5)", "invalid_argument")]
    [InlineData("store.set('a', 1, { ttl: 0 })", "invalid_argument")]
    [InlineData("store.set('a', 1, { tll: 5 })", "invalid_argument")]
    [InlineData("store.list({ cursor: '!' })", "invalid_argument")]
    [InlineData("store.list({ limit: 1.5 })", "invalid_argument")]
    [InlineData("store.set('k'.repeat(2000), 1)", "too_large")]
    [InlineData("store.get('k'.repeat(300000))", "too_large")]
    public async Task A_refused_operation_is_an_error_that_the_script_can_catch(
        string operation,
        string code
    ) => Assert.Equal($"\"{code}\"", await host.CallAsync($"return code({operation});"));

    [Theory]
    [InlineData("await store.get('@other/key');", InvocationStatus.PermissionDenied)]
    [InlineData("store.set('@other/key', 1);", InvocationStatus.PermissionDenied)]
    [InlineData("await store.list({ cursor: '!' });", InvocationStatus.BadPayload)]
    [InlineData("await store.list({ prefix: 'a', cursor: 'Yg' });", InvocationStatus.BadPayload)]
    [InlineData("await c.call('missing');", InvocationStatus.Failed)]
    [InlineData("await c.call('run');", InvocationStatus.Failed)]
    [InlineData("for (;;) setTimeout(code, 1e6);", InvocationStatus.TooLarge)]
    [InlineData(
        "const b = new Uint8Array(1e6); for (;;) store.setBytes('b', b);",
        InvocationStatus.TooLarge
    )]
    public async Task An_uncaught_refusal_or_a_limit_ends_the_call_without_a_commit(
        string body,
        InvocationStatus status
    )
    {
        Assert.SkipWhen(
            Wine.IsRunning && body == "await c.call('run');",
            "The address limit for Wine leaves an app fewer than 17 sandboxes."
        );
        var app = await host.DeployAsync($"await store.set('a', 1); {body}");

        var result = await host.Node.InvokeAsync($"{app}/run");

        Assert.True(result.Status == status, $"{result.Status}: {result.Error}");
        Assert.Null(await host.Node.Store(app).GetTextAsync("a", Ct));
    }

    [Fact]
    public async Task An_allowed_call_reaches_another_app_but_does_not_see_its_exceptions()
    {
        await host.DeployAsync(
            "if (!input) throw new Error('private'); return input + 1;",
            app: "shared"
        );

        Assert.Equal(
            """[2,"The call of 'shared/run' ended with Failed."]""",
            await host.CallAsync(
                "return [await c.call('shared/run', 1), await c.call('shared/run').catch((e) => e.message)];",
                app: "friend"
            )
        );
    }

    [Fact]
    public async Task A_job_appends_output()
    {
        var app = await host.DeployAsync("c.appendOutput('a'); c.appendOutput('');", Queue);
        var id = await host
            .Node.Services.GetRequiredService<IJobs>()
            .EnqueueAsync($"{app}/run", ct: Ct);

        var items = host
            .Node.Services.GetRequiredService<IWorkOutputs>()
            .OfJob(id)
            .FollowAsync(ct: Ct);

        Assert.Equal(["a", "", "succeeded"], await items.Select(item => item.Text).ToListAsync(Ct));
    }

    [Theory]
    [InlineData("c.send('run', 'x')", "message")]
    [InlineData("c.send('run', 'x', { delay: 1 })", "message")]
    [InlineData("c.startJob('RunAsync', 'x')", "job")]
    [InlineData("c.timers.set('t', 'run', 'x', { delay: 1 })", "timer")]
    public async Task Background_work_receives_its_payload(string start, string trigger)
    {
        var app = await host.DeployAsync(
            $"c.progress(0.5); await (input ? store.set('done', input + c.invocation.trigger) : {start});",
            Queue
        );

        Assert.Equal($"\"x{trigger}\"", await RunUntilDoneAsync(app));
    }

    [Theory]
    [InlineData("c.send('run', input + 1)", null, "100")]
    [InlineData("c.send('run', input + 1)", "looping", "105")]
    [InlineData("c.send('run', input + 1, { delay: 1 })", null, "1")]
    [InlineData("times(2, () => c.send('run', input ? -1 : 1))", null, "1")]
    [InlineData("c.timers.set('t', 'run', 1, { every: 100 })", null, "0")]
    public async Task A_script_cannot_start_itself_without_end(
        string next,
        string? name,
        string last
    )
    {
        var app = await host.DeployAsync(
            $"""
            if ((input ??= 0) < 0) return;
            if (input == 105 || await code({next}) == "permission_denied") await store.set("done", input);
            """,
            Queue,
            name
        );

        Assert.Equal(last, await RunUntilDoneAsync(app));
    }

    [Fact]
    public async Task Key_triggers_that_start_each_other_cannot_branch_in_a_deep_cascade()
    {
        await host.Node.DeployAsync(
            "mutual",
            """
            commit: atomic
            fns:
              run: {rpc: , condition: {kv_set: 0}, kvs: {"a{}": [get], "{*}": [get, set]}}
              other: {condition: {kv_set: 0}, kvs: {"b{}": [get], "{*}": [get, set]}}
            """,
            (
                "app.js",
                """
                const step = (next) => async (_, { store, invocation }) => {
                  const depth = Number(invocation.event?.key.slice(1) ?? 0);
                  if (Number.isNaN(depth)) return;
                  await store.set(next + "leaf", 0);
                  await store.set(next + (depth + 1), 0).catch(() => store.set("done", depth));
                };
                export const run = step("b"), other = step("a");
                """
            )
        );

        Assert.Equal($"{LoopGuard.FanOutDepthMax}", await RunUntilDoneAsync("mutual"));
    }

    [Fact]
    public async Task A_script_reads_its_settings_and_only_allowed_headers()
    {
        await host.DeployAsync(
            """
            return [c.invocation.app, c.config("tax"), c.secret("token").length, c.request.query.get("a"),
              ...c.request.headers.keys()].join();
            """,
            "http.post: {call: indirect}, config: {tax: '19'}, secrets: [token]",
            "facts"
        );

        var result = await host.Node.Functions.InvokeAsync(
            new InvocationRequest("facts/run")
            {
                Trigger = TriggerKind.Http,
                HttpMethod = "POST",
                HttpHead = new(
                    "a=b",
                    [new("Cookie", "session"), new("X-Api-Key", "key"), new("X-Signature", "s")]
                ),
            },
            Ct
        );

        Assert.Equal(
            "\"facts,19,11,b,x-signature\"",
            result.Error ?? Encoding.UTF8.GetString(result.Body.Span)
        );
    }

    [Fact]
    public async Task A_script_reads_the_exact_bytes_of_a_request()
    {
        var app = await host.DeployAsync(
            "return [input, new TextDecoder().decode(c.request.body), c.request.body.length];",
            "http.post: {call: indirect}, http.get: {call: indirect}"
        );

        Assert.Equal(
            """[[1],"[ 1.0 ]",7]""",
            await SendAsync("POST", "[ 1.0 ]", "application/json")
        );
        Assert.Equal("""[{"a":"b"},"",0]""", await SendAsync("GET", "a=b", null));

        async Task<string> SendAsync(string method, string payload, string? type)
        {
            var request = new InvocationRequest(
                $"{app}/run",
                Payload.From(Encoding.UTF8.GetBytes(payload), type)
            )
            {
                Trigger = TriggerKind.Http,
                HttpMethod = method,
                HttpHead = new("a=b", []),
            };
            var result = await host.Node.Functions.InvokeAsync(request, Ct);
            return result.Error ?? Encoding.UTF8.GetString(result.Body.Span);
        }
    }

    [Fact]
    public async Task A_response_cannot_use_the_origin_of_the_host()
    {
        var page = await host.InvokeAsync(
            "return new Response('<p>', { status: 201, headers: { 'content-type': 'text/html' } });"
        );
        var cookie = await host.InvokeAsync(
            "return new Response('', { headers: { 'set-cookie': 'a=b' } });"
        );

        Assert.Equal((201, "text/html"), (page.HttpStatus, page.ContentType));
        Assert.Equal([new("Content-Security-Policy", "sandbox")], page.HttpHeaders);
        Assert.Equal(InvocationStatus.PermissionDenied, cookie.Status);
    }

    [Fact]
    public async Task Requests_overlap_and_those_above_the_limit_wait() =>
        Assert.Equal(
            "true",
            await host.CallAsync(
                """
                const post = (i) => fetch("https://mock.test/together", { method: "POST", body: `${i}` });
                return (await times(300, async (i) => (await post(i)).json())).every((echo, i) => echo === i);
                """,
                Http
            )
        );

    [Theory]
    [InlineData("'https://mock.test'", "200 false")]
    [InlineData("'https://mock.test/moved'", "200 true")]
    [InlineData("'https://mock.test/moved', { redirect: 'manual' }", "302 false")]
    [InlineData("'https://mock.test/moved', { redirect: 'error' }", "http_failed")]
    [InlineData("'https://mock.test/never', { signal: AbortSignal.timeout(5) }", "TimeoutError")]
    [InlineData("'https://mock.test/huge'", "too_large")]
    [InlineData("'https://unlisted.test/'", "permission_denied")]
    public async Task A_request_follows_its_options_and_the_allow_list(
        string arguments,
        string expected
    ) =>
        Assert.Equal(
            $"\"{expected}\"",
            await host.CallAsync(
                $"""
                return fetch({arguments})
                  .then((r) => r.status + " " + r.redirected, (error) => error.cause?.code ?? error.name);
                """,
                Http
            )
        );

    [Theory]
    [InlineData("fetch('https://mock.test/never')")]
    [InlineData("new Promise((resolve) => setTimeout(resolve, 1e9))")]
    public async Task A_script_cannot_catch_its_deadline(string wait) =>
        Assert.Equal(
            InvocationStatus.TimedOut,
            (
                await host.InvokeAsync($"await code({wait});", Http + ", limits: {timeout: 100ms}")
            ).Status
        );

    private async Task<string> RunUntilDoneAsync(string app)
    {
        await host.Node.CallAsync($"{app}/run");
        return await Eventually.FindAsync(async () =>
            await host.Node.Store(app).GetTextAsync("done", Ct)
        );
    }
}
