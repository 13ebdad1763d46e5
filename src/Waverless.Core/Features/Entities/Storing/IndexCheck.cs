using System.Text.Json;
using Waverless.Entities.Maintenance;
using Waverless.Kv;

namespace Waverless.Entities.Storing;

/// <summary>Decides whether this program can use the stored entries of an index.</summary>
/// <remarks>
/// For an index without a recorded <see cref="IndexEncoding"/>, entries are compared with the entities
/// that they contain. Queries and writes compare a sample, and an index build compares all entries.
/// </remarks>
internal static class IndexCheck
{
    private const int EntriesPerQuery = 32;
    private const int EntriesPerWrite = 250;

    /// <summary>Returns the state in which all indexes of a type are complete.</summary>
    public static IReadOnlyList<string> Complete<T>()
        where T : class, IEntity<T> =>
        [.. T.Entity.Parts, .. T.Entity.Indexes.Select(index => index.Encoding.Line)];

    /// <summary>Returns whether a query can read an index. Requests a build if one is needed.</summary>
    public static async ValueTask<bool> CanReadAsync<T>(IEntityStore store, EntityIndex<T> index)
        where T : class, IEntity<T>
    {
        var state = await IndexState.ReadAsync(store, T.Entity.StateKey);
        var isComplete = state.Contains(index.Name);
        if (isComplete && state.Contains(index.Encoding.Line))
        {
            return true;
        }

        var stored = state.EncodingOf(index.Name);
        var isVerified = stored is { IsSampled: false } && stored.Code == index.Encoding.Code;
        var canRead =
            isComplete
            && (stored ?? index.Encoding).Merge(index.Encoding, isSampled: false) is not null;
        if (canRead && !isVerified)
        {
            var finding = await CompareAsync(store, index, EntriesPerQuery);
            canRead = finding == Finding.Equal;
        }

        // Without a state, no entity method has written the keys, and other writes maintain no index.
        if (state.Revision is not null && !(canRead && isVerified))
        {
            store.RequestBuild(EntityKind<T>.Instance);
        }

        return canRead;
    }

    /// <summary>Throws if a build has added entities with the same values to a unique index.</summary>
    /// <exception cref="KvWriteException">The message names two of the entities.</exception>
    public static async ValueTask DemandUniqueAsync<T>(IEntityStore store)
        where T : class, IEntity<T>
    {
        foreach (var index in T.Entity.Indexes.Where(index => index.IsUnique))
        {
            var (previous, values) = (default(KvKey), default(KvKey));
            await foreach (var entry in store.ScanAllAsync(KvRange.Prefix(index.Prefix)))
            {
                var own = new KvKey(entry.Key.Utf8[..^index.EntityKeyOf(entry.Key).Length]);

                // A value can pass to another entity between two pages.
                if (
                    own == values
                    && !UniqueCheck.HasNull(own.Span[index.PrefixLength..])
                    && await store.GetAsync(previous) is not null
                )
                {
                    var (first, second) = (
                        new KvKey(previous.Utf8[own.Utf8.Length..]),
                        new KvKey(entry.Key.Utf8[own.Utf8.Length..])
                    );
                    var names = string.Join(" and ", index.Properties);
                    throw new KvWriteException(
                        CommitResult.ConditionFailed(UniqueCheck.Condition) with
                        {
                            Reason =
                                $"'{first}' and '{second}' have the same {names}, although the index of "
                                + $"{typeof(T).Name} is unique. Change or delete one of these entities.",
                        }
                    );
                }

                (previous, values) = (entry.Key, own);
            }
        }
    }

    /// <summary>Returns whether each listed index is known to have the current encoding.</summary>
    public static bool IsVerified<T>(IndexState state)
        where T : class, IEntity<T> =>
        T.Entity.Indexes.All(index =>
            state.EncodingOf(index.Name) is { } stored
                ? !stored.IsSampled && stored.Covers(index.Encoding)
                : !state.IsListed(index.Name)
        );

    /// <summary>
    /// Returns the lines of a state that remain true when this program writes, with current encodings.
    /// </summary>
    /// <param name="store">Store of the entities.</param>
    /// <param name="state">The stored state.</param>
    /// <param name="isThorough">Whether to compare all entries instead of a sample.</param>
    public static async ValueTask<IReadOnlyList<string>> ReviseAsync<T>(
        IEntityStore store,
        IndexState state,
        bool isThorough
    )
        where T : class, IEntity<T>
    {
        var parts = T.Entity.Parts.Where(state.IsListed).ToList();
        var encodings = new List<string>();
        foreach (var index in T.Entity.Indexes.Where(index => state.IsListed(index.Name)))
        {
            if (await ReviseAsync(store, state, index, isThorough) is { } encoding)
            {
                encodings.Add(encoding.Line);
            }
            else
            {
                parts.Remove(index.Name);
            }
        }

        return
        [
            .. parts.Select(part => state.Contains(part) ? part : IndexState.Unfinished(part)),
            .. encodings,
        ];
    }

    /// <summary>Returns the encoding to record. Null if the index must be rebuilt.</summary>
    private static async ValueTask<IndexEncoding?> ReviseAsync<T>(
        IEntityStore store,
        IndexState state,
        EntityIndex<T> index,
        bool isThorough
    )
        where T : class, IEntity<T>
    {
        var stored = state.EncodingOf(index.Name);
        if (
            stored is not null
            && stored.Code == index.Encoding.Code
            && !(stored.IsSampled && isThorough)
        )
        {
            return stored.Merge(index.Encoding, stored.IsSampled);
        }

        var finding = await CompareAsync(store, index, isThorough ? null : EntriesPerWrite);
        return finding == Finding.Different
            ? null
            : (stored ?? index.Encoding).Merge(index.Encoding, finding == Finding.SampleEqual);
    }

    /// <summary>Compares the entries of an index with the entities that they contain.</summary>
    /// <param name="store">Store of the entities.</param>
    /// <param name="index">The index.</param>
    /// <param name="sample">Number of entries to compare. Null for all.</param>
    private static async ValueTask<Finding> CompareAsync<T>(
        IEntityStore store,
        EntityIndex<T> index,
        int? sample
    )
        where T : class, IEntity<T>
    {
        // The first entries can be nulls, which have the same key in every encoding.
        var range = KvRange.Prefix(index.Prefix, sample ?? int.MaxValue) with
        {
            Reverse = true,
        };
        while (true)
        {
            var page = await store.ScanAsync(range);
            if (!page.Entries.All(entry => IsCurrent(index, entry)))
            {
                return Finding.Different;
            }

            if (page.Next is not { } next)
            {
                return Finding.Equal;
            }

            if (sample is not null)
            {
                return Finding.SampleEqual;
            }

            range = range.ContinueAt(next);
        }
    }

    private static bool IsCurrent<T>(EntityIndex<T> index, KvEntry entry)
        where T : class, IEntity<T>
    {
        try
        {
            var entity = T.Entity.Decode(entry);
            return index.KeyOf(entity, T.Entity.KeyOf(entity)) == entry.Key;
        }
        catch (Exception invalid) when (invalid is JsonException or ArgumentNullException)
        {
            return false;
        }
    }

    private enum Finding
    {
        Equal,
        SampleEqual,
        Different,
    }
}
