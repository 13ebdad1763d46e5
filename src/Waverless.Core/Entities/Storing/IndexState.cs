using System.Text;
using Waverless.Kv;

namespace Waverless.Entities.Storing;

/// <summary>
/// Stored record that lists the indexes of an entity type, including indexes that are being built.
/// </summary>
/// <remarks>
/// An entity write commits only if this record is unchanged. A program can update only the indexes
/// that it declares. Its writes therefore remove all other indexes from this record.
/// </remarks>
/// <param name="Revision">Revision of the record. Null if it does not exist.</param>
/// <param name="Names">Names of the indexes. Those that are being built begin with <c>?</c>.</param>
internal sealed record IndexState(ulong? Revision, IReadOnlyList<string> Names)
{
    private const char Building = '?';

    // Entity type for which IsKnownTo last returned true. The result is cached because many commits
    // check the same IndexState.
    private object? _knownTo;

    public static async ValueTask<IndexState> ReadAsync(IEntityStore store, KvKey key) =>
        await store.GetAsync(key) is { } entry
            ? new IndexState(
                entry.Number,
                Encoding
                    .UTF8.GetString(entry.Value.Span)
                    .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            )
            : new IndexState(null, []);

    public static byte[] Encode(IEnumerable<string> names) =>
        Encoding.UTF8.GetBytes(string.Join('\n', names));

    /// <summary>
    /// Returns an index name with the prefix that marks the index as still being built.
    /// </summary>
    public static string Unfinished(string index) => Building + index;

    /// <summary>Returns whether an index contains all entities.</summary>
    public bool Contains(string index) => Names.Contains(index);

    /// <summary>
    /// Returns the items of <see cref="Names"/> that refer to one of the given indexes, whether the
    /// index is complete or still being built.
    /// </summary>
    public IEnumerable<string> KnownTo(IEnumerable<string> indexes) =>
        Names.IntersectBy(indexes, name => name.TrimStart(Building));

    /// <summary>
    /// Returns whether this record exists in the store and lists only indexes that
    /// <typeparamref name="T"/> declares.
    /// </summary>
    public bool IsKnownTo<T>()
        where T : class, IEntity<T>
    {
        if (ReferenceEquals(_knownTo, T.Entity))
        {
            return true;
        }

        if (Revision is null || KnownTo(T.Entity.Parts).Count() < Names.Count)
        {
            return false;
        }

        _knownTo = T.Entity;
        return true;
    }

    /// <summary>Makes the batch commit only if the stored index state is unchanged.</summary>
    public void Require(KvBatch batch, KvKey key)
    {
        if (Revision is { } revision)
        {
            batch.RequireRevision(key, revision);
        }
        else
        {
            batch.RequireAbsent(key);
        }
    }
}
