using System.Diagnostics;
using System.Globalization;
using Harness.Nodes;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Scorecard.Children;
using Waverless.Kv;
using Waverless.Shared;

namespace Scorecard.Rows.MariaDb;

/// <summary>
/// The time from the kill of a host until another host has committed the row of a message that was waiting
/// on the first. Each host is a process.
/// </summary>
internal sealed class MariaDbTakeoverRow : IRow
{
    private const int Kills = 3;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    public string Name => "mariadb-takeover";

    public bool IsLong => true;

    public string? Missing => MariaDbServer.MissingReason ?? PostgresServer.MissingReason;

    /// <summary>Runs a host. For each line of input, it sends a message, which writes a process id.</summary>
    public static async Task<int> RunChildAsync(string database, string folder)
    {
        await using var node = await BenchmarkNode.StartAsync(
            folder,
            waverless =>
                WorkHost
                    .Use(waverless, database)
                    .AddFunction(
                        "work/sign",
                        async (WorkDb db) =>
                        {
                            db.Add(new Note($"{Environment.ProcessId}"));
                            await db.SaveChangesAsync();
                        },
                        f => f.OnMessage()
                    )
        );
        Console.WriteLine(Environment.ProcessId);
        while (await Console.In.ReadLineAsync() is not null)
        {
            var batch = new KvBatch()
                .Enqueue("sign", [])
                .Enqueue("sign", [], TimeSpan.FromSeconds(2));
            await node.Store("work").CommitAsync(batch);
        }

        return 0;
    }

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var maria = MariaDbServer.Start();
        using var postgres = PostgresServer.Start();

        // Both sides mostly wait, so they run at the same time.
        var sides = await Task.WhenAll(
            KillAsync(maria.ConnectionString),
            KillAsync(postgres.ConnectionString)
        );
        var all = sides[0].Select(one => one.ToString("0.0", CultureInfo.InvariantCulture));
        return
        [
            new(
                "MariaDB, work after a kill",
                "s",
                sides[0].Max(),
                sides[1].Max(),
                sides[0].Max() / sides[1].Max(),
                Bar.AtMost(10),
                $"UsePostgres; the longest of {string.Join(", ", all)} s"
            ),
        ];
    }

    private static async Task<List<double>> KillAsync(string database)
    {
        using var data = new TemporaryFolder();
        await using var db = await WorkDb.CreateAsync(database);
        Dictionary<string, Child> hosts = [];
        List<double> seconds = [];
        try
        {
            while (seconds.Count < Kills)
            {
                while (hosts.Count < 2)
                {
                    var child = Child.Start("takeover", database, data.At($"{Guid.NewGuid():N}"));
                    hosts.Add((await child.ReadLineAsync())!, child);
                }

                // The first message names the owner. The second message is still waiting at the kill.
                await hosts.Values.First().WriteLineAsync();
                var owner = await WaitForRowAsync(db, 2 * seconds.Count);
                hosts.Remove(owner, out var killed);
                killed!.Dispose();
                var clock = Stopwatch.StartNew();
                if (await WaitForRowAsync(db, (2 * seconds.Count) + 1) == owner)
                {
                    throw new InvalidOperationException("The host was killed too late.");
                }

                seconds.Add(clock.Elapsed.TotalSeconds);
            }
        }
        finally
        {
            hosts.Values.ToList().ForEach(host => host.Dispose());
        }

        return seconds;
    }

    private static async Task<string> WaitForRowAsync(WorkDb db, int index)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        var rows = db.Notes.OrderBy(note => note.Id).Skip(index).Select(note => note.Text);
        while (true)
        {
            if (await rows.FirstOrDefaultAsync(timeout.Token) is { } text)
            {
                return text;
            }

            await Task.Delay(20);
        }
    }
}
