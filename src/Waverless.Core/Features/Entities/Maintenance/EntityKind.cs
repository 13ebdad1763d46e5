using System.Runtime.ExceptionServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Entities.Storing;
using Waverless.Kv;
using Waverless.Serialization;

namespace Waverless.Entities.Maintenance;

/// <summary>An entity type, for code that has only keys and stored values.</summary>
internal abstract class EntityKind
{
    public abstract string Name { get; }

    public abstract KeyPattern Pattern { get; }

    public abstract JsonTypeInfo Contract { get; }

    /// <summary>The stored members. Null if a converter writes the entity.</summary>
    public abstract ValueShape? Shape { get; }

    /// <summary>The type that the migration converts. Null without a migration.</summary>
    public abstract EntityKind? Earlier { get; }

    /// <summary>The properties of each index that the type declares.</summary>
    public abstract IEnumerable<IReadOnlyList<string>> IndexProperties { get; }

    /// <inheritdoc cref="EntityType{T}.Version"/>
    public abstract int Version { get; }

    /// <inheritdoc cref="EntityType{T}.Area"/>
    public abstract string Area { get; }

    /// <summary>Partition rule of the type. Null if the type is not partitioned.</summary>
    public abstract PartitionRule? Rule { get; }

    /// <summary>Name of the property that is the partition key. Null if there is none.</summary>
    public abstract string? KeyName { get; }

    /// <summary>Type of the partition key's value. Null if there is none.</summary>
    public abstract Type? KeyType { get; }

    public abstract bool HasIndexes { get; }

    /// <summary>Encodings of the declared indexes, in their order.</summary>
    public abstract IReadOnlyList<IndexEncoding> Indexes { get; }

    /// <inheritdoc cref="EntityType{T}.IsEntity"/>
    public abstract bool IsEntity(KvEntry entry);

    /// <inheritdoc cref="IndexState.IsKnownTo{T}"/>
    public abstract bool CanMaintain(IndexState state);

    /// <summary>Calls generic code with the type, without reflection.</summary>
    public abstract TResult Accept<TResult>(IEntityVisitor<TResult> visitor);

    /// <summary>Returns the keys of an entity's index entries. Null if the value is invalid.</summary>
    /// <param name="entry">The entity.</param>
    /// <param name="error">Reason why the value is invalid. Null if it is valid.</param>
    public abstract KvKey[]? FindIndexKeys(KvEntry entry, out string? error);

    /// <summary>Describes a member of a valid entity that is unknown, missing or null. Else null.</summary>
    public abstract string? FindMismatch(KvEntry entry);

    /// <summary>Returns the key of a value that has exactly the type's members. Otherwise null.</summary>
    public abstract KvKey? FindOwnKey(KvEntry entry);

    /// <summary>The stored state in which all indexes are complete.</summary>
    public abstract byte[] CompleteState { get; }

    /// <summary>Returns a valid entity in the current version, with all its indexed values.</summary>
    public abstract KvEntry Normalize(KvEntry entry);

    /// <summary>Returns the values that an entity's index entries claim in unique indexes.</summary>
    public abstract IEnumerable<KvKey> UniqueValuesIn(KvKey[] entries);

    /// <summary>Adds the state and the unique values of a write to a batch.</summary>
    /// <returns>The result that reports a duplicate. Null if there is none.</returns>
    public abstract ValueTask<CommitResult?> PrepareWriteAsync(
        IEntityStore store,
        KvBatch batch,
        IndexState state,
        KvKey[] before,
        KvKey[] after
    );

    /// <summary>Builds the missing indexes in each partition.</summary>
    /// <param name="store">Store of the app.</param>
    /// <param name="isMigration">Whether to convert entities of earlier versions too.</param>
    /// <param name="stepped">Receives the numbers of read and converted entities after each step.</param>
    /// <param name="ct">Interrupts the build.</param>
    public abstract ValueTask BuildAsync(
        IKvStore store,
        bool isMigration,
        Action<long, long>? stepped,
        CancellationToken ct
    );
}

/// <summary>Code that needs the type of an <see cref="EntityKind"/> as a type argument.</summary>
internal interface IEntityVisitor<out TResult>
{
    TResult Visit<T>()
        where T : class, IEntity<T>;
}

