using System.Collections.Immutable;
using System.Text;
using Waverless.Apps;
using Waverless.Binary;
using Waverless.Concurrency;
using Waverless.Entities.Storing;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.Repartitioning;

/// <summary>The facts about frozen partitions that the partitions of the next layout need.</summary>
/// <param name="Revision">Highest revision number.</param>
/// <param name="Indexes">For each partitioned entity type, the record of its complete indexes.</param>
internal sealed record FrozenReport(
    ulong Revision,
    ImmutableArray<(string Key, string Lines)> Indexes
)
{
    public static FrozenReport Empty { get; } = new(0, []);

    public static FrozenReport Read(BinaryReader reader) =>
        new(reader.ReadUInt64(), reader.ReadList(() => (reader.ReadString(), reader.ReadString())));

    public void Write(BinaryWriter writer)
    {
        writer.Write(Revision);
        writer.WriteList(
            Indexes,
            index =>
            {
                writer.Write(index.Key);
                writer.Write(index.Lines);
            }
        );
    }

    public static async Task<FrozenReport> OfAsync(
        LayoutStore store,
        int partition,
        LayoutPlan plan,
        ulong revision
    )
    {
        var rules = plan.Layout.Rules.AddRange(plan.Other.Rules);
        var indexes = new List<(string, string)>();
        await foreach (
            var mark in store.AllAsync(
                partition,
                KeyArea.System,
                RelocationMarks.All(RelocationMark.IndexState)
            )
        )
        {
            var key = RelocationMarks.RecordOf(mark.Key).Key;
            if (
                PatternOf(key.ToString()) is { } pattern
                && rules.Any(rule => rule.Pattern.Intersects(pattern))
                && await store.GetAsync(partition, KeyArea.Data, key) is { } state
            )
            {
                indexes.Add((key.ToString(), Encoding.UTF8.GetString(state.Value.Span)));
            }
        }

        return new FrozenReport(revision, [.. indexes]);
    }

    /// <summary>
    /// Combines the reports of all partitions. An index is complete in the next layout if it is complete in
    /// each partition that has entities.
    /// </summary>
    public static async Task<FrozenReport> CombineAsync(
        LayoutStore store,
        IReadOnlyList<FrozenReport> reports
    )
    {
        var indexes = new List<(string, string)>();
        foreach (
            var key in reports
                .SelectMany(report => report.Indexes, (_, index) => index.Key)
                .Distinct()
        )
        {
            var states = await reports
                .Select((report, partition) => report.LinesAsync(store, partition, key))
                .AllEndedAsync();
            var common = IndexState.CommonTo([
                .. states.OfType<string[]>().Select(lines => new IndexState(null, lines)),
            ]);
            indexes.Add((key, string.Join('\n', common)));
        }

        return new FrozenReport(reports.Max(report => report.Revision), [.. indexes]);
    }

    /// <summary>Replaces the index records of a partition. Unfinished builds begin again.</summary>
    public void AddIndexes(Commit commit)
    {
        foreach (var (key, lines) in Indexes)
        {
            commit.Put(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(lines));
            commit.Delete(Encoding.UTF8.GetBytes(key[..^IndexKeys.State.Length] + IndexKeys.Build));
        }
    }

    private static KeyPattern? PatternOf(string stateKey)
    {
        var area = stateKey[IndexKeys.Prefix.Length..^(IndexKeys.State.Length + 1)];
        return KeyPattern.TryParse(
            area.Replace("*", "{}", StringComparison.Ordinal),
            out var pattern,
            out _
        )
            ? pattern
            : null;
    }

    // Null if the partition has neither the record nor entities.
    private async Task<string[]?> LinesAsync(LayoutStore store, int partition, string key) =>
        Indexes.FirstOrDefault(index => index.Key == key).Lines?.Split('\n')
        ?? (
            await store.HasAsync(
                partition,
                KeyArea.Data,
                new KvKey(PatternOf(key)!.LiteralPrefix.ToArray())
            )
                ? []
                : null
        );
}
