using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Scripts.JavaScript.Engine;
using Waverless.Serialization;
using Waverless.Workflows;

namespace Waverless.Scripts.JavaScript;

[ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.DeadLetter)]
public sealed class TypedValueTests(TypedValueTests.TypedNode node)
    : IClassFixture<TypedValueTests.TypedNode>
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_declared_type_decides_the_type_of_a_number()
    {
        var input = new
        {
            numbers = new object[]
            {
                1,
                1e20m,
                100m / 1.19m,
                decimal.MaxValue,
                12345678901234568d,
                1e20f,
            },
            bigints = new Dictionary<string, object>
            {
                ["a"] = 5L,
                ["b"] = ulong.MaxValue,
                ["c"] = Int128.One,
                ["d"] = Right.Read,
            },
            lines = new Item[] { new Line(-5, 1) },
            optional = (long?)0,
        };

        var types = await CallAsync<string[]>(
            """
            const bigints = [...Object.values(o.bigints), o.lines[0].id, o.optional];
            return [o.numbers, bigints].map((all) => [...new Set(all.map((one) => typeof one))].join());
            """,
            input
        );

        Assert.Equal(["number", "bigint"], types!);
    }

    [Fact]
    public async Task Unchanged_values_return_unchanged()
    {
        var random = new Random(1);
        decimal[] amounts =
        [
            .. Enumerable
                .Range(0, 300)
                .Select(_ => new decimal(
                    random.Next(),
                    random.Next() >> random.Next(16),
                    random.Next(2),
                    false,
                    (byte)random.Next(29)
                )),
            1m / 3 * 3,
            1,
            decimal.MinValue,
            9007199254740994m,
            1234567890123456.78m,
            1234567890123456.79m,
        ];
        const string Stored = "await store.set('a', o); return store.get('a');";
        double[] doubles = [19.9 * 3, 12345678901234568d, double.Epsilon, double.MaxValue];

        Assert.Equal(amounts, await CallAsync<decimal[]>(Stored, amounts));
        Assert.Equal(
            amounts,
            await CallAsync<decimal[]>("return o.map((_, at) => Decimal.of(o, at));", amounts)
        );
        Assert.Equal(doubles, await CallAsync<double[]>(Stored, doubles));
    }

    [Theory]
    [InlineData("19.90 * 3", "59.7")]
    [InlineData("-o.net", "-84.03361344537815126050420168")]
    [InlineData(
        "Math.abs((await echo({ id: 1, net: Decimal(-1).div(3) })).net)",
        "0.3333333333333333333333333333"
    )]
    [InlineData("echo(o).then(() => Promise.reject(2)).catch((n) => n).finally(() => 3)", "2")]
    [InlineData("o.net", "84.03361344537815126050420168")]
    [InlineData("Decimal(0).plus(o.net).minus('84')", "0.03361344537815126050420168")]
    [InlineData("new Decimal(1).div(3)", "0.3333333333333333333333333333")]
    [InlineData("structuredClone(Decimal('0.30000000000000004'))", "0.30000000000000004")]
    [InlineData("Decimal(1.005).round(2).times(o.id)", "5.05")]
    [InlineData("(await echo({ id: 1, net: 19.9 * 3 })).net === 59.7 ? 1 : 0", "1")]
    [InlineData("(await call('shop/echo', { id: 1, net: 19.9 * 3 })).net === 59.7 ? 1 : 0", "1")]
    [InlineData("call('shop/simple', { id: o.id, net: 19.9 * 3 })", "298.5")]
    [InlineData("typeof o === 'object' ? call('run', Decimal('1e20')) : o / 1e19", "10")]
    [InlineData("Decimal('79228162514264337593543950335')", "79228162514264337593543950335")]
    [InlineData("(await Promise.all([echo(o), 2]))[1]", "2")]
    [InlineData("(await store.set('a', Decimal('1e20')), (await store.get('a')) / 1e19)", "10")]
    [InlineData(
        "(await store.set('a', Decimal(2).pow(53).plus(1)), store.get('a'))",
        "9007199254740993"
    )]
    public async Task Amounts_are_exact(string expression, string expected)
    {
        Assert.Equal(
            decimal.Parse(expected, CultureInfo.InvariantCulture),
            await CallAsync<decimal>($"return {expression};", new Line(5, 100m / 1.19m))
        );
    }

    [Theory]
    [InlineData(
        "[(await echo(o)).id === 5n, (await call('shop/echo', o)).id === 5n]",
        "[true,true]"
    )]
    [InlineData("(await call('same', 5n)) === 5n", "true")]
    [InlineData("call('shop/untyped').catch((e) => e.message.includes('content type'))", "true")]
    [InlineData("(await store.set('a', [5n]), (await store.get('a'))[0] === 5n)", "true")]
    [InlineData("[typeof o.id, 5n, 0.1 + 0.2, '/5']", """["number",5,0.30000000000000004,"/5"]""")]
    [InlineData("(await new Response('1.0800000000000001').json()) === 1.08", "true")]
    [InlineData("Response.json([5n, Decimal('1.5')]).text()", "\"[5,1.5]\"")]
    [InlineData("Decimal('1234.5').toLocaleString('en-US')", "\"1,234.5\"")]
    [InlineData(
        "new Intl.NumberFormat().format(Decimal('9007199254740993.5'))",
        "\"9,007,199,254,740,993.5\""
    )]
    public async Task Bigints_keep_their_type_and_raw_results_are_plain_json(
        string expression,
        string expected
    )
    {
        var function = await node.DeployAsync($"return {expression};");

        Assert.Equal(expected, await node.Host.CallAsync(function, """{"id":5,"net":1}"""));
    }

    [Theory]
    [InlineData("{ total: o.Total, currency: 'EUR' }", "'total'")]
    [InlineData("{ total: 1, currency: null }", "'currency'")]
    [InlineData("{ total: 1, currency: '', lines: [{ $type: 'line', id: 1 }] }", "'lines[0].net'")]
    [InlineData(
        "{ total: 1, currency: '', lines: [{ id: 1, net: 1, $type: 'line' }] }",
        "must be the first member"
    )]
    [InlineData("Decimal(1) + 1", "Operators do not work")]
    [InlineData("5n * 1.5", "Number(value)")]
    [InlineData("call('shop/echo', { id: 1 })", "member 'net' is missing")]
    [InlineData("store.get('a').then((a) => a ?? 0) > 10", "store.get() is a promise")]
    [InlineData("echo({ id: 1, net: 1 }).catch(() => null).net ?? 0", "echo() is a promise")]
    [InlineData("call('shop/flow', { id: 1 })", "member 'net' is missing")]
    [InlineData("Object.keys(store.get('a'))", "store.get() is a promise")]
    [InlineData("Object.entries(store.get('a'))", "store.get() is a promise")]
    [InlineData("undefined", "returned undefined")]
    [InlineData("Promise.all([store.get('a')]).length ?? null", "Promise.all() is a promise")]
    [InlineData("{ ...Promise.race([store.get('a')]) }", "Promise.race() is a promise")]
    [InlineData("(async () => 11)() > 10", "Await it first")]
    [InlineData("`${(async () => 11)()}`", "Await it first")]
    public async Task An_incomplete_result_is_refused(string expression, string expected)
    {
        var refused = await Assert.ThrowsAsync<InvocationRefusedException>(() =>
            CallAsync<Quote>($"return {expression};", new { })
        );

        Assert.Contains(expected, refused.Message);
    }

    [Fact]
    public async Task A_tuple_needs_the_items_that_are_not_nullable()
    {
        var refused = await Assert.ThrowsAsync<InvocationRefusedException>(() =>
            CallAsync<(long Id, decimal Net)>("return { id: 1, net: 2 };", 0)
        );

        Assert.Contains("'item1'", refused.Message);
        Assert.Equal(
            (1, null, null),
            await CallAsync<(int, int?, string?)>("return { item1: 1 };", 0)
        );
    }

    [Fact]
    public async Task A_struct_needs_the_parameters_of_its_constructor()
    {
        var refused = await Assert.ThrowsAsync<InvocationRefusedException>(() =>
            CallAsync<Money>("return { amont: 5, currency: 'EUR' };", 0)
        );

        Assert.Contains("'amount'", refused.Message);
        Assert.Equal(
            new Money(5, "EUR", null),
            await CallAsync<Money>("return { amount: 5, currency: 'EUR' };", 0)
        );
    }

    [Fact]
    public async Task Jobs_workflows_and_stored_values_have_the_same_rules()
    {
        var function = await node.DeployAsync(
            "await store.set('a', o.net * 3); return o.id === 5n && o.net * 3;",
            "rule"
        );
        var services = node.Host.Services;
        var (jobs, flows) = (
            services.GetRequiredService<IJobs>(),
            services.GetRequiredService<IWorkflows>()
        );

        var job = await jobs.WaitAsync(
            await jobs.EnqueueJsonAsync(function, new Line(5, 19.9m), ct: Ct),
            Ct
        );
        await flows.StartAsync("shop/flow", new Line(5, 19.9m), ct: Ct);

        Assert.Equal(59.7m, job!.Result!.Value.ReadJson<decimal>());
        Assert.Equal(
            59.7m,
            await services.GetRequiredKeyedService<IKvStore>("rule").GetJsonAsync<decimal>("a", Ct)
        );
        Assert.Equal(59.7m, await node.FlowResult.Task.WaitAsync(Ct));
    }

    [Theory]
    [InlineData(null, "bigint")]
    [InlineData("1.1", "number")]
    public async Task A_package_keeps_the_rules_that_it_names(string? defaults, string expected)
    {
        var files = new Dictionary<string, byte[]>
        {
            ["app.js"] = "export const run = (id) => typeof id;"u8.ToArray(),
            ["app.yaml"] = "fns: { run: { rpc: } }"u8.ToArray(),
        };
        if (defaults is not null)
        {
            files["waverless.defaults"] = Encoding.UTF8.GetBytes(defaults);
        }

        await node.Host.Apps.DeployAsync(expected, AppSource.FromFiles(files), Ct);

        Assert.Equal(
            expected,
            await node.Host.Functions.CallAsync<string>($"{expected}/run", 5L, Ct)
        );
    }

    [Fact]
    public async Task Values_that_the_host_stores_have_their_types_only_in_a_script()
    {
        var function = await node.DeployAsync(
            """
            await store.set('net', 19.9 * 3);
            const isRounded = await save(o), ids = await Promise.all([...'abcde'].map(store.get));
            return [isRounded, ...ids.map((id) => id === o)];
            """,
            "stored"
        );
        var store = node.Host.Services.GetRequiredKeyedService<IKvStore>("stored");
        var other = node.Host.Services.GetRequiredKeyedService<IKvStore>("shop");

        await other.SetJsonAsync("a", 5L, Ct);
        await store.SetJsonAsync("a", 5L, TimeSpan.FromDays(1), Ct);
        await store.CommitManyAsync(
            ["b", "c"],
            (batch, key) => batch.RequireAbsent(key).SetJson(key, 5L),
            Ct
        );

        Assert.Equal(
            Enumerable.Repeat(true, 6),
            await node.Host.Functions.CallAsync<bool[]>(function, 5L, Ct)
        );
        Assert.Equal(5, await store.GetJsonAsync<long>("a", Ct));
        Assert.Equal(1, (await other.GetAsync("a", Ct))?.Value.Length);
    }

    [Fact]
    public async Task A_draft_has_the_values_of_a_call()
    {
        var scripts = node.Host.Services.GetRequiredService<IScripts>();
        var draft = Script.JavaScript("export const run = (o) => o.id === 5n && o.net * 3;");

        var trial = await scripts.TryJsonAsync("draft", draft, "run", new Line(5, 19.9m), ct: Ct);

        Assert.Equal(59.7m, trial.ReadJson<decimal>());
    }

    [Fact]
    public async Task A_job_without_a_required_member_fails()
    {
        var script = Script.JavaScript("export const run = (o, c) => c.startJob('shop/echo', o);");
        await node.Host.DeployAsync(
            "sender",
            script.Configure("run", run => run.Sends("shop/echo"))
        );

        var id = await node.Host.Functions.CallAsync<string>("sender/run", new { id = 1 }, Ct);
        var job = await node.Host.Services.GetRequiredService<IJobs>().WaitAsync(id!, Ct);

        Assert.Contains("member 'net' is missing", job!.Error);
    }

    [Fact]
    public void Declarations_have_the_types()
    {
        var scripts = node.Host.Services.GetRequiredService<IScripts>();

        var text = scripts.GetDeclarations("any", ScriptLanguage.JavaScript).Text;

        Assert.Contains("id: bigint;", text);
        Assert.Contains("0n /* None */ | 1n /* Read */", text);
        Assert.Contains("year(at: (string | Date))", text);
        Assert.Contains("echo(line: Host.Input.Line): Promise<Host.Line>;", text);
        Assert.Contains("net: (number | Decimal);", text);
    }

    [Fact]
    public async Task Sensitive_members_of_the_caller_are_masked_also_on_another_node()
    {
        const string Body = "throw new Error(`${o.name} ${o.number}`);";
        var card = new GrantValueTests.Card("Anna", "41114111");
        var sent = ScriptMarks.AddSensitive(
            JsonSerializer.SerializeToUtf8Bytes(card, JsonSerializerOptions.Web),
            ["number"]
        );

        var local = await Assert.ThrowsAsync<InvocationRefusedException>(() =>
            CallAsync<int>(Body, card)
        );
        var remote = await node.Host.InvokeAsync(
            await node.DeployAsync(Body),
            Encoding.UTF8.GetString(sent)
        );

        Assert.Contains("Anna ***", local.Message);
        Assert.Contains("Anna ***", remote.Error);
        Assert.DoesNotContain(node.Host.Lines, line => line.Contains(card.Number));
    }

    private async Task<T?> CallAsync<T>(string body, object input) =>
        await node.Host.Functions.CallAsync<T>(await node.DeployAsync(body), input, Ct);

    internal enum Right : long
    {
        None = 0,
        Read = 1,
    }

    [JsonDerivedType(typeof(Line), "line")]
    internal abstract record Item;

    internal sealed record Line(long Id, decimal Net) : Item;

    internal readonly record struct Money(decimal Amount, string Currency, int? Days, int Step = 0);

    internal sealed record Quote(
        decimal Total,
        string Currency,
        string? Note,
        Item[]? Lines,
        int Days = 1
    );

    public sealed class TypedNode : IAsyncLifetime
    {
        private ScriptTestHost? _host;
        private int _apps;

        internal TaskCompletionSource<decimal> FlowResult { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal ScriptTestHost Host
        {
            get
            {
                JavaScriptEngine.Require();
                return _host!;
            }
        }

        public async ValueTask InitializeAsync()
        {
            if (EmbeddedFiles.HasEngine)
            {
                _host = await ScriptTestHost.StartAsync(
                    scripts =>
                        scripts
                            .AddJavaScript()
                            .AllowCalls((_, _) => true)
                            .Grant("echo", (Line line) => line)
                            .Grant("right", () => Right.Read)
                            .Grant("year", (DateTimeOffset at) => at.Year)
                            .Grant(
                                "save",
                                async (FunctionContext context, long id) =>
                                {
                                    await context.SetJsonAsync("d", id);
                                    await context.CommitAsync(new KvBatch().SetJson("e", id));
                                    return await context.GetJsonAsync<decimal>("net") == 59.7m;
                                }
                            ),
                    waverless =>
                    {
                        waverless.AddFunction(
                            "shop/echo",
                            (Line line) => line,
                            function => function.Rpc().OnMessage()
                        );
                        waverless.AddFunction(
                            "shop/simple",
                            (long id, decimal net) => id * net,
                            function => function.Get().Rpc()
                        );
                        waverless.AddFunction(
                            "shop/untyped",
                            () => Invocations.InvocationResult.Completed("v1"u8.ToArray())
                        );
                        waverless.AddWorkflow(
                            "shop/flow",
                            async (WorkflowContext flow, Line line) =>
                                FlowResult.TrySetResult(await flow.Call<decimal>("rule/run", line)),
                            function => function.Sends("rule/run").Rpc()
                        );
                    }
                );
            }
        }

        public ValueTask DisposeAsync() => _host?.DisposeAsync() ?? default;

        internal async Task<string> DeployAsync(string body, string? app = null)
        {
            app ??= $"app{++_apps}";
            await Host.DeployAsync(
                app,
                Script.JavaScript(
                    "export const same = (o) => o;\n"
                        + $"export async function run(o, {{ store, echo, call, save }}) {{ {body} }}"
                )
            );
            return $"{app}/run";
        }
    }
}
