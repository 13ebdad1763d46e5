using System.Security.Cryptography;
using System.Text;
using Waverless.Apps;
using Waverless.Entities.Keys;
using Waverless.Entities.Maintenance;
using Waverless.Entities.Storing;
using Waverless.Events;
using Waverless.Exports;
using Waverless.Flow;
using Waverless.Invocations.Idempotency;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Repartitioning;

namespace Waverless.Hosting.Exports;

/// <summary>Checks all lines of an import, and decides their places, before any data changes.</summary>
internal sealed class ImportCheck(ScopeStore store, ImportFile file, ImportOptions options)
    : IDisposable
{
    private const string UseDataOnly =
        "Import only the keys and blobs, with DataOnly or --data-only.";

    private readonly ImportQuotas _quotas = new(store);
    private readonly EntityLines _entities = new(store);
    private readonly UniqueNames _names = new();
    private readonly long _nowMs = store.Node.Foundation.Tasks.NowMs;
    private readonly Dictionary<PartitionId, List<IndexArea>> _unknownIndexes = [];

    // The records that decide the owner of others. The line that needs one, or 0 if the file has it.
    private readonly Dictionary<(PartitionId, KvKey), long> _deciders = [];
    private string? _source;
    private bool _isGenerated;

    // The names without functions that had data in the source. Null if the file does not list them.
    private string[]? _stores;

    public ImportOrder Order { get; } = new();

    public ImportIds Ids { get; } = new(store);

    public ImportPauses Pauses { get; } = new(store);

    /// <summary>The lines of expired keys with triggers, and of expired idempotency records.</summary>
    public SortedFile<(long Offset, long Number)> Expired { get; } = new();

    public void Dispose()
    {
        _names.Dispose();
        Order.Dispose();
        Ids.Dispose();
        Expired.Dispose();
    }

    public bool HasExpired(ImportedKey key) =>
        key.Entry.DeadlineMs != 0 && key.Entry.DeadlineMs <= _nowMs;

    /// <summary>Returns whether the store keeps a record only while its message waits.</summary>
    public bool HasExpired(WorkItem item) =>
        item is { Kind.Export: RecordExport.ExpiredLast, Records: [{ DeadlineMs: > 0 and var ms }] }
        && ms <= _nowMs;

    /// <summary>Reads the header, which can narrow the import of a tenant to one app.</summary>
    public void ReadHeader()
    {
        var (header, scope) = (file.TryRead(), store.Scope);
        if (header is not { Type: "waverless" })
        {
            throw ImportLine.Error(
                header?.Number ?? 1,
                """The header is missing; expected {"type":"waverless","version":1}."""
            );
        }

        var source = new DataScope(
            header.Text("app"),
            header.Text("tenant") is { Length: > 0 } id ? PartitionKeyText.Encode(id) : null
        );
        if (source != default && source.Closed != scope.Closed && !options.DataOnly)
        {
            throw header.Error(
                $"The file is an export of the {source}, not of the {scope}. {UseDataOnly}"
            );
        }

        (_source, _isGenerated) = (source.App ?? scope.App, header.Text("created") is not null);
        _stores = header.Texts("stores");
        store.Scope = scope with { App = scope.App ?? source.App };
    }

    public async Task RunAsync()
    {
        ReadHeader();
        var (isEmpty, work) = (true, 0L);
        ImportLine line;
        while ((line = file.Read()).Type != "end")
        {
            store.Token.ThrowIfCancellationRequested();
            isEmpty = false;
            work += line.Type == "work" && !options.DataOnly ? 1 : 0;
            await (
                line.Type switch
                {
                    "key" or "blob" => CheckKeyAsync(line),
                    "index" => CheckIndexAsync(line),
                    "work" => CheckWorkWithPayloadAsync(line),
                    _ => throw line.Error(
                        "The line is out of place. A file has one header, and chunks follow their blob."
                    ),
                }
            );
        }

        if (file.TryRead() is { } extra)
        {
            throw extra.Error("The line follows the end. Import each export separately.");
        }

        // The export of a misspelled tenant, or from a backup that lacks the tenant, is empty.
        if (isEmpty && options.Replace)
        {
            throw ImportLine.Error(
                1,
                $"The file has no data, so it would only delete the {store.Scope}. Check its source."
            );
        }

        if (
            _names.FindDuplicates(store.Token).DefaultIfEmpty().Min() is
            (> 0 and var second, var first)
        )
        {
            var (earlier, later) = (file.ReadAgain(first), file.ReadAgain(second));
            throw later.Error(
                earlier.Type == "work" || later.Type == "work"
                    ? $"Line {first} has the same work. {UseDataOnly}"
                    : ImportRefusals.Duplicate(
                        first,
                        ImportedKey.Of(store, await AppOfAsync(earlier), earlier),
                        ImportedKey.Of(store, await AppOfAsync(later), later)
                    )
            );
        }

        if (_deciders.Values.FirstOrDefault(number => number > 0) is > 0 and var orphan)
        {
            throw Foreign(orphan);
        }

        // A job without its event, for example, would wait forever.
        if (line.Integer("work") is { } expected && work != 0 && work != expected)
        {
            throw line.Error(
                $"The file has {work} lines of work; expected all {expected}, or none. {UseDataOnly}"
            );
        }

        _entities.Report();
    }

    public async ValueTask<StoredApp> AppOfAsync(ImportLine line)
    {
        var named =
            line.Text("app")
            ?? _source
            ?? throw line.Error("'app' is missing. Name the app in each line.");
        var (name, node) = (store.Scope.App ?? named, store.Node);
        if (named != (_source ?? named))
        {
            throw line.Error($"'app' is '{named}'; expected '{_source}'.");
        }

        // Host code can have keys under a name without functions, which only an export can vouch for.
        var isKnown =
            node.Catalog.Current.Apps.ContainsKey(name)
            || (
                NameRules.RefuseApp(name) is null
                && !node.Commits.IsRemoved(name)
                && (
                    (_isGenerated && name == named && _stores?.Contains(name) != false)
                    || node.Parts.Entities.Find(name) is not null
                )
            );
        return isKnown
            ? await store.FindAppAsync(name)
            : throw line.Error(
                $"App '{name}' is not deployed. Deploy the app first"
                    + (store.Scope.App is null ? ", or remove its lines from the file." : ".")
            );
    }

    /// <summary>Returns the work of a line with its partition in the target.</summary>
    public async ValueTask<WorkItem> PlaceAsync(ImportLine line)
    {
        var app = await AppOfAsync(line);
        var item = WorkItem.Decode(app.Name, line.Value).WithId().WithKind(store.Plugins);
        var (layout, number) = (line.Text("layout") ?? "", item.Target.Partition.Number);
        if (layout != app.Signature)
        {
            number =
                (layout.EndsWith('t') && app.Rules is not null ? Relocate(app, item) : null)
                ?? throw line.Error(
                    $"This work cannot move to the other partitions of app '{app.Name}'. {UseDataOnly}"
                );
        }

        // Dead letters and ended jobs stay in the partitions that an app has lost.
        return item with
        {
            Target = item.Target with { Partition = app.IdOf(number % app.Layout.Count) },
        };
    }

    /// <summary>Returns the partition of a tenant's work in another layout. Null if unknown.</summary>
    private int? Relocate(StoredApp app, WorkItem item)
    {
        if (store.Scope.Tenant is not { } tenant)
        {
            return null;
        }

        var owner = new RecordOwner(tenant, app.Rules, store.Plugins);
        var isAtHome = item.Event is { } record
            ? record.PartitionKey == tenant
                || (record.Has(EventTraits.Addressed) && owner.TenantsIn(record).Any())
            : item.Kind?.FollowsOwner(owner, item.Records[0]) == true;
        return isAtHome ? app.Layout.IdOfValue(tenant).Number : null;
    }

    private InvalidDataException Foreign(long line) =>
        ImportLine.Error(
            line,
            $"The work does not belong to the {store.Scope}, or other work has its id. {UseDataOnly}"
        );

    private static InvalidDataException UnknownType(ImportLine line, string app, string entities) =>
        line.Error(
            $"The entities '{entities}' have indexes, but this node has no type or several types for them. "
                + $"Register the type with BuildIndexes<T>(\"{app}\"), or remove the line."
        );

    private async ValueTask CheckIndexAsync(ImportLine line)
    {
        var (app, entities) = ((await AppOfAsync(line)).Name, line.Text("entities") ?? "");
        _ =
            store.Node.Parts.Entities.Find(app)?.Find($"{IndexKeys.Prefix}{entities}/")
            ?? throw UnknownType(line, app, entities);
    }

    private async ValueTask CheckKeyAsync(ImportLine line)
    {
        var app = await AppOfAsync(line);
        var key = ImportedKey.Of(store, app, line);
        var bytes = line.Type == "blob" ? CheckBlob(line) : 0;
        _entities.Check(line, key, _isGenerated);
        _names.Add(line.Number, app.Name, key.Entry.Key.Span);
        if (HasExpired(key))
        {
            if (
                _isGenerated
                && !options.DataOnly
                && store.FindExpiryTriggers(app.Name, key.Entry.Key) is [_, ..] functions
            )
            {
                functions.ForEach(one => Pauses.Add(one, FairnessKeys.Of(store.Scope.Tenant)));
                Expired.Add((line.Offset, line.Number));
                _quotas.Add(line, app, key with { Kind = null, Indexes = [] }, bytes);
            }

            return;
        }

        foreach (var values in key.Kind?.UniqueValuesIn(key.Indexes) ?? [])
        {
            var within = key.Kind!.Rule is null ? default : app.Layout.ValueIn(key.Entry.Key.Span);
            _names.Add(
                line.Number,
                $"{app.Name}/{Encoding.UTF8.GetString(within)}",
                key.Prefixed(values).Span
            );
        }

        if (
            store.Scope.Tenant is not null
            && key is { Kind: null, Prefix.Utf8.IsEmpty: true }
            && (await FindUnknownIndexesAsync(app, key.Partition)).Find(one =>
                one.Pattern.Matches(key.Entry.Key.Span)
            )
                is { } area
        )
        {
            throw UnknownType(line, app.Name, area.Pattern.Text);
        }

        _quotas.Add(line, app, key, bytes);
    }

    /// <summary>Returns the indexes that tenants share in a partition, and whose type is missing.</summary>
    private async ValueTask<List<IndexArea>> FindUnknownIndexesAsync(
        StoredApp app,
        PartitionId partition
    )
    {
        if (!_unknownIndexes.TryGetValue(partition, out var areas))
        {
            var entities = new HostEntityStore(store.Node.StoredKeys(app.Name), store.Token).Open(
                app.Layout,
                partition.Number
            );
            areas = _unknownIndexes[partition] = await IndexArea.FindAsync(
                entities,
                KvRange.Prefix(IndexKeys.Prefix)
            );
            areas.RemoveAll(area =>
                store.Node.Parts.Entities.Find(app.Name)?.Find(area.Prefix) is not null
            );
        }

        return areas;
    }

    private long CheckBlob(ImportLine line)
    {
        var (length, max) = (
            file.ReadChunks().Sum(chunk => (long)chunk.Length),
            store.Node.Commits.Limits.BlobBytesMax
        );
        try
        {
            Array.ForEach(
                ["contentType", "fileName"],
                name => BlobHeaders.Check(line.Text(name), name)
            );
        }
        catch (ArgumentException invalid)
        {
            throw line.Error(invalid.Message);
        }

        return length > max
                ? throw line.Error(KvRejection.ValueLength(line.Key.Span, length, max).Reason!)
            : (line.Integer("length") ?? length) != length
                ? throw line.Error(
                    $"The chunks have {length} bytes; expected {line.Integer("length")}."
                )
            : length;
    }

    private ValueTask CheckWorkWithPayloadAsync(ImportLine line)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var bytes = 0L;
        foreach (var chunk in file.ReadChunks(ImportLine.PayloadType))
        {
            hash.AppendData(chunk);
            bytes += chunk.Length;
        }

        return options.DataOnly ? default : CheckWorkAsync(line, bytes, hash.GetHashAndReset());
    }

    private void CheckPayload(ImportLine line, EventRecord? record, long bytes, byte[] hash)
    {
        if (bytes != (record?.ObjectBytes ?? 0))
        {
            throw line.Error(
                $"The chunks after the work have {bytes} bytes; expected {record?.ObjectBytes ?? 0}."
            );
        }

        // The key names a system record, which an edited file must not choose.
        if (record?.Stored is { } stored && !IsKeyOfContent(stored.Key, hash))
        {
            throw line.Error("The chunks after the work are not the payload that the work names.");
        }

        if (
            record?.Stored is not null
            && PayloadLimits.Of(store.Node.Catalog.Current).Obstacle is { } obstacle
        )
        {
            throw line.Error(
                $"The large payload cannot be stored, because {obstacle}. {UseDataOnly}"
            );
        }

        if (bytes > store.Node.Commits.Limits.BlobBytesMax)
        {
            throw line.Error($"The payload has {bytes} bytes. Raise the store's limit for blobs.");
        }
    }

    private bool IsKeyOfContent(string key, byte[] hash)
    {
        var tenant = PayloadKeys.TenantOf(key);
        var isInScope = tenant is "" || store.Scope.Tenant is null || store.Scope.Tenant == tenant;
        return isInScope && key == PayloadKeys.Of(hash, tenant);
    }

    private async ValueTask CheckWorkAsync(ImportLine line, long payloadBytes, byte[] payloadHash)
    {
        if (line.Text("missing") is { } reason)
        {
            throw line.Error(
                $"The export lacks work. {reason} {UseDataOnly} Or make a new export."
            );
        }

        try
        {
            var item = await PlaceAsync(line);
            if (!await IsOwnedAsync(line, item))
            {
                throw Foreign(line.Number);
            }

            CheckPayload(line, item.Event, payloadBytes, payloadHash);
            await _quotas.AddAsync(line, item);
            Ids.Add(line, item);
            Pauses.Add(item);
            if (item.IsOrdered)
            {
                Order.Add(line, item);
            }
            else if (HasExpired(item))
            {
                Expired.Add((line.Offset, line.Number));
            }

            _names.Add(
                line.Number,
                $"{item.Target.Partition}",
                item.Event is null ? item.Records[0].Key.Span
                    : item.Order.Revision == ulong.MaxValue ? BitConverter.GetBytes(line.Number)
                    : line.Value
            );
        }
        catch (Exception invalid)
            when (invalid
                    is FormatException
                        or EndOfStreamException
                        or ArgumentException
                        or IndexOutOfRangeException
            )
        {
            throw line.Error($"The work is damaged, or needs a later release. {UseDataOnly}");
        }
    }

    private async ValueTask<bool> IsOwnedAsync(ImportLine line, WorkItem item)
    {
        var (partition, tenant) = (item.Target.Partition, store.Scope.Tenant);
        var owner = await store.OwnerInAsync(partition.App);
        if (item.Event is { } record)
        {
            return item.Target.State
                    is EventState.Ready
                        or EventState.Due
                        or EventState.Delayed
                        or EventState.Dead
                && (item.Target.Once is not { } once || IdempotencyScope.IsRecordKey(once.Key.Span))
                && (tenant is null || owner.TenantsIn(record).All(named => named == tenant))
                && Accepts(owner.Of(item.Target.Function, record))
                && await store
                    .Plugins.Of<IEventRecords>()
                    .Select(records => records.SharedKeyOf(record))
                    .OfType<byte[]>()
                    .ToAsyncEnumerable()
                    .AllAsync((key, _) => IsFreeAsync(key));
        }

        var entry = item.Records[0];
        var (claim, byName) = (owner.Of(entry), owner.Of(entry with { Value = default }));
        if (
            tenant is not null
            && claim.IsOwned
            && (byName.DecidedBy is not null || item.Kind!.IsOwnerMark)
        )
        {
            _deciders[(partition, entry.Key)] = 0;
        }

        return item.Kind is { Export: not RecordExport.None } kind
            && kind.IsConsistent(entry)
            && Accepts(claim)
            && (byName.IsOwned || !claim.IsOwned || await IsFreeAsync(entry.Key.Utf8));

        bool Accepts(RecordClaim one)
        {
            _ =
                one.DecidedBy is { } other
                && _deciders.TryAdd((partition, new(other)), line.Number);
            return one.IsOwned || one.DecidedBy is not null;
        }

        async ValueTask<bool> IsFreeAsync(ReadOnlyMemory<byte> name) =>
            tenant is null
            || await new RecordReader(store.Node.Engine, partition).ReadEntryAsync(
                name,
                store.Token
            )
                is not { } stored
            || owner.Of(stored).IsOwned;
    }
}
