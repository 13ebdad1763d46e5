using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>A function's scan of a keyed app, which reads the data of one partition key.</summary>
/// <param name="App">App that has the keys.</param>
/// <param name="Partition">Partition that has the keys.</param>
/// <param name="Key">The partition key. Empty for unpartitioned keys.</param>
internal sealed record ScanScope(DeployedApp App, PartitionId Partition, byte[] Key)
{
    /// <summary>Finds the partition key that a range fixes. Null if the app is not keyed.</summary>
    /// <exception cref="InvocationRefusedException">The range spans partition keys.</exception>
    public static ScanScope? Find(InvocationRun run, in QualifiedScan scan)
    {
        var app =
            scan.Partition.App == run.Call.Address.App
                ? run.Function.App
                : run.Commits.Catalog.Apps.GetValueOrDefault(scan.Partition.App);
        return app is { Declared.IsKeyed: true } ? Of(run.Function, app, scan.Range) : null;
    }

    private static ScanScope Of(DeployedFunction function, DeployedApp app, KvRange range)
    {
        var owner = app == function.App ? null : app.Manifest.Name;
        var prefix = PatternRanges.PrefixOf(range);
        var declared = function.Manifest.Traits.IsHostCode
            ? app.Declared.Rules.Concat(app.Partitions.Rules).Select(rule => rule.Pattern)
            : function
                .Manifest.Kvs.Where(grant => (grant.Operations & KeyOperations.Get) != 0)
                .Select(grant => grant.Pattern);
        var readable = declared
            .Where(pattern =>
                pattern.App == owner
                && PatternRanges.Overlaps(new(pattern, -1), range, prefix, out _)
            )
            .Select(pattern =>
                owner is null ? pattern : KeyPattern.Parse(pattern.Text[(owner.Length + 2)..])
            )
            .ToList();
        var key =
            (
                DerivedKeys.Contains(range.From.Span)
                    ? null
                    : KeyOf(app.Declared, readable, range, prefix)
            )
            ?? throw new InvocationRefusedException(
                InvocationStatus.PermissionDenied,
                $"'{function.Address}' scans from {KeyText.Format(range.From.Span)}, a range with the data "
                    + "of several partition keys. Scan a prefix that includes one key and the separator "
                    + "after it, and name the key in each read pattern that matches the prefix. Or query "
                    + "entities across partitions."
            );
        var layout = app.Partitions;
        var stored =
            (
                layout.Count == 1 || layout == app.Declared
                    ? key
                    : KeyOf(layout, readable, range, prefix)
            )
            ?? throw new InvocationRefusedException(
                InvocationStatus.Unavailable,
                $"The keys from {KeyText.Format(range.From.Span)} are in several partitions until "
                    + $"'{app.Manifest.Name}' has been repartitioned; try again later."
            );
        return new(app, layout.IdOf(stored is [] ? 0 : layout.PartitionOfValue(stored)), key);
    }

    /// <summary>Removes the keys that only happen to be in the same partition.</summary>
    public KvPage Filter(KvPage page) =>
        new(
            [
                .. page.Entries.Where(entry =>
                    App.Declared.ValueIn(entry.Key.Span).SequenceEqual(Key)
                ),
            ],
            page.Next
        );

    /// <summary>Returns the partition key of all readable keys in a range. Null if they differ.</summary>
    private static byte[]? KeyOf(
        KeyPartitioner layout,
        List<KeyPattern> readable,
        KvRange range,
        byte[] prefix
    )
    {
        var keys = new List<byte[]?>();
        foreach (var pattern in readable)
        {
            var isCovered = false;
            foreach (var rule in layout.Rules)
            {
                if (
                    PatternRanges.Overlaps(rule, range, prefix, out var key)
                    && (rule.Pattern.Equals(pattern) || rule.Pattern.Intersects(pattern))
                )
                {
                    keys.Add(key);
                    isCovered |= rule.Covers(pattern) || rule.Pattern.Matches([.. prefix, 0]);
                }
            }

            if (!isCovered)
            {
                keys.Add([]);
            }
        }

        return keys.TrueForAll(key => key is not null && key.AsSpan().SequenceEqual(keys[0]))
            ? keys.FirstOrDefault([])
            : null;
    }
}
