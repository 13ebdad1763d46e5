using System.Buffers;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>Reads keys for an invocation, from its transaction or from the store.</summary>
internal readonly struct InvocationReads(InvocationRun run)
{
    public ValueTask<KvRead> GetAsync(KvKey key, IBufferWriter<byte> into, CancellationToken ct)
    {
        run.ThrowIfEnded();
        run.Permissions.Demand(key.Span, KeyOperations.Get);
        var commits = run.Commits;
        var began = commits.Metrics.Begin();
        var (partition, local) = Locate(key);
        if (run.IsAtomic && partition == run.Call.Home && run.Call.Owns(local.Span))
        {
            return GetLaterAsync(run.EnsureTransaction().GetAsync(local, into, ct), key, began);
        }

        if (run.Holds is not null && partition == run.Call.Home)
        {
            return GetDetachedAsync(partition, local, into, ct);
        }

        ValueTask<KvRead> reading;
        try
        {
            reading = TakeCarried(partition, local, into) is { } carried
                ? new ValueTask<KvRead>(carried)
                : commits.Engine.GetAsync(partition, local, ReadOptionsFor(partition), into, ct);
        }
        catch (StorageException failure)
        {
            throw CommitFailures.ToException(failure);
        }

        if (!reading.IsCompletedSuccessfully)
        {
            return GetLaterAsync(reading, key, began);
        }

        var read = reading.Result;
        RecordRead(key, read, began);
        return new ValueTask<KvRead>(read);
    }

    /// <summary>Reads a key from a partition of the function's app, outside the transaction.</summary>
    public async ValueTask<KvRead> GetDetachedAsync(
        PartitionId partition,
        KvKey key,
        IBufferWriter<byte> into,
        CancellationToken ct
    )
    {
        run.ThrowIfEnded();
        run.Permissions.Demand(key.Span, KeyOperations.Get);
        run.Carried?.Drop();
        var began = run.Commits.Metrics.Begin();
        try
        {
            await CatchUpAsync(partition);
            var read = await run.Commits.Engine.GetAsync(
                partition,
                key,
                ReadOptionsFor(partition),
                into,
                ct
            );
            RecordRead(key, read, began);
            return read;
        }
        catch (StorageException failure)
        {
            throw CommitFailures.ToException(failure);
        }
    }

    public ValueTask<KvPage> ScanAsync(KvRange range, CancellationToken ct) =>
        run.Commits.Catalog.Plugins.Find<IScanRouter>() is { } router
            ? router.ScanAsync(run, range, ct)
            : ScanAsync(null, range, isDetached: false, ct);

    /// <summary>Scans all keys of a partition, or for null, the partition key that the range fixes.</summary>
    public async ValueTask<KvPage> ScanAsync(
        PartitionId? partition,
        KvRange range,
        bool isDetached,
        CancellationToken ct
    )
    {
        var function = run.Function;
        KeyPermissions.Demand(function.Capabilities.CheckScan(range.From.Span, range.To.Span));
        run.Carried?.Drop();

        var scan = new QualifiedScan(run.Commits, partition ?? run.Call.Home, range);
        if (run.ViewOf(scan.Partition.App) is { } view)
        {
            if (!view.Caller.IsAcross)
            {
                if (
                    run.Commits.Lockouts.FindRefusal(scan.Partition.App, view.Caller.Key) is
                    { } closed
                )
                {
                    throw new InvocationRefusedException(InvocationStatus.Unavailable, closed);
                }

                return scan.Qualify(
                    await ScanAsync(view, scan, isOfPartition: partition is not null, ct)
                );
            }

            view.DemandVisible(scan.Range);
        }

        var keyed = partition is null ? ScanScope.Find(run, scan) : null;
        var source = keyed?.Partition ?? scan.Partition;
        var isOfHome = source == run.Call.Home && (keyed is null || run.Call.HasKey(keyed.Key));
        var began = run.Commits.Lockouts.Version;
        var page = scan.Qualify(
            await ScanStoredAsync(scan, source, scan.Range, isOfHome && !isDetached, keyed, ct)
        );
        for (var index = 0; run.Commits.Lockouts.WereUsed && index < page.Entries.Count; index++)
        {
            run.IfOpen(page.Entries[index].Key);
        }

        return run.Commits.FindImport(source, scan.Range, began) is { } reason
            ? throw new InvocationRefusedException(InvocationStatus.Unavailable, reason)
            : page;
    }

    private ValueTask<KvPage> ScanAsync(
        IKeyView view,
        QualifiedScan scan,
        bool isOfPartition,
        CancellationToken ct
    )
    {
        var reads = this;
        var call = run.Call;
        return view.ScanAsync(
            scan.Range,
            run.Commits.Limits,
            isOfPartition,
            (source, key, range) =>
                reads.ScanStoredAsync(
                    scan,
                    source,
                    range,
                    isOwn: source == call.Home && key == call.PartitionKey,
                    null,
                    ct
                )
        );
    }

    /// <summary>Returns the entries that the function may read, under their stored keys.</summary>
    private async ValueTask<KvPage> ScanStoredAsync(
        QualifiedScan scan,
        PartitionId source,
        KvRange range,
        bool isOwn,
        ScanScope? keyed,
        CancellationToken ct
    )
    {
        var began = run.Commits.Metrics.Begin();
        var permissions = run.Permissions;
        var transaction = run.IsAtomic && isOwn ? run.EnsureTransaction() : null;
        KvPage page;
        try
        {
            await (transaction is null ? CatchUpAsync(source) : default);
            page = transaction is null
                ? await run.Commits.Engine.ScanAsync(source, range, ReadOptionsFor(source), ct)
                : await transaction.ScanAsync(range, ct);
        }
        catch (StorageException failure)
        {
            throw CommitFailures.ToException(failure);
        }

        run.ThrowIfDeleted();
        run.Traffic.RecordRead(page);
        run.Commits.Metrics.RecordScan(run.Call.Address.App, began, page);
        page = keyed?.Filter(page) ?? page;
        var entries = page
            .Entries.Where(entry => permissions.MayRead(scan.Qualify(entry.Key)))
            .ToList();
        if (entries.Count < page.Entries.Count && !range.IsOfEntities)
        {
            await DemandDeclaredAsync(scan, page, ct);
        }

        page =
            transaction?.Writes.Merge(entries, range, page.Next) ?? new KvPage(entries, page.Next);

        // Without its descriptor, no runtime loads a blob.
        return range.IsKeysOnly
            ? page with
            {
                Entries = [.. page.Entries.Select(entry => entry with { Value = default })],
            }
            : page;
    }

    public async ValueTask<IReadOnlyList<KvEntry?>> GetManyAsync(
        IReadOnlyCollection<KvKey> keys,
        Action<int>? onRead,
        CancellationToken ct
    )
    {
        ArgumentNullException.ThrowIfNull(keys);
        var function = run.Function;
        if (run.IsAtomic)
        {
            // All reads of a transaction come from its snapshot.
            var reads = this;
            return await SnapshotReads.ReadEachAsync(
                keys,
                (key, into) => reads.GetAsync(key, into, ct),
                onRead
            );
        }

        var app = function.Address.App;
        var commits = run.Commits;
        var places = new List<(KvKey Key, PartitionId Partition, KvKey Local)>(keys.Count);
        foreach (var key in keys)
        {
            run.ThrowIfEnded();
            run.Permissions.Demand(key.Span, KeyOperations.Get);
            var (partition, local) = Locate(key);
            places.Add((key, partition, local));
        }

        run.Carried?.Drop();
        var began = commits.Metrics.Begin();
        try
        {
            var entries = await SnapshotReads.ReadAsync(commits.Engine, places, ct, onRead, run);
            run.ThrowIfDeleted();
            var found = new KvPage([.. entries.OfType<KvEntry>()], null);
            commits.Metrics.RecordScan(app, began, found);
            run.Traffic.RecordRead(found);
            foreach (var entry in found.Entries)
            {
                run.Permissions.OwnKey.RecordRead(entry.Key.Span, entry.Number);
            }

            return entries;
        }
        catch (StorageException failure)
        {
            throw CommitFailures.ToException(failure);
        }
    }

    /// <summary>Throws if a scan would omit a key that no pattern of its app matches.</summary>
    private async ValueTask DemandDeclaredAsync(
        QualifiedScan scan,
        KvPage page,
        CancellationToken ct
    )
    {
        var app = scan.Partition.App;
        var declared = run.Catalog.KeysOf(app);
        var owner = app == run.Call.Address.App ? null : app;
        foreach (var entry in page.Entries)
        {
            if (
                declared?.FindMissedScan(entry.Key.Span, run.Function, owner) is { } reason
                && !run.Permissions.MayRead(scan.Qualify(entry.Key))
                && !await IsEntityAsync(
                    app,
                    new KvKey(declared.LocalOf(entry.Key.Span).ToArray()),
                    ct
                )
            )
            {
                throw new InvocationRefusedException(InvocationStatus.PermissionDenied, reason);
            }
        }
    }

    private async ValueTask<bool> IsEntityAsync(string app, KvKey key, CancellationToken ct)
    {
        try
        {
            return run.Catalog.Plugins.Find<IEntityPatterns>() is { } entities
                && await entities.MatchesAsync(app, key, ct);
        }
        catch (StorageException failure)
        {
            throw CommitFailures.ToException(failure);
        }
    }

    private async ValueTask<KvRead> GetLaterAsync(ValueTask<KvRead> reading, KvKey key, long began)
    {
        try
        {
            var read = await reading;
            RecordRead(key, read, began);
            return read;
        }
        catch (StorageException failure)
        {
            throw CommitFailures.ToException(failure);
        }
    }

    private void RecordRead(KvKey key, in KvRead read, long began)
    {
        run.ThrowIfDeleted();
        run.Commits.Metrics.RecordGet(run.Call.Address.App, began, read.Length);

        // Count the round trips that the function would need if it did not run on the key's owner.
        // Reading the triggering key may cost no round trip: if the key's value is small, the owner
        // sends the value with the event.
        var travels = run.Call.Trigger == TriggerKind.KeySet && run.Permissions.OwnKey.Is(key.Span);
        run.Traffic.RecordRead(read.Length, travels && read.Length <= CarriedValue.BytesMax);
        run.Permissions.OwnKey.RecordRead(key.Span, read.Number);
    }

    /// <summary>
    /// Returns the value of a key if that value was sent with the event, otherwise null. Used for
    /// reads outside a transaction.
    /// </summary>
    private KvRead? TakeCarried(PartitionId partition, KvKey key, IBufferWriter<byte> into)
    {
        if (partition == run.Call.Home)
        {
            return run.Carried?.Take(key, into);
        }

        run.Carried?.Drop();
        return null;
    }

    /// <summary>Waits until a read outside the transaction sees all commits that the run has read.</summary>
    private ValueTask CatchUpAsync(PartitionId partition) =>
        partition == run.Call.Home ? run.Transaction?.ConfirmAsync() ?? default : default;

    /// <summary>Options for reads outside of a transaction.</summary>
    private ReadOptions ReadOptionsFor(PartitionId partition) =>
        new() { IncludesUnconfirmed = run.IsEarly && partition == run.Call.Home, Meter = run };

    private (PartitionId Partition, KvKey Key) Locate(KvKey key) =>
        DerivedKeys.IsPerPartition(key.Span)
            ? (run.ViewOf(run.Call.Address.App)?.FindPartition(key.Span) ?? run.Call.Home, key)
            : run.Commits.Locate(run.Function.Address.App, key);
}

/// <summary>Selects the partitions of a function's scan. Without a router, a scan reads one.</summary>
internal interface IScanRouter : IPlugin
{
    ValueTask<KvPage> ScanAsync(InvocationRun run, KvRange range, CancellationToken ct);
}
