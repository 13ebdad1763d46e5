using System.Globalization;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Apps;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Outputs;
using Waverless.Runtime;
using Waverless.Search;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Storage.Postgres.Soak;

/// <summary>
/// The functions and requests of the soak test. Each round does the same amount of work and leaves the
/// same amount of data. Requests are retried, because a busy machine can delay a node's lease.
/// </summary>
internal static class SoakLoad
{
    public const int Items = 400;
    public const int Writers = 8;
    public const string Tables = "CREATE TABLE bookings (item text PRIMARY KEY, count integer)";

    private const int ItemsPerTimer = 4;
    private const int ItemsPerWorkflow = 10;
    private const int ValueBytes = 6_000;

    /// <summary>Outputs are rare, because they stay for a minute, however many rounds that is.</summary>
    private const int ItemsPerOutput = 100;

    public static void AddFunctions(IWaverlessBuilder waverless) =>
        waverless
            .AddSearchIndex()
            .AddFunction(
                "ledger/book",
                BookAsync,
                f => f.OnMessage().Reads("booked_{}").Writes("booked_{}")
            )
            .AddFunction(
                "shop/fire",
                (string item, FunctionContext context) => IncrementAsync(context, $"fired_{item}"),
                f => f.OnMessage().Reads("fired_{}").Writes("fired_{}")
            )
            .AddFunction(
                "shop/see",
                (KvKey key, FunctionContext context) =>
                    IncrementAsync(context, $"seen_{key.ToString().Split('_')[2]}"),
                f => f.OnSet("mark_{}_{}").Reads("seen_{}").Writes("seen_{}")
            )
            .AddFunction("ledger/approve", (Claim claim) => claim.Round, f => f.OnMessage())
            .AddWorkflow<Claim>("shop/flow", FlowAsync, f => f.Writes("done_{}"));

    /// <summary>Runs a round, and waits for all functions that it starts.</summary>
    public static async Task RunAsync(PostgresHost[] hosts, int round, CancellationToken ct)
    {
        await Parallel.ForAsync(
            0,
            Items,
            new ParallelOptions { MaxDegreeOfParallelism = Writers, CancellationToken = ct },
            async (item, ct) =>
                await RetryAsync(() => WriteAsync(hosts[item % hosts.Length], round, item), ct)
        );
        var expected = Expected(round);
        await RetryAsync(async () => (await ReadAsync(hosts[0])).SequenceEqual(expected), ct);
    }

    /// <summary>Returns all keys and values that exist after a round, in order.</summary>
    public static List<string> Expected(int round)
    {
        var entries = new List<string>();
        for (var item = 0; item < Items; item++)
        {
            entries.Add($"shop value_{item} {Convert.ToHexString(ValueOf(round, item))}");
            string[] counters =
            [
                $"shop mark_{round}_{item}",
                $"shop seen_{item}",
                $"ledger booked_{item}",
                .. item % ItemsPerTimer == 0 ? [$"shop fired_{item}"] : Array.Empty<string>(),
                .. item % ItemsPerWorkflow == 0 ? [$"shop done_{item}"] : Array.Empty<string>(),
            ];
            entries.AddRange(counters.Select(key => $"{key} {Convert.ToHexString(Bytes(round))}"));
        }

        entries.Sort(StringComparer.Ordinal);
        return entries;
    }

    /// <summary>Reads all keys and values, in the form of <see cref="Expected"/>.</summary>
    public static async Task<List<string>> ReadAsync(PostgresHost host)
    {
        var entries = new List<string>();
        foreach (var app in (string[])["shop", "ledger"])
        {
            KvRange? rest = KvRange.Prefix("", limit: 500);
            while (rest is { } range)
            {
                var page = await host.Store(app).ScanAsync(range);
                entries.AddRange(
                    page.Entries.Select(entry =>
                        $"{app} {entry.Key} {Convert.ToHexString(entry.Value.Span)}"
                    )
                );
                rest = page.Next is { } next ? range.ContinueAt(next) : null;
            }
        }

        entries.Sort(StringComparer.Ordinal);
        return entries;
    }

    public static async Task RetryAsync(Func<Task<bool>> attempt, CancellationToken ct)
    {
        while (true)
        {
            try
            {
                if (await attempt())
                {
                    return;
                }
            }
            catch (Exception failure)
                when (failure
                        is KvWriteException
                            or StorageException { Error: StorageError.Unavailable }
                )
            {
                // The partition is moving or being loaded.
            }

            await Task.Delay(100, ct);
        }
    }

    private static async Task<bool> WriteAsync(PostgresHost host, int round, int item)
    {
        var value = ValueOf(round, item);

        // The condition makes a repeated attempt harmless.
        var batch = new KvBatch()
            .RequireAbsent($"mark_{round}_{item}")
            .Set($"mark_{round}_{item}", Bytes(round))
            .Delete($"mark_{round - 1}_{item}")
            .Set($"value_{item}", value)
            .Set($"brief_{round}_{item}", "x"u8, TimeSpan.FromMilliseconds(200))
            .Enqueue(
                "ledger/book",
                Encoding.UTF8.GetBytes($"{item} {Convert.ToBase64String(value)}"),
                idempotencyKey: $"{round}-{item}"
            );
        if (item % ItemsPerTimer == 0)
        {
            var due = FunctionTimer.Once(TimeProvider.System.GetUtcNow().AddMilliseconds(100));
            batch.SetTimer(new NamedTimer($"t{round}-{item}", "fire", due).WithText($"{item}"));
        }

        var result = await host.Store("shop").CommitAsync(batch);
        if (result.Status is not (CommitStatus.Committed or CommitStatus.ConditionFailed))
        {
            return false;
        }

        if (item % ItemsPerWorkflow == 0)
        {
            await host
                .Services.GetRequiredService<IWorkflows>()
                .StartAsync("shop/flow", new Claim(round, item));
        }

        return true;
    }

    private static async Task BookAsync(string text, FunctionContext context, NpgsqlTransaction sql)
    {
        const string Book = """
            INSERT INTO bookings VALUES ($1, 1)
            ON CONFLICT (item) DO UPDATE SET count = bookings.count + 1
            """;
        var item = text.Split(' ')[0];
        await using var command = new NpgsqlCommand(Book, sql.Connection, sql);
        command.Parameters.Add(new() { Value = item });
        await command.ExecuteNonQueryAsync();
        await IncrementAsync(context, $"booked_{item}");
    }

    private static async Task FlowAsync(WorkflowContext flow, Claim claim)
    {
        await flow.Step("check", () => Task.FromResult(claim.Item));
        flow.AddTags($"round:{claim.Round}");
        if (claim.Item % ItemsPerOutput == 0)
        {
            await flow.AppendOutput($"Checked {claim.Item}");
        }

        await flow.Sleep(TimeSpan.FromMilliseconds(50));
        var round = await flow.Call<int>("ledger/approve", claim);
        flow.Write(new KvBatch().Set($"done_{claim.Item}", Bytes(round)));
    }

    private static async Task IncrementAsync(FunctionContext context, string key)
    {
        var count = int.Parse(await context.GetTextAsync(key) ?? "0", CultureInfo.InvariantCulture);
        await context.SetTextAsync(key, $"{count + 1}");
    }

    private static byte[] Bytes(int number) => Encoding.UTF8.GetBytes($"{number}");

    private static byte[] ValueOf(int round, int item)
    {
        var value = new byte[ValueBytes];
        new Random((round * Items) + item).NextBytes(value);
        return value;
    }
}

internal sealed record Claim(int Round, int Item);