/// <inheritdoc/>
internal sealed class EntityKind<T> : EntityKind
    where T : class, IEntity<T>
{
    public static EntityKind Instance { get; } = new EntityKind<T>();

    public override string Name => typeof(T).Name;

    public override KeyPattern Pattern => T.Entity.Pattern;

    public override JsonTypeInfo Contract => T.Entity.Contract;

    public override ValueShape? Shape => T.Entity.Shape;

    public override EntityKind? Earlier => T.Migration?.Earlier;

    public override IEnumerable<IReadOnlyList<string>> IndexProperties =>
        T
            .Entity.Indexes.Where(index => !index.IsImplicit)
            .Select(index => index.Properties.ToArray());

    public override int Version => EntityType<T>.Version;

    public override string Area => T.Entity.Area;

    public override PartitionRule? Rule => T.Entity.Partition?.Rule;

    public override string? KeyName => T.Entity.Partition?.Property;

    public override Type? KeyType => T.Entity.Partition?.ValueType;

    public override bool HasIndexes => !T.Entity.Indexes.IsEmpty;

    public override IReadOnlyList<IndexEncoding> Indexes =>
        [.. T.Entity.Indexes.Select(index => index.Encoding)];

    public override bool IsEntity(KvEntry entry) => T.Entity.IsEntity(entry);

    public override bool CanMaintain(IndexState state) => state.IsKnownTo<T>();

    public override byte[] CompleteState => IndexState.Encode(IndexCheck.Complete<T>());

    public override KvEntry Normalize(KvEntry entry) =>
        EntityVersion.Of(entry.Value.Span) == Version
        && (
            T.Entity.Indexed.AreFixedBy(entry.Value.Span)
            || FindIndexKeys(entry, out _).SequenceEqual(FindIndexKeys(entry, out _))
        )
            ? entry
            : entry with
            {
                Value = T.Entity.KeepUnknown(
                    entry,
                    T.Entity.Encode(T.Entity.Decode(entry), LossPolicy.RefuseStale),
                    Misfit.IgnoreAll
                ),
            };

    public override IEnumerable<KvKey> UniqueValuesIn(KvKey[] entries) =>
        from pair in T.Entity.Indexes.Zip(entries)
        where pair.First.IsUnique
        let values = new KvKey(pair.Second.Utf8[..^pair.First.EntityKeyOf(pair.Second).Length])
        where !UniqueCheck.HasNull(values.Span[pair.First.PrefixLength..])
        select values;

    public override TResult Accept<TResult>(IEntityVisitor<TResult> visitor) => visitor.Visit<T>();

    public override KvKey[]? FindIndexKeys(KvEntry entry, out string? error)
    {
        try
        {
            var entity = T.Entity.Decode(entry);
            var key = T.Entity.KeyOf(entity);
            error = key == entry.Key ? null : $"The properties belong to the key '{key}'.";
            return error is null ? T.Entity.IndexKeysOf(entity, key) : null;
        }
        catch (Exception invalid) when (invalid is not OutOfMemoryException)
        {
            // Constructors and migrations are the user's code, whose messages can contain stored values.
            error =
                invalid is JsonException
                    ? invalid.Message
                    : $"Reading the value threw {invalid.GetType().Name}.";
            return null;
        }
    }

    public override string? FindMismatch(KvEntry entry)
    {
        try
        {
            return T.Entity.FindMismatch(entry);
        }
        catch (Exception invalid) when (invalid is not OutOfMemoryException)
        {
            return $"Reading the members threw {invalid.GetType().Name}.";
        }
    }

    public override KvKey? FindOwnKey(KvEntry entry)
    {
        try
        {
            return entry.Value.Span is [(byte)'{', ..] && T.Entity.FindMismatch(entry) is null
                ? T.Entity.KeyOf(T.Entity.Decode(entry))
                : default(KvKey?);
        }
        catch (Exception invalid) when (invalid is not OutOfMemoryException)
        {
            // The value has another type.
            return null;
        }
    }

    public override async ValueTask<CommitResult?> PrepareWriteAsync(
        IEntityStore store,
        KvBatch batch,
        IndexState state,
        KvKey[] before,
        KvKey[] after
    )
    {
        if (!state.IsKnownTo<T>())
        {
            await EntityWrite.CompleteStateAsync<T>(store, batch, state);
        }

        return await EntityWrite.ClaimAsync<T>(store, batch, before, after);
    }

    public override async ValueTask BuildAsync(
        IKvStore store,
        bool isMigration,
        Action<long, long>? stepped,
        CancellationToken ct
    )
    {
        // A build changes no entity, and needs many commits.
        store = (store as IIndexingStore)?.OutsideTransaction() ?? store;
        HostEntityStore.Register<T>(store);
        var parts = DecoratedStore.Find(store) is IIndexingStore { Tenant: not null } own
            ? await own.SplitAsync(Pattern, ct)
            : [store];
        var (done, first) = ((0L, 0L), default(ExceptionDispatchInfo));
        foreach (var part in parts)
        {
            try
            {
                done = await BuildAsync(
                    (HostEntityStore)HostEntityStore.For<T>(part, ct),
                    isMigration,
                    done,
                    stepped,
                    ct
                );
            }
            catch (Exception failure)
                when (failure is not (OperationCanceledException or StorageException))
            {
                // Invalid data of one tenant must not keep the indexes from the other tenants.
                first ??= ExceptionDispatchInfo.Capture(failure);
            }
        }

        first?.Throw();
    }

    private static async ValueTask<(long, long)> BuildAsync(
        HostEntityStore source,
        bool isMigration,
        (long, long) done,
        Action<long, long>? stepped,
        CancellationToken ct
    )
    {
        var (read, converted) = done;
        var isLeftover = await source.CheckAsync<T>(isWrite: true);
        KeyPartitioner layout;
        do
        {
            layout = (await source.GetLayoutsAsync()).Stored;
            try
            {
                var numbers = layout.Spreads(T.Entity.Pattern) ? layout.AllPartitions() : [0];
                foreach (var number in numbers)
                {
                    await RunAsync(
                        new IndexBuild<T>(source.Open(layout, number), isMigration)
                        {
                            IsOfTenant = source.Tenant is not null,
                            IsLeftover = isLeftover,
                        }
                    );
                }

                foreach (var number in numbers)
                {
                    await IndexCheck.DemandUniqueAsync<T>(source.Open(layout, number));
                }
            }
            catch (Exception failure)
                when (failure is KvWriteException or StorageException && source.IsReplaced(layout))
            {
                // The build starts again in the partitions of the new layout.
            }
        } while (source.IsReplaced(layout));

        return (read, converted);

        async ValueTask RunAsync(IndexBuild<T> build)
        {
            var before = (read, converted);
            while (!source.IsReplaced(layout) && await build.StepAsync() is { } result)
            {
                ct.ThrowIfCancellationRequested();
                if (result.Status is CommitStatus.Rejected or CommitStatus.Unknown)
                {
                    throw new KvWriteException(result);
                }

                (read, converted) = (before.read + build.Read, before.converted + build.Converted);
                stepped?.Invoke(read, converted);
            }
        }
    }
}
