using System.Text;
using Waverless.Apps;
using Waverless.Entities.Keys;
using Waverless.Entities.Storing;
using Waverless.Kv;
using Waverless.Repartitioning;

namespace Waverless.Entities.Maintenance;

/// <summary>Keeps the indexes complete that were complete in each partition that has entities.</summary>
internal sealed class IndexSummary : IPartitionSummary
{
    public bool Has(string key) => key.EndsWith(IndexKeys.State, StringComparison.Ordinal);

    public KeyPattern? SourcesOf(string key)
    {
        var area = key[IndexKeys.Prefix.Length..^(IndexKeys.State.Length + 1)];
        return KeyPattern.TryParse(
            area.Replace("*", "{}", StringComparison.Ordinal),
            out var pattern,
            out _
        )
            ? pattern
            : null;
    }

    public string Combine(IEnumerable<string?> values) =>
        string.Join(
            '\n',
            IndexState.CommonTo([
                .. values.Select(value => new IndexState(null, value?.Split('\n') ?? [])),
            ])
        );

    public void Write(Commit commit, string key, string value)
    {
        commit.Put(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value));

        // Unfinished builds begin again.
        commit.Delete(Encoding.UTF8.GetBytes(key[..^IndexKeys.State.Length] + IndexKeys.Build));
    }
}
