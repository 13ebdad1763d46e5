using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Runtime.Middleware;
using Waverless.Storage.Postgres.EntityFramework;
using Waverless.Testing;

namespace Waverless.Storage.Postgres.Batches;

/// <summary>Random functions leave the same results with and without a batch.</summary>
[ExpectsLog(
    Faults.Functions,
    EfLogId.SaveFailed,
    EfLogId.QueryFailed,
    EfLogId.CommandFailed,
    EfLogId.TransactionFailed
)]
public sealed class BatchOracleTests
{
    private static readonly string[] Ways = ["single", "batch"];
    private static readonly string[] Shapes =
    [
        "delegate",
        "typed",
        "method",
        "key",
        "immediate",
        "context",
        "first",
        "loop",
        "list",
    ];
    private static readonly Act[] Plain = [.. Enum.GetValues<Act>().Where(act => act < Act.Throw)];
    private static readonly Act[] Rare = [.. Enum.GetValues<Act>().Except(Plain)];

    private readonly string _database = SharedServer.NewSchema();
    private readonly ConcurrentQueue<string> _mails = new();

    [FullRunTheory]
    [InlineData(true)]
    [InlineData(false)]
    [ExpectsLog(LogId.EventParked)]
    public async Task A_batch_leaves_the_keys_rows_messages_and_dead_letters_of_single_runs(
        bool hasMiddleware
    )
    {
        await using var host = await StartAsync(hasMiddleware);
        var differences = new List<string>();
        foreach (var seed in TestSeed.Range(DeepRun.Choose(2, 36)))
        {
            var random = new Random(seed);
            foreach (var (index, shape) in Shapes.Index())
            {
                // Every second seed has only actions that share a transaction.
                Act[] rare =
                    seed % 2 == 0
                        ? []
                        :
                        [
                            Rare[((seed / 2) + index) % Rare.Length],
                            Rare[random.Next(Rare.Length)],
                        ];
                var events = Enumerable
                    .Range(0, 5)
                    .Select(_ =>
                        random.GetItems(Plain, 3).Concat(rare.Where(_ => random.Next(2) == 0))
                    )
                    .Select(acts => acts.Distinct().Except(Excluded(shape)).ToArray());
                await SendAsync(host, shape, seed, [.. events], isOrdered: random.Next(2) == 0);
            }

            try
            {
                await host.AdvanceAsync(TimeSpan.FromSeconds(15));
            }
            catch (FailedEventsException)
            {
                // The dead letters are a part of the results.
            }

            var results = await ReadAsync(host, seed);
            differences.AddRange(
                from shape in Shapes
                let both = Ways.Select(way => string.Join(", ", results[$"{shape}-{way}-{seed}"]))
                    .ToList()
                where both[0] != both[1]
                select $"Seed {seed}, {shape}:\n  single: {both[0]}\n  batch:  {both[1]}"
            );
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    /// <summary>Returns the actions that a function cannot use, or that apply to its whole batch.</summary>
    private static Act[] Excluded(string shape) =>
        shape switch
        {
            "immediate" => [Act.Insert, Act.Add, Act.UpdateAndRead, Act.BreakSql],
            "loop" => [Act.Wait],
            "list" => [Act.Wait, Act.Skip, Act.UseService],
            _ => [],
        };

    private static async Task SendAsync(
        WaverlessTestHost host,
        string shape,
        int seed,
        Act[][] events,
        bool isOrdered
    )
    {
        var batch = new KvBatch();
        foreach (var way in Ways)
        {
            foreach (var (number, acts) in events.Index())
            {
                var work = new RandomWork(
                    $"{shape}-{way}-{seed}",
                    number,
                    acts,
                    host.Time.GetUtcNow().AddSeconds(3)
                );
                var json = JsonSerializer.SerializeToUtf8Bytes(work, WorkJson.Default.RandomWork);
                var options = new MessageOptions
                {
                    OrderingKey = isOrdered ? $"all of {seed}" : null,
                    Headers = new Dictionary<string, string> { ["from"] = $"{number}" },
                };
                _ =
                    shape == "key"
                        ? batch.Set($"{way}_{number}", json)
                        : batch.Enqueue($"{shape}_{way}", json, options);
            }
        }

        await host.Store("shop").CommitAsync(batch).EnsureCommittedAsync();
    }

    private static RandomWork WorkOf(ReadOnlyMemory<byte> json) =>
        JsonSerializer.Deserialize(json.Span, WorkJson.Default.RandomWork)!;

    private static ValueTask LoopAsync(FunctionContext context) =>
        context.ForEachAsync(async item => await WorkOf(item.Payload).RunAsync(context));

    private static void AddShapes(IWaverlessBuilder waverless, string way)
    {
        FunctionBuilder Common(FunctionBuilder f) =>
            f.Reads("k_{}")
                .Writes("k_{}")
                .Writes("watched_{}")
                .Sends("mail")
                .Retry(attempts: 1)
                .Concurrency(1)
                .Batch(way == "batch" ? 32 : 1, TimeSpan.FromMilliseconds(100));
        void Add(string shape, Delegate code, CommitMode mode = CommitMode.Atomic) =>
            waverless.AddFunction(
                $"shop/{shape}_{way}",
                code,
                f => Common(f).OnMessage().Commit(mode)
            );

        Add("delegate", (RandomWork work, FunctionContext c) => work.RunAsync(c));
        Add(
            "immediate",
            (RandomWork work, FunctionContext c) => work.RunAsync(c),
            CommitMode.Immediate
        );
        Add("context", (FunctionContext c) => WorkOf(c.Payload.Bytes.First).RunAsync(c));
        Add("first", (FunctionContext c) => WorkOf(c.Events[0].Payload).RunAsync(c));
        Add("loop", LoopAsync);
        Add("list", (IReadOnlyList<FunctionEvent> _, FunctionContext c) => LoopAsync(c));
        waverless
            .AddFunction<RandomWork>(
                $"shop/typed_{way}",
                async (work, c) => await work.RunAsync(c),
                WorkJson.Default.RandomWork,
                f => Common(f).OnMessage()
            )
            .AddFunction(
                $"shop/key_{way}",
                async (KvKey key, FunctionContext c) =>
                    await WorkOf((await c.GetAsync(key))!.Value.Value).RunAsync(c),
                f => Common(f).OnSet($"{way}_{{}}").ValueAtEvent()
            );
    }

    private async Task<WaverlessTestHost> StartAsync(bool hasMiddleware)
    {
        await SqlDatabase.RunAsync(_database, NotesDb.Table);
        return await WaverlessTestHost.StartAsync(waverless =>
        {
            waverless
                .UsePostgres(_database)
                .AddWorkFunctions()
                .AddFunction(
                    "shop/mail",
                    (string text, FunctionContext c) =>
                        _mails.Enqueue($"{text} from {c.Headers.GetValueOrDefault("from")}"),
                    f => f.OnMessage()
                )
                .AddFunction(
                    "shop/watch",
                    (FunctionContext c) =>
                        _mails.Enqueue(Encoding.UTF8.GetString(c.Events[0].Value!.Value.Span)),
                    f => f.OnSet("watched_{}").ValueAtEvent()
                )
                .AddFunction(
                    "shop/peek",
                    async (RandomWork work, FunctionContext c) =>
                    {
                        await c.EnqueueTextAsync("mail", $"{work.Run} called by {work.Number}");
                        return $"{await c.GetTextAsync($"k_{work.Run}")}";
                    },
                    f => f.Rpc().Reads("k_{}").Sends("mail")
                )
                .Services.AddScoped(_ => new List<int>())
                .AddWaverlessDbContext<NotesDb>(options => options.UseNpgsql(_database));
            Array.ForEach(Ways, way => AddShapes(waverless, way));
            if (hasMiddleware)
            {
                waverless.UseFunctionMiddleware(ObserveAsync);
            }
        });
    }

    private async ValueTask<InvocationResult> ObserveAsync(
        MiddlewareContext context,
        MiddlewareNext next
    )
    {
        if (await context.GetArgumentsAsync() is not [RandomWork work, ..])
        {
            return await next(context);
        }

        context.Services.GetRequiredService<List<int>>().Add(100 * work.Number);
        context.OnCompleted(outcome =>
        {
            if (outcome.IsCommitted)
            {
                _mails.Enqueue($"{work.Run} committed {work.Number}");
            }

            return Task.CompletedTask;
        });
        return work.Acts.Contains(Act.Skip) ? InvocationResult.Completed() : await next(context);
    }

    /// <summary>Returns the sorted results of each run.</summary>
    private async Task<ILookup<string, string>> ReadAsync(WaverlessTestHost host, int seed)
    {
        var rows = await SqlDatabase.RunAsync(
            _database,
            """SELECT string_agg("Run" || ' row ' || "Value", ',') FROM "Notes" """
        );
        var dead = await host.DeadLetters.ListAsync(new() { App = "shop", Limit = 1_000 });
        List<string> all =
        [
            .. _mails,
            .. $"{rows}".Split(','),
            .. from letter in dead.Letters
            let work = WorkOf(letter.Record.Payload)
            select $"{work.Run} dead {work.Number} {letter.Error}",
        ];
        foreach (var run in Shapes.SelectMany(shape => Ways.Select(way => $"{shape}-{way}-{seed}")))
        {
            all.Add($"{run} key {await host.Store("shop").GetTextAsync($"k_{run}")}");
        }

        return all.Order(StringComparer.Ordinal)
            .Select(line => line.Split(' ', 2))
            .ToLookup(parts => parts[0], parts => parts[^1]);
    }
}
