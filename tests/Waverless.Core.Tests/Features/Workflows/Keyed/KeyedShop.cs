using System.Text;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Workflows;

/// <summary>A simulated app whose data, messages and workflows are partitioned by tenant.</summary>
internal sealed class KeyedShop
{
    public const string Flow = "shop/flow";
    private ILoadedApp? _loaded;

    public KeyedShop(int seed = 1, int partitions = 8, bool isKeyed = true)
    {
        Sim = new Sim(seed) { Settings = new() { JobRetention = TimeSpan.FromMinutes(2) } };
        var app = Definition = Sim.App("shop");
        (app.Partitions, app.IsKeyed) = (partitions, isKeyed);
        app.Answers("flow", f => f.Workflow().Writes("done_{}"), RunFlowAsync);
        app.Function("add", f => f.OnMessage().Reads("n_{}").Writes("n_{}"), AddAsync);
        app.Function("declared", f => f.OnMessage().Reads("n_{}").Writes("n_{}"), AddAsync);
        app.With("declared", f => f with { PartitionBy = isKeyed ? new("tenant") : null });
        app.Function("total", f => f.OnMessage().Reads("total").Writes("total"), AddAsync);
        app.Function(
            "note",
            f => f.OnMessage(),
            call =>
            {
                Notes.Add((call.Invocation.PartitionKey, call.Invocation.Home.Number, call.Text));
                return Task.CompletedTask;
            }
        );
        app.Function(
            "send",
            f =>
                f.OnMessage()
                    .Sends("shop/add")
                    .Sends("shop/declared")
                    .Sends("shop/total")
                    .Sends("shop/note")
                    .Sends(Flow),
            call => call.CommitAsync(Outgoing)
        );
    }

    public Sim Sim { get; }

    public TestApp Definition { get; }

    public SimNode Node { get; set; } = null!;

    /// <summary>The batch that the function <c>send</c> commits.</summary>
    public KvBatch Outgoing { get; set; } = new();

    public List<(string? Key, int Partition, string Text)> Notes { get; } = [];

    public DeployedApp App => Node.Node.Catalog.Current.Apps["shop"];

    public IKvStore Store => Node.Store("shop");

    public IWorkflows Flows => Node.Node.Workflows;

    public static byte[] Of(string tenant) =>
        Encoding.UTF8.GetBytes($$"""{"tenant":"{{tenant}}"}""");

    public static void Run(Func<KeyedShop, Task> story, KeyedShop? shop = null)
    {
        shop ??= new();
        shop.Sim.Run(async () =>
        {
            shop.Node = await shop.Sim.BootAsync();
            await story(shop);
        });
    }

    /// <summary>Returns a keyed layout that follows the current one.</summary>
    public KeyPartitioner Next(int count) =>
        new(App.Manifest with { Partitions = count })
        {
            Epoch = App.Partitions.Epoch + 1,
            Former =
            [
                new(App.Partitions, Sim.Time.GetUtcNow().ToUnixTimeMilliseconds()),
                .. App.Partitions.Former,
            ],
        };

    public void UseOnePartition() =>
        App.Partitions = new(1, []) { App = "shop", Epoch = App.Partitions.Epoch };

    public ValueTask<InvocationResult> CallAsync(
        string function,
        string? key,
        string? once = null
    ) =>
        Node.Node.Invoker.InvokeAsync(
            new InvocationRequest($"shop/{function}", Payload.FromText(""))
            {
                PartitionKey = key,
                IdempotencyKey = once,
            }
        );

    /// <summary>Commits a batch in a function that has a key.</summary>
    public async Task SendAsync(string? key, KvBatch batch, params Message[] messages)
    {
        Array.ForEach(messages, batch.Add);
        Outgoing = batch;
        var result = await CallAsync("send", key);
        Assert.True(result.IsCompleted, result.Error);
    }

    /// <summary>Lets the waiting work run, and returns values separated by commas.</summary>
    public async Task<string> ReadAsync(params string[] keys)
    {
        await Sim.DelayAsync(2_000);
        var entries = await Store.GetManyAsync([.. keys.Select(key => (KvKey)key)]);
        return string.Join(
            ',',
            entries.Select(entry => Encoding.UTF8.GetString(entry.GetValueOrDefault().Value.Span))
        );
    }

    public async Task<List<(PartitionId At, KvEntry Entry)>> RecordsAsync(string prefix)
    {
        var all = new List<(PartitionId, KvEntry)>();
        foreach (
            var at in Node.Engine.Partitions.Where(id => id.App == "shop").OrderBy(id => id.Number)
        )
        {
            var found = await new RecordReader(Node.Engine, at).ReadRecordsAsync(
                Encoding.UTF8.GetBytes(prefix),
                default
            );
            all.AddRange(found.Select(entry => (at, entry)));
        }

        return all;
    }

    public static Message Event(string id, string text) =>
        WorkflowMessage.Event(Flow, id, "e", Encoding.UTF8.GetBytes(text));

    public async Task<string> FinishAsync(string id)
    {
        Assert.True(await Flows.RaiseEventAsync(Flow, id, "e"));
        var ended = await Flows.WaitAsync(Flow, id);
        Assert.True(ended!.State == WorkflowState.Succeeded, ended.Error);
        return $"{ended.PartitionKey}:{ended.Result?.Text}";
    }

    private static async Task AddAsync(ScriptCall call)
    {
        var key = call.Invocation.PartitionKey is { } tenant ? $"n_{tenant}" : "total";
        await call.SetAsync(key, $"{int.Parse(await call.GetAsync(key) ?? "0") + 1}");
    }

    /// <summary>Joins events until an empty one arrives. A child then adds 1 for the tenant.</summary>
    private static async Task<InvocationResult> FlowAsync(
        WorkflowContext flow,
        ReadOnlyMemory<byte> input
    )
    {
        if (input.Span.SequenceEqual("child"u8))
        {
            return await flow.Call("add");
        }

        var seen = new List<byte>();
        while (await flow.WaitForEvent("e") is { IsEmpty: false } data)
        {
            seen.AddRange(data.Span);
        }

        if (new PartitionKeySource("tenant").InPayload(input.Span) is { } tenant)
        {
            await flow.Call("flow", new ReadOnlyMemory<byte>("child"u8.ToArray()));
            flow.Write(new KvBatch().Set($"done_{tenant}", "yes"u8));
        }

        await flow.Call("total");
        return InvocationResult.Completed(seen.ToArray());
    }

    private async ValueTask<InvocationResult> RunFlowAsync(ScriptCall call)
    {
        if (_loaded is null)
        {
            var functions = new ManagedFunctions(
                [WorkflowFunction.Create(Flow, FlowAsync, configure: null)],
                _ => 1
            );
            _loaded = await Sim.LoadAsync(functions);
        }

        return await _loaded.InvokeAsync(call.Invocation, call.Host, call.Cancellation);
    }
}
