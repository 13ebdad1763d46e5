using System.Globalization;
using Harness.Nodes;
using Microsoft.EntityFrameworkCore;
using Waverless.Shared;

namespace Scorecard.Rows.MariaDb;

/// <summary>
/// Rows and bytes in all tables of Waverless, during ten equal amounts of work. The log grows until a
/// checkpoint replaces it, so the figures are peaks.
/// </summary>
internal sealed class MariaDbSizeRow : IRow
{
    /// <summary>Work that is sent at a time. It bounds the backlog, which is also in the tables.</summary>
    private const int PerBurst = 500;

    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(100);

    public string Name => "mariadb-size";

    public bool IsLong => true;

    public string? Missing => MariaDbServer.MissingReason;

    public async Task<IReadOnlyList<Line>> MeasureAsync() =>
        [
            // 20,000 values overfill the change log. One message in 100 also uses the outbox and inbox.
            .. await MeasureAsync(
                "messages",
                20_000,
                Bar.RatioAtMost(1.25),
                (host, text) =>
                    text.Contains("00-", StringComparison.Ordinal)
                        ? WorkHost.MessageInTransaction(host, text)
                        : WorkHost.MessageWithValue(host, text)
            ),
            // The status of a job is kept for JobRetention, so these tables grow for 7 days.
            .. await MeasureAsync("kept jobs", 4_000, Bar.None, WorkHost.Job),
        ];

    private static async Task<Line[]> MeasureAsync(
        string name,
        int count,
        Bar bar,
        WorkHost.Send send
    )
    {
        using var server = MariaDbServer.Start();
        using var data = new TemporaryFolder();
        await using var db = await WorkDb.CreateAsync(server.ConnectionString);
        await using var host = await WorkHost.StartAsync(server.ConnectionString, data.At("node"));
        List<List<Size>> parts = [];
        while (parts.Count < 10)
        {
            parts.Add(await SampleAsync());
        }

        return
        [
            LineOf("rows", "", size => size.Rows, bar),
            LineOf("data", "MB", size => size.Bytes / 1e6, bar),
            LineOf("files", "MB", size => size.FileBytes / 1e6, Bar.None),
        ];

        Line LineOf(string figure, string unit, Func<Size, double> of, Bar limit)
        {
            var peaks = parts.ConvertAll(part => part.Max(of));
            var all = peaks.Select(peak => peak.ToString("0", CultureInfo.InvariantCulture));
            return new(
                $"MariaDB, {name}, {figure}",
                unit,
                peaks[^1],
                peaks[0],
                peaks[^1] / peaks[0],
                limit,
                $"the first of ten peaks, one for each {count}: {string.Join(' ', all)}",
                host.Errors
            );
        }

        async Task<List<Size>> SampleAsync()
        {
            var work = Task.Run(async () =>
            {
                for (var sent = 0; sent < count; sent += PerBurst)
                {
                    await host.RunAsync(send, 64, PerBurst);
                }
            });
            List<Size> sizes = [];
            while (!work.IsCompleted)
            {
                await Task.Delay(SampleInterval);
                sizes.Add(await ReadAsync(db, server));
            }

            await work;
            return sizes;
        }
    }

    private static async Task<Size> ReadAsync(WorkDb db, MariaDbServer server)
    {
        var tables = db
            .Model.GetEntityTypes()
            .Where(table => table.ClrType != typeof(Note))
            .Select(table =>
            {
                var lengths = table
                    .GetProperties()
                    .Select(column =>
                        column.ClrType.IsValueType
                            ? "8"
                            : $"COALESCE(LENGTH(`{column.GetColumnName()}`), 0)"
                    );
                return $"SELECT {string.Join(" + ", lengths)} AS Bytes FROM {table.GetTableName()}";
            });
        var sql = string.Join(" UNION ALL ", tables);
        var rows = await db.Database.SqlQueryRaw<long>(sql).ToListAsync();
        var files = new DirectoryInfo(server.Folder).GetFiles("app/Waverless*.ibd");
        return new(rows.Count, rows.Sum(), files.Sum(file => file.Length));
    }

    private sealed record Size(long Rows, long Bytes, long FileBytes);
}
