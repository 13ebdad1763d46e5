using System.Text;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>Gives staged responses to their final keys, in a transaction of the coordinator.</summary>
internal sealed class Publication(InvocationHost host, KvBatch batch, CancellationToken ct)
{
    // The retention of the run begins when its last slot has reported.
    private static readonly TimeSpan KeptLifetime = RunRecord.Retention + TimeSpan.FromHours(1);

    /// <summary>Publishes or drops one page of a slot's responses. Returns whether more remain.</summary>
    public async ValueTask<bool> SettlePageAsync(RunMessage clean)
    {
        foreach (var stale in clean.StaleOutputs ?? [])
        {
            batch.Delete(KvKey.FromString(stale));
        }

        if (clean.Staged is not { } action)
        {
            return false;
        }

        var slot = clean.Slot!.Value;
        var prefix = ResultKeys.StagedIn(clean.Run, slot);
        var page = await host.ScanAsync(
            host.Layouts.Stored.IdOf(Encoding.UTF8.GetBytes(prefix + '-')),
            KvRange.Prefix(prefix) with
            {
                IsKeysOnly = action == StagedAction.Drop,
            },
            isDetached: false,
            ct
        );
        foreach (var entry in page.Entries)
        {
            batch.Delete(entry.Key);
            if (action == StagedAction.Publish)
            {
                var staged = Encoding.UTF8.GetString(entry.Key.Span);
                var (target, isKept) = ResultKeys.TargetOf(clean.Run, slot, staged);
                Publish(KvKey.FromString(target), entry.Value.Span, isKept);
            }
        }

        return page.Next is not null;
    }

    /// <summary>Returns, by share, the outputs that earlier runs with more shares have left.</summary>
    /// <remarks>Outputs outlive the records of their runs, so only the keys show earlier shares.</remarks>
    public async ValueTask<ILookup<int, string>> FindStaleAsync(RunRecord run)
    {
        var stale = new List<(int Share, string Key)>();
        foreach (var step in run.Steps)
        {
            if (step is not { Output: { } pattern, Total: { } shares })
            {
                continue;
            }

            var present = await ReadKeysAsync(run.Id, SplitKeys.OutputPrefix(pattern, run.Id.Name));
            stale.AddRange(
                from share in Enumerable.Range(shares, FunctionGather.SharesMax - shares)
                let key = SplitKeys.Output(pattern, run.Id.Name, share)
                where present.Contains(key)
                select (share, key)
            );
        }

        return stale.ToLookup(one => one.Share, one => one.Key);
    }

    private void Publish(KvKey key, ReadOnlySpan<byte> value, bool isKept)
    {
        if (BlobDescriptor.Decode(value) is { } blob)
        {
            var owner = BlobKeys.Owner(blob.Id.Span);
            batch.Commit.RequirePresent(owner, KeyArea.System);
            batch.Commit.Put(owner, host.ToStored(key).Span, KeyArea.System);
        }

        if (isKept)
        {
            batch.Set(key, value, KeptLifetime);
        }
        else
        {
            batch.Set(key, value);
        }
    }

    private async ValueTask<HashSet<string>> ReadKeysAsync(RunId run, string prefix)
    {
        var layout = host.Layouts.Stored;
        var stored = host.ToStored(KvKey.FromString(prefix));
        var tenantBytes = stored.Span.Length - Encoding.UTF8.GetByteCount(prefix);
        var partitions = run.Tenant is null
            ? Enumerable.Range(0, layout.Count).Select(number => layout.IdOf(number))
            : [layout.IdOfValue(run.Tenant)];
        var found = await partitions.Select(one => ScanAsync(one, stored)).AllEndedAsync();
        return found
            .SelectMany(keys => keys)
            .Select(key => Encoding.UTF8.GetString(key.Span[tenantBytes..]))
            .ToHashSet(StringComparer.Ordinal);
    }

    // The host allows one operation at a time, so each read would wait for a busy node in turn.
    private async Task<List<KvKey>> ScanAsync(PartitionId partition, KvKey prefix)
    {
        var keys = new List<KvKey>();
        KvRange? rest = KvRange.Prefix(prefix) with { IsKeysOnly = true };
        while (rest is { } range)
        {
            var page = await host.Run.Commits.Engine.ScanAsync(partition, range, default, ct);
            keys.AddRange(page.Entries.Select(entry => entry.Key));
            rest = page.Next is { } next ? range.ContinueAt(next) : null;
        }

        return keys;
    }
}
