using System.Diagnostics;
using Harness.Nodes;
using Waverless.Kv;

namespace Scorecard.Rows;

internal sealed class PostgresCommitRow() : PostgresRow("postgres-commit")
{
    /// <summary>Size of the log entry of such a commit.</summary>
    public const int EntryBytes = 420;

    private const int Rounds = 21;
    private const int RoundCalls = 200;

    protected override async Task<Line> MeasureAsync(string database, TemporaryFolder data)
    {
        await using var node = await StartAsync(database, data);
        await using var bare = await BarePostgres.OpenAsync(database, EntryBytes);
        var store = node.Store(KvNode.App);
        var errors = 0L;
        async Task<double> CommitAsync()
        {
            var times = new double[RoundCalls];
            for (var call = 0; call < RoundCalls; call++)
            {
                var began = Stopwatch.GetTimestamp();
                var result = await store.SetAsync(new KvKey(KvNode.Keys[call]), KvNode.Value);
                times[call] = Stopwatch.GetElapsedTime(began).TotalMilliseconds;
                errors += result.IsCommitted ? 0 : 1;
            }

            return Comparison.Median(times);
        }

        Task<double> BareAsync() => bare.MedianAsync(RoundCalls);
        var rounds = await Comparison.RunAsync(Rounds, CommitAsync, BareAsync);
        return Line.From(
            "PostgreSQL, commit p50",
            "ms",
            rounds,
            Bar.RatioAtMost(1.25),
            "the same update and insert by Npgsql",
            errors
        );
    }
}
