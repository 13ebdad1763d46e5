using Harness.Nodes;
using Microsoft.EntityFrameworkCore;
using Waverless.Shared;

namespace Scorecard.Rows.MariaDb;

/// <summary>
/// Messages and jobs per second with UseDbContextStorage on MariaDB, against UsePostgres. Both servers have
/// their default settings, and wait for the disk in each commit.
/// </summary>
internal sealed class MariaDbRateRow : IRow
{
    private const int Rounds = 7;

    public string Name => "mariadb-rate";

    public bool IsLong => true;

    public string? Missing => MariaDbServer.MissingReason ?? PostgresServer.MissingReason;

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var maria = MariaDbServer.Start();
        using var postgres = PostgresServer.Start();
        using var data = new TemporaryFolder();
        await using var ourDb = await WorkDb.CreateAsync(maria.ConnectionString);
        await using var theirDb = await WorkDb.CreateAsync(postgres.ConnectionString);
        await using var ours = await WorkHost.StartAsync(maria.ConnectionString, data.At("a"));
        await using var theirs = await WorkHost.StartAsync(postgres.ConnectionString, data.At("b"));
        return
        [
            await CompareAsync("messages", WorkHost.Message, 1, 400),
            await CompareAsync("messages", WorkHost.Message, 64, 4_000),
            await CompareAsync("jobs", WorkHost.Job, 64, 2_000),
            await CompareAsync("row + key jobs", WorkHost.JobWithRow, 64, 400, hasRow: true),
            await CompareAsync("outbox jobs", WorkHost.JobInTransaction, 64, 400, hasRow: true),
        ];

        async Task<Line> CompareAsync(
            string name,
            WorkHost.Send send,
            int senders,
            int count,
            bool hasRow = false
        )
        {
            var rounds = await Comparison.RunAsync(
                Rounds,
                () => RoundAsync(ours, ourDb),
                () => RoundAsync(theirs, theirDb)
            );
            return Line.From(
                $"MariaDB, {name}, {senders} sending",
                "/s",
                rounds,
                Bar.RatioAtLeast(0.6),
                "UsePostgres",
                ours.Errors + theirs.Errors
            );

            async Task<double> RoundAsync(WorkHost host, WorkDb db)
            {
                var expected = await db.Notes.CountAsync() + (hasRow ? count : 0);
                var rate = await host.RunAsync(send, senders, count);
                var rows = await db.Notes.CountAsync();
                return rows == expected
                    ? rate
                    : throw new InvalidOperationException($"Found {rows} rows, not {expected}.");
            }
        }
    }
}
