using System.Collections.Immutable;
using System.Text;
using Waverless.Apps;
using Waverless.Binary;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.Repartitioning;

/// <summary>The facts about frozen partitions that the partitions of the next layout need.</summary>
/// <param name="Revision">Highest revision number.</param>
/// <param name="Summaries">See <see cref="IPartitionSummary"/>.</param>
internal sealed record FrozenReport(
    ulong Revision,
    ImmutableArray<(string Key, string Value)> Summaries
)
{
    public static FrozenReport Empty { get; } = new(0, []);

    public static FrozenReport Read(BinaryReader reader) =>
        new(reader.ReadUInt64(), reader.ReadList(() => (reader.ReadString(), reader.ReadString())));

    public void Write(BinaryWriter writer)
    {
        writer.Write(Revision);
        writer.WriteList(
            Summaries,
            summary =>
            {
                writer.Write(summary.Key);
                writer.Write(summary.Value);
            }
        );
    }

    public static async Task<FrozenReport> OfAsync(
        LayoutStore store,
        Plugins plugins,
        int partition,
        LayoutPlan plan,
        ulong revision
    )
    {
        var rules = plan.Layout.Rules.AddRange(plan.Other.Rules);
        var summaries = new List<(string, string)>();
        await foreach (
            var mark in store.AllAsync(
                partition,
                KeyArea.System,
                RelocationMarks.All(RelocationMark.Summary)
            )
        )
        {
            var key = RelocationMarks.RecordOf(mark.Key).Key;
            if (
                SummaryOf(plugins, key.ToString()).SourcesOf(key.ToString()) is { } pattern
                && rules.Any(rule => rule.Pattern.Intersects(pattern))
                && await store.GetAsync(partition, KeyArea.Data, key) is { } state
            )
            {
                summaries.Add((key.ToString(), Encoding.UTF8.GetString(state.Value.Span)));
            }
        }

        return new FrozenReport(revision, [.. summaries]);
    }

    /// <summary>Combines the reports of all partitions.</summary>
    public static async Task<FrozenReport> CombineAsync(
        LayoutStore store,
        Plugins plugins,
        IReadOnlyList<FrozenReport> reports
    )
    {
        var summaries = new List<(string, string)>();
        foreach (
            var key in reports
                .SelectMany(report => report.Summaries, (_, one) => one.Key)
                .Distinct()
        )
        {
            var summary = SummaryOf(plugins, key);
            var sources = new KvKey(summary.SourcesOf(key)!.LiteralPrefix.ToArray());
            var values = await reports
                .Select((report, partition) => report.ValuesAsync(store, partition, key, sources))
                .AllEndedAsync();
            summaries.Add((key, summary.Combine(values.SelectMany(value => value))));
        }

        return new FrozenReport(reports.Max(report => report.Revision), [.. summaries]);
    }

    public void AddSummaries(Commit commit, Plugins plugins)
    {
        foreach (var (key, value) in Summaries)
        {
            SummaryOf(plugins, key).Write(commit, key, value);
        }
    }

    private static IPartitionSummary SummaryOf(Plugins plugins, string key) =>
        IPartitionSummary.Of(plugins, key)
        ?? throw new StorageException(
            StorageError.NewerFormat,
            $"The key '{key}' needs a later release of Waverless. Update the packages."
        );

    // Empty if the partition has neither the summary nor its sources.
    private async Task<string?[]> ValuesAsync(
        LayoutStore store,
        int partition,
        string key,
        KvKey sources
    )
    {
        var value = Summaries.FirstOrDefault(one => one.Key == key).Value;
        return value is not null || await store.HasAsync(partition, KeyArea.Data, sources)
            ? [value]
            : [];
    }
}
