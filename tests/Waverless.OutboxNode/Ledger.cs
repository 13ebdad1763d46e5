using Npgsql;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Sql;

namespace Waverless.OutboxNode;

/// <summary>Books random entries with queued or awaited SQL, and writes the results to a file.</summary>
internal static class Ledger
{
    private const int Entries = 400;

    private const string Tables = """
        CREATE TABLE IF NOT EXISTS accounts AS SELECT generate_series(0, 49) AS id, 0 AS total;
        CREATE TABLE IF NOT EXISTS entries (id integer, amount integer CHECK (amount > 0));
        CREATE TABLE IF NOT EXISTS mails (id integer)
        """;

    private const string Rows = """
        SELECT string_agg(line, E'\n' ORDER BY line) FROM (
            SELECT 'account ' || a FROM accounts a UNION ALL SELECT 'entry ' || e FROM entries e
            UNION ALL SELECT 'mail ' || m FROM mails m
        ) AS found (line)
        """;

    public static async Task RunAsync(HostApplicationBuilder builder)
    {
        var settings = builder.Configuration;
        await using var database = NpgsqlDataSource.Create(settings["connection"]!);
        await ReadAsync(Tables);
        builder.Logging.ClearProviders();
        builder.Services.AddWaverless(waverless =>
            waverless
                .UsePostgres(settings["connection"]!)
                .AddFunction(
                    "bank/book",
                    async (Entry entry, FunctionContext context) =>
                    {
                        await context.SetTextAsync($"entry_{entry.Id}", $"{entry.Amount}");
                        await context.EnqueueJsonAsync("mail", entry);
                        await WriteAsync(
                            context,
                            $"UPDATE accounts SET total = total + 1 WHERE id = {entry.Account}"
                        );
                        await WriteAsync(
                            context,
                            $"INSERT INTO entries VALUES ({entry.Id}, {entry.Amount})"
                        );
                    },
                    f => f.OnMessage().Writes("entry_{}").Sends("mail").Retry(attempts: 2)
                )
                .AddFunction(
                    "bank/mail",
                    (Entry entry, FunctionContext context) =>
                        WriteAsync(context, $"INSERT INTO mails VALUES ({entry.Id})"),
                    f => f.OnMessage()
                )
        );
        using var host = builder.Build();
        await host.StartAsync();
        var store = host.Services.GetRequiredKeyedService<IKvStore>("bank");
        await SendOnceAsync(store, new(settings.GetValue<int>("seed")));

        List<string> lines;
        do
        {
            await Task.Delay(100);
            var page = await host.Services.GetRequiredService<IDeadLetters>().ListAsync(new());
            lines =
            [
                .. page.Letters.Select(one =>
                    $"letter {Convert.ToHexString(one.Record.Payload.Span)} {one.LastError?.Text}"
                ),
            ];
        } while (
            lines.Count + (long)(await ReadAsync("SELECT count(DISTINCT id) FROM mails"))! < Entries
        );

        var keys = await store.ScanAsync(
            new KvScan { Range = KvRange.Prefix("entry_", limit: Entries) }
        );
        lines.AddRange(keys.Entries.Select(one => $"key {one.Key}"));
        await host.StopAsync();
        await File.WriteAllLinesAsync(
            settings["output"]!,
            [.. lines.Order(), $"{await ReadAsync(Rows)}"]
        );

        async Task<object?> ReadAsync(string sql)
        {
            await using var command = database.CreateCommand(sql);
            return await command.ExecuteScalarAsync();
        }

        async Task WriteAsync(FunctionContext context, string sql)
        {
            if (settings["ledger"] == "queued")
            {
                context.Services.GetRequiredService<ISqlQueue>().AddRaw(sql);
                return;
            }

            var transaction = context.Services.GetRequiredService<NpgsqlTransaction>();
            await using var command = new NpgsqlCommand(sql, transaction.Connection, transaction);
            await command.ExecuteNonQueryAsync();
        }
    }

    private static async Task SendOnceAsync(IKvStore store, Random random)
    {
        var batch = new KvBatch().Set("sent", [1]);
        for (var id = 0; id < Entries; id++)
        {
            var entry = new Entry(id, random.Next(50), random.Next(16));
            batch.Enqueue("book", System.Text.Json.JsonSerializer.SerializeToUtf8Bytes(entry));
        }

        while (true)
        {
            try
            {
                if (
                    await store.GetTextAsync("sent") is not null
                    || (await store.CommitAsync(batch)).IsCommitted
                )
                {
                    return;
                }
            }
            catch (StorageException)
            {
                // The killed host still has its lease.
                await Task.Delay(100);
            }
        }
    }

    private sealed record Entry(int Id, int Account, int Amount);
}
