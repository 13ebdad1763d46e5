using System.Text;
using Waverless.Kv;

namespace Waverless.Entities.Storing;

/// <summary>
/// Stored record that lists the indexes of an entity type, including indexes that are being built.
/// </summary>
/// <remarks>
/// An entity write commits only if this record is unchanged. A program can update only the indexes
/// that it declares. Its writes therefore remove all other indexes from this record. The same
/// applies to an index with another <see cref="IndexEncoding"/>.
/// </remarks>
/// <param name="Revision">Revision of the record. Null if it does not exist.</param>
/// <param name="Names">
/// Names of the indexes, followed by their encodings. Names of indexes that are being built begin with
/// <c>?</c>.
/// </param>
internal sealed record IndexState(ulong? Revision, IReadOnlyList<string> Names)
{
    private const char Building = '?';

    // Entity type for which IsKnownTo last returned true. The result is cached because many commits
    // check the same IndexState.
    private object? _knownTo;
    private byte[]? _stored;

    /// <summary>Names of the indexes that are complete or are being built.</summary>
    public IEnumerable<string> Indexes =>
        Names
            .Select(line => line.TrimStart(Building))
            .Where(name => name is not ['=' or '#', ..])
            .Distinct();

    /// <summary>Reads the record. An earlier state with the same content saves the parsing.</summary>
    public static async ValueTask<IndexState> ReadAsync(
        IEntityStore store,
        KvKey key,
        IndexState? earlier = null
    )
    {
        if (await store.GetAsync(key) is not { } entry)
        {
            return new IndexState(null, []);
        }

        if (earlier?._stored is { } stored && entry.Value.Span.SequenceEqual(stored))
        {
            return earlier.Revision == entry.Number
                ? earlier
                : earlier with
                {
                    Revision = entry.Number,
                };
        }

        var text = Encoding.UTF8.GetString(entry.Value.Span);
        return new IndexState(entry.Number, text.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            _stored = entry.Value.ToArray(),
        };
    }

    public static byte[] Encode(IEnumerable<string> names) =>
        Encoding.UTF8.GetBytes(string.Join('\n', names));

    /// <summary>
    /// Returns an index name with the prefix that marks the index as still being built.
    /// </summary>
    public static string Unfinished(string index) => Building + index;

    /// <summary>Returns the lines that hold for a mix of the entities of several partitions.</summary>
    public static IEnumerable<string> CommonTo(IReadOnlyList<IndexState> states)
    {
        var (names, encodings) = (new List<string>(), new List<string>());
        foreach (
            var name in states[0]
                .Names.Where(name =>
                    name is [not (Building or '='), ..] && states.All(state => state.Contains(name))
                )
        )
        {
            var all = states.Select(state => state.EncodingOf(name)).ToList();
            var merged = all.Aggregate(
                (one, other) =>
                    other is null
                        ? null
                        : one?.Merge(
                            other,
                            one.IsSampled || other.IsSampled || one.Code != other.Code
                        )
            );
            if (merged is not null || all.TrueForAll(encoding => encoding is null))
            {
                names.Add(name);
                encodings.AddRange(merged is null ? [] : [merged.Line]);
            }
        }

        return names.Concat(encodings);
    }

    /// <summary>Returns the line that states that all entities have a version.</summary>
    public static string Migrated(int version) => $"#{version}";

    /// <summary>Returns whether an index contains all entities.</summary>
    public bool Contains(string index) => Names.Contains(index);

    /// <summary>Returns whether an index is complete or is being built.</summary>
    public bool IsListed(string index) => Contains(index) || Contains(Unfinished(index));

    /// <summary>Returns the recorded encoding of an index. Null if there is none.</summary>
    public IndexEncoding? EncodingOf(string index) =>
        Names.FirstOrDefault(line => IndexEncoding.Describes(line, index)) is { } found
            ? IndexEncoding.Parse(found)
            : null;

    /// <summary>
    /// Returns whether this record exists in the store and lists only indexes that
    /// <typeparamref name="T"/> declares, each with its current encoding.
    /// </summary>
    public bool IsKnownTo<T>()
        where T : class, IEntity<T>
    {
        if (ReferenceEquals(_knownTo, T.Entity))
        {
            return true;
        }

        var parts = T.Entity.Parts.Count(IsListed);
        var indexes = T.Entity.Indexes.Where(index => IsListed(index.Name)).ToList();
        if (
            Revision is null
            || parts + indexes.Count != Names.Count
            || !indexes.TrueForAll(index => EncodingOf(index.Name)?.Covers(index.Encoding) == true)
        )
        {
            return false;
        }

        _knownTo = T.Entity;
        return true;
    }

    /// <summary>Makes the batch commit only if the stored index state is unchanged.</summary>
    public void Require(KvBatch batch, KvKey key) => batch.Require(key, Revision);
}
