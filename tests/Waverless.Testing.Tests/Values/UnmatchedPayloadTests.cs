using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Functions;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.Testing.Values;

/// <summary>A function gets members of the object that .NET code has sent, or does not run.</summary>
[ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
public sealed partial class UnmatchedPayloadTests : IAsyncLifetime
{
    private const string Expected = "'library', 'force'";

    private static readonly Dictionary<
        string,
        (string Function, object Value, string Error)
    > Refused = new()
    {
        ["tuple"] = ("scan", (Library: 7, Force: true), "element names of a tuple"),
        ["name of the parameter"] = (
            "scan",
            new { scan = new Scan(7, true) },
            "members 'scan', but"
        ),
        ["other names"] = ("scan", new { LibraryId = 7, ForceUpdate = true }, Expected),
        ["other record"] = ("scan", new Note(1, "a"), "'id', 'text'"),
        ["class"] = ("class", (7, true), Expected),
        ["nullable struct"] = ("struct", (7, true), Expected),
        ["record to a tuple"] = ("pair", new Scan(7, true), "'item1', 'item2'"),
        ["typed registration"] = ("typed", (7, true), Expected),
        ["generated function"] = ("made/scan", (7, true), Expected),
        ["item"] = ("list", new[] { (7, true) }, "'[]' in the payload"),
        ["nested object"] = ("plan", new { Id = 1, First = (7, true) }, "'first' in the payload"),
        ["value of a dictionary"] = (
            "plan",
            new { Named = new Dictionary<string, (int, bool)> { ["secret"] = (7, true) } },
            "'named[]' in the payload"
        ),
        ["string"] = ("greet", new { user = "ann" }, "Send the string itself"),
        ["generated string"] = ("made/greet", new { User = "ann" }, "Send the string itself"),
    };

    private static readonly Dictionary<
        string,
        (string Function, object Value, string Result)
    > Accepted = new()
    {
        ["tuple"] = ("pair", (7, true), "7 True"),
        ["same names"] = ("scan", new { Library = 7, Force = true }, "7 True"),
        ["some names"] = ("scan", new { Library = 7 }, "7 False"),
        ["further names"] = (
            "scan",
            new
            {
                Library = 7,
                Force = true,
                Other = 1,
            },
            "7 True"
        ),
        ["empty object"] = ("scan", new { }, "0 False"),
        ["dictionary"] = ("text", new Dictionary<string, int> { ["other"] = 1 }, "none"),
        ["document"] = ("text", JsonElement.Parse("""{"other":1}"""), "none"),
        ["omitted null"] = ("text", new Note(1, null), "none"),
        ["receiver without members"] = ("ping", new Scan(7, true), "ping"),
        ["extension data"] = ("open", new Scan(7, true), "2"),
        ["element"] = ("element", new { a = 1 }, """{"a":1}"""),
        ["bytes"] = ("bytes", new { a = 1 }, "7"),
        ["string"] = ("greet", "ann", "ann"),
        ["document to a string"] = ("greet", new { name = "ann" }, """{"name":"ann"}"""),
        ["several members to a string"] = (
            "greet",
            new { user = 1, b = 2 },
            """{"user":1,"b":2}"""
        ),
        ["subtype without members"] = ("shape", new Dot(), "Dot"),
    };

    private readonly List<Scan> _seen = [];
    private WaverlessTestHost _host = null!;

    public static TheoryData<string> RefusedCases => [.. Refused.Keys];

    public static TheoryData<string> AcceptedCases => [.. Accepted.Keys];

    private IJobs Jobs => _host.Services.GetRequiredService<IJobs>();

    private IWorkflows Workflows => _host.Services.GetRequiredService<IWorkflows>();

    public async ValueTask InitializeAsync() => _host = await WaverlessTestHost.StartAsync(Add);

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    [Theory]
    [MemberData(nameof(RefusedCases))]
    public async Task A_job_fails_at_once_and_a_call_throws_if_no_member_would_arrive(string name)
    {
        var (function, value, error) = Refused[name];
        var invoker = _host.Services.GetRequiredService<IFunctionInvoker>();

        var job = await RunAsync(function, value);
        var ofCall = await Assert.ThrowsAsync<NotSupportedException>(async () =>
            await invoker.CallAsync<string>(AddressOf(function), value)
        );

        Assert.Equal((JobState.Failed, 1), (job.State, job.Attempts));
        Assert.Contains(error, job.Error, StringComparison.Ordinal);
        Assert.Equal($"BadPayload: {ofCall.Message}", job.Error);
        await Assert.ThrowsAsync<NotSupportedException>(() =>
            _host.Invoke(AddressOf(function), value)
        );
    }

    [Theory]
    [MemberData(nameof(AcceptedCases))]
    public async Task Documents_and_objects_with_a_common_member_arrive(string name)
    {
        var (function, value, result) = Accepted[name];
        var invoker = _host.Services.GetRequiredService<IFunctionInvoker>();

        Assert.Equal(result, (await RunAsync(function, value)).Result?.Text);
        Assert.Equal(result, await invoker.CallAsync<string>(AddressOf(function), value));
    }

    [Theory]
    [InlineData("number")]
    [InlineData("list")]
    public async Task An_object_for_a_number_or_a_list_fails(string function) =>
        Assert.Equal(JobState.Failed, (await RunAsync(function, new { library = 7 })).State);

    [Fact]
    public async Task Bytes_need_no_member_in_common()
    {
        var job = await Jobs.WaitAsync(
            await Jobs.EnqueueAsync("a/text", """{"other":1}"""u8.ToArray())
        );

        Assert.Equal("none", job!.Result?.Text);
    }

    [Fact]
    public async Task Another_naming_policy_matches()
    {
        var options = new JsonSerializerOptions(JsonSerializerOptions.Web)
        {
            PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        };
        var type = (JsonTypeInfo<PriceChange>)options.GetTypeInfo(typeof(PriceChange));

        var job = await Jobs.WaitAsync(await Jobs.EnqueueJsonAsync("a/price", new(3), type));

        Assert.Equal("3", job!.Result?.Text);
    }

    [Fact]
    [ExpectsLog(LogId.BatchFailed)]
    public async Task Only_the_unmatched_messages_of_a_batch_become_dead_letters()
    {
        var batch = new KvBatch()
            .EnqueueJson("batch", new Scan(2, true))
            .EnqueueJson("batch", (1, true))
            .EnqueueJson("batch", (3, true))
            .EnqueueJson("batch", new { Library = 4 });

        await _host.Store("a").CommitAsync(batch);
        var failed = await Assert.ThrowsAsync<FailedEventsException>(() =>
            _host.RunUntilIdleAsync()
        );

        Assert.Equal([2, 4], _seen.Select(one => one.Library).Distinct().Order());
        Assert.Equal(2, failed.DeadLetters.Count);
    }

    [Fact]
    public async Task A_function_cannot_send_such_an_object()
    {
        var id = await _host.Invoke<string>("a/send");

        Assert.Equal(JobState.Failed, (await Jobs.WaitAsync(id!))!.State);
    }

    [Fact]
    public async Task A_workflow_is_not_started_with_such_an_object()
    {
        await Assert.ThrowsAsync<NotSupportedException>(async () =>
            await Workflows.StartAsync("a/flow", (7, true))
        );
        await Assert.ThrowsAsync<NotSupportedException>(async () =>
            await Workflows.TryStartAsync("a/flow", (7, true), new() { Id = "one" })
        );
        await _host.Store("a").EnqueueJsonAsync("flow", (7, true));

        var failed = await Assert.ThrowsAsync<FailedEventsException>(() =>
            _host.RunUntilIdleAsync()
        );
        Assert.Single(failed.DeadLetters);
    }

    [Fact]
    public async Task The_calls_and_children_of_a_workflow_are_refused()
    {
        var ended = await Workflows.WaitAsync(
            "a/parent",
            await Workflows.StartAsync("a/parent", 0)
        );

        var errors = ended!.Result!.Value.ReadJson<string[]>()!;
        Assert.Equal(4, errors.Length);
        Assert.All(errors, error => Assert.Contains(Expected, error, StringComparison.Ordinal));
    }

    private static string AddressOf(string function) =>
        function.Contains('/', StringComparison.Ordinal) ? function : $"a/{function}";

    private static async Task<string> SendAsync(FunctionContext context)
    {
        await Assert.ThrowsAsync<NotSupportedException>(async () =>
            await context.CallAsync<string>("a/scan", (7, true))
        );
        await Assert.ThrowsAsync<NotSupportedException>(async () =>
            await context.StartWorkflowAsync("flow", (7, true))
        );
        return await context.EnqueueJsonJobAsync("scan", (7, true));
    }

    private static async Task<List<string>> ParentAsync(WorkflowContext flow, int unused)
    {
        List<string> errors = [];
        Func<Task>[] sends =
        [
            () => flow.Call("scan", (7, true)),
            () => flow.Call("flow", (7, true)),
            () => flow.StartChild("flow", (7, true)),
            () => Task.FromResult(flow.StartDetached("flow", (7, true))),
        ];
        foreach (var send in sends)
        {
            try
            {
                await send();
            }
            catch (Exception refused)
                when (refused is StepFailedException or InvocationRefusedException)
            {
                errors.Add(refused.Message);
            }
        }

        return errors;
    }

    private async Task<Job> RunAsync(string function, object value) =>
        (await Jobs.WaitAsync(await Jobs.EnqueueJsonAsync(AddressOf(function), value)))!;

    private void Add(IWaverlessBuilder waverless)
    {
        void Receive(string name, Delegate code) =>
            waverless.AddFunction($"a/{name}", code, f => f.OnMessage().Rpc());

        waverless.AddUnmatchedFunctions();
        Receive("pair", ((int Library, bool Force) scan) => $"{scan.Library} {scan.Force}");
        Receive("scan", (Scan scan) => $"{scan.Library} {scan.Force}");
        Receive("class", (ScanSettings scan) => "");
        Receive("struct", (ScanValue? scan) => "");
        Receive("greet", (string user) => user);
        Receive("list", (List<Scan> scans) => "");
        Receive("number", (int library) => "");
        Receive("plan", (Plan plan) => "");
        Receive("text", (NoteText note) => note.Text ?? "none");
        Receive("ping", (Ping ping) => "ping");
        Receive("open", (OpenNote note) => $"{note.Rest?.Count}");
        Receive("element", (JsonElement json) => json.GetRawText());
        Receive("bytes", (byte[] bytes) => $"{bytes.Length}");
        Receive("shape", (Figure figure) => figure.GetType().Name);
        Receive("price", (Price price) => $"{price.UnitPrice}");
        waverless
            .AddFunction(
                "a/typed",
                (Scan scan, FunctionContext _) => ValueTask.CompletedTask,
                ScanJson.Default.Scan,
                f => f.OnMessage().Rpc()
            )
            .AddFunction(
                "a/batch",
                (Scan scan) => _seen.Add(scan),
                f => f.OnMessage().Batch(10, TimeSpan.Zero)
            )
            .AddFunction("a/send", SendAsync, f => f.Sends("scan").Sends("flow"))
            .AddWorkflow(
                "a/flow",
                (WorkflowContext _, Scan scan) => Task.FromResult(scan.Library),
                f => f.OnMessage()
            )
            .AddWorkflow<int, List<string>>("a/parent", ParentAsync);
    }

    internal sealed record Scan(int Library, bool Force);

    internal sealed record Plan(int Id, Scan? First, Dictionary<string, Scan>? Named);

    internal sealed record Note(
        int Id,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Text
    );

    internal sealed record NoteText(string? Text);

    internal sealed record Ping;

    internal sealed record Price(int UnitPrice);

    internal sealed record PriceChange(int UnitPrice);

    internal readonly record struct ScanValue(int Library, bool Force);

    [JsonDerivedType(typeof(Dot), "dot")]
    internal abstract record Figure
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Color { get; init; }
    }

    internal sealed record Dot : Figure;

    internal sealed class ScanSettings
    {
        public int Library { get; set; }

        public bool Force { get; set; }
    }

    internal sealed class OpenNote
    {
        public string? Text { get; set; }

        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; set; }
    }

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(Scan))]
    internal sealed partial class ScanJson : JsonSerializerContext;
}

[Functions("made", Json = typeof(UnmatchedPayloadTests.ScanJson))]
internal static class UnmatchedFunctions
{
    [QueueTrigger, RpcTrigger]
    public static string Scan(UnmatchedPayloadTests.Scan scan) => $"{scan.Library}";

    [QueueTrigger, RpcTrigger]
    public static string Greet(string user) => user;
}
