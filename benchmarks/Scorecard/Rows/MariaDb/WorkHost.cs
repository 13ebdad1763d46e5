using System.Collections.Concurrent;
using System.Diagnostics;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;

namespace Scorecard.Rows.MariaDb;

/// <summary>A node with UsePostgres or UseDbContextStorage, and its workloads.</summary>
internal sealed class WorkHost : IAsyncDisposable
{
    private const string App = "work";
    private const int Keys = 1_000;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<string, bool> _waiting = new();
    private BenchmarkNode _node = null!;

    /// <summary>Sends a text. Returns the job's id, or null for a message.</summary>
    public delegate Task<string?> Send(WorkHost host, string text);

    /// <summary>A message whose function writes nothing.</summary>
    public static Send Message { get; } = (host, text) => host.SendAsync("plain", text);

    /// <summary>A message whose function overwrites one of 1,000 keys with 1 kB of random bytes.</summary>
    public static Send MessageWithValue { get; } = (host, text) => host.SendAsync("value", text);

    /// <summary>A job that writes nothing.</summary>
    public static Send Job { get; } =
        async (host, text) => await host.Jobs.EnqueueTextAsync($"{App}/plain", text);

    /// <summary>A job that writes a row and a key.</summary>
    public static Send JobWithRow { get; } =
        async (host, text) => await host.Jobs.EnqueueTextAsync($"{App}/row", text);

    /// <summary>A job that writes nothing, committed with a row in a transaction of the host.</summary>
    public static Send JobInTransaction { get; } =
        (host, text) =>
            host.CommitAsync(
                text,
                async scope =>
                    await scope.GetRequiredService<IJobs>().EnqueueTextAsync($"{App}/plain", text)
            );

    /// <summary>A message that writes a row and a key, sent in a transaction of the host.</summary>
    public static Send MessageInTransaction { get; } =
        (host, text) =>
            host.CommitAsync(
                text,
                async scope =>
                {
                    await scope
                        .GetRequiredKeyedService<IKvStore>(App)
                        .EnqueueTextAsync("row", text);
                    return null;
                }
            );

    /// <summary>Number of jobs that have not succeeded.</summary>
    public long Errors { get; private set; }

    private IJobs Jobs => _node.Services.GetRequiredService<IJobs>();

    public static async Task<WorkHost> StartAsync(string database, string folder)
    {
        var host = new WorkHost();
        host._node = await BenchmarkNode.StartAsync(
            folder,
            waverless => host.AddFunctions(Use(waverless, database))
        );
        return host;
    }

    public static IWaverlessBuilder Use(IWaverlessBuilder waverless, string database)
    {
        waverless.Services.AddWaverlessDbContext<WorkDb>(options =>
            WorkDb.Connect(options, database)
        );
        return WorkDb.IsPostgres(database)
            ? waverless.UsePostgres(database)
            : waverless.UseDbContextStorage<WorkDb>();
    }

    /// <summary>Sends work and waits until all of it is processed. Returns the number per second.</summary>
    public async Task<double> RunAsync(Send send, int senders, int count)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        var ids = new string?[count];
        var clock = Stopwatch.StartNew();
        await Parallel.ForAsync(
            0,
            count,
            new ParallelOptions { MaxDegreeOfParallelism = senders },
            async (number, _) =>
            {
                var text = $"{number % Keys}-{Guid.NewGuid():N}";
                _waiting[text] = true;
                ids[number] = await send(this, text);
            }
        );
        while (!_waiting.IsEmpty)
        {
            await Task.Delay(1, timeout.Token);
        }

        foreach (var id in ids.OfType<string>())
        {
            var job = await Jobs.WaitAsync(id, timeout.Token);
            Errors += job?.State == JobState.Succeeded ? 0 : 1;
        }

        // A message has no status. This commit follows those of the runs that have returned.
        await _node.Store(App).SetTextAsync("end", "");
        return count / clock.Elapsed.TotalSeconds;
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    private static string KeyOf(string text) => $"key_{text.Split('-')[0]}";

    private void AddFunctions(IWaverlessBuilder waverless) =>
        waverless
            .AddFunction($"{App}/plain", (string text) => Finish(text), f => f.OnMessage())
            .AddFunction(
                $"{App}/value",
                async (string text, FunctionContext context) =>
                {
                    var value = new byte[1_000];
                    Random.Shared.NextBytes(value);
                    await context.SetAsync(KeyOf(text), value);
                    Finish(text);
                },
                f => f.OnMessage().Writes("key_{}")
            )
            .AddFunction(
                $"{App}/row",
                async (string text, WorkDb db, FunctionContext context) =>
                {
                    db.Add(new Note(text));
                    await db.SaveChangesAsync();
                    await context.SetTextAsync(KeyOf(text), text);
                    Finish(text);
                },
                f => f.OnMessage().Writes("key_{}")
            );

    private void Finish(string text) => _waiting.TryRemove(text, out _);

    private async Task<string?> SendAsync(string function, string text)
    {
        await _node.Store(App).EnqueueTextAsync(function, text);
        return null;
    }

    private async Task<string?> CommitAsync(string text, Func<IServiceProvider, Task<string?>> send)
    {
        await using var scope = _node.Services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<WorkDb>();
        await using var transaction = await db.Database.BeginTransactionAsync();
        db.Add(new Note(text));
        await db.SaveChangesAsync();
        var id = await send(scope.ServiceProvider);
        await transaction.CommitAsync();
        return id;
    }
}
