using System.Collections.Immutable;
using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Entities.Json;
using Waverless.Entities.Keys;
using Waverless.Entities.Storing;
using Waverless.Kv;
using Waverless.Serialization;

namespace Waverless.Entities;

/// <summary>Describes how the instances of a type are stored. Created by generated code.</summary>
/// <typeparam name="T">Type of the entity.</typeparam>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EntityType<T>
    where T : class, IEntity<T>
{
    private readonly Func<T, EntityKey<T>> _keyOf;
    private readonly JsonTypeInfo<T> _json;

    /// <summary>Creates the description of a type.</summary>
    /// <param name="pattern">Pattern of the keys, for example <c>booking_{}</c>.</param>
    /// <param name="keyOf">Returns the key of an instance.</param>
    /// <param name="json">JSON metadata of the type.</param>
    /// <param name="indexes">The indexes.</param>
    public EntityType(
        string pattern,
        Func<T, EntityKey<T>> keyOf,
        JsonTypeInfo<T> json,
        params EntityIndex<T>[] indexes
    )
    {
        ArgumentNullException.ThrowIfNull(pattern);
        Pattern = KeyPattern.Parse(pattern);
        Range = KvRange.Prefix(new KvKey(Pattern.LiteralPrefix.ToArray()));
        Indexes = [.. indexes];
        _keyOf = keyOf;
        _json = json;
        var area = IndexKeys.Prefix + pattern.Replace("{}", "*", StringComparison.Ordinal) + "/";
        IndexPattern = KeyPattern.Parse(area + "{*}");
        Area = area;
        GuardPrefix = area + IndexKeys.Guards;
        StateKey = area + IndexKeys.State;
        BuildKey = area + IndexKeys.Build;
        foreach (var index in indexes)
        {
            index.SetArea(area);
        }
    }

    /// <summary>The partition key. Null if the type is not partitioned.</summary>
    public EntityPartition<T>? Partition { get; init; }

    /// <summary>The get-only state of a type with a JSON context. Null if the type has none.</summary>
    public GetOnlyMembers? GetOnly { get; init; }

    internal KeyPattern Pattern { get; }

    /// <summary>
    /// Key range that contains all entities of this type. The range can also contain other keys with
    /// the same prefix.
    /// </summary>
    internal KvRange Range { get; }

    /// <summary>Pattern of all keys that the indexes use.</summary>
    internal KeyPattern IndexPattern { get; }

    /// <summary>Prefix of all keys that the indexes use, including removed indexes.</summary>
    internal string Area { get; }

    /// <summary>Prefix of the keys that <see cref="UniqueCheck"/> writes.</summary>
    internal string GuardPrefix { get; }

    /// <summary>Key of the <see cref="IndexState"/>.</summary>
    internal KvKey StateKey { get; }

    /// <summary>Key with the progress of an <see cref="IndexBuild{T}"/>.</summary>
    internal KvKey BuildKey { get; }

    internal ImmutableArray<EntityIndex<T>> Indexes { get; }

    /// <summary>
    /// Names of the type's indexes, followed by the entity version if the type has a migration. An
    /// example of a version is <c>#2</c>. The list is saved in <see cref="IndexState"/> once all
    /// stored entities are indexed and migrated.
    /// </summary>
    /// <remarks>
    /// The list is computed lazily, because the migration may be initialized after the constructor
    /// runs.
    /// </remarks>
    internal IReadOnlyList<string> Parts =>
        field ??=
            Version == EntityVersion.First
                ? [.. Indexes.Select(index => index.Name)]
                : [.. Indexes.Select(index => index.Name), IndexState.Migrated(Version)];

    /// <summary>
    /// Names under which this and earlier versions of the type may have stored indexes. They include the
    /// name with the version for each index, because earlier releases always used that name.
    /// </summary>
    internal IEnumerable<string> AllIndexNames =>
        Indexes
            .SelectMany(index => (string[])[index.Name, index.VersionedName])
            .Concat(T.Migration?.EarlierIndexNames() ?? []);

    /// <summary>Version of the entities that this program writes.</summary>
    internal static int Version => T.Migration?.Version ?? EntityVersion.First;

    internal IndexedMembers Indexed =>
        field ??= new(_json, Indexes.SelectMany(index => index.Properties));

    internal JsonTypeInfo<T> Contract => _json;

    internal ValueShape? Shape => Codec.Shape;

    private EntityCodec<T> Codec => field ??= new EntityCodec<T>(_json, GetOnly);

    /// <summary>
    /// Returns whether an entry that was read from <see cref="Range"/> is an entity of this type.
    /// </summary>
    /// <remarks>
    /// Keys of another type can match the pattern: <c>order-line-2</c> matches <c>order-{}</c>. The value
    /// of such a key does not lead back to the key.
    /// </remarks>
    internal bool IsEntity(KvEntry entry)
    {
        if (!Pattern.Matches(entry.Key.Span))
        {
            return false;
        }

        if (KeyOwnership.ContainsKeyParts(Pattern, entry))
        {
            return true;
        }

        try
        {
            return KeyOf(Decode(entry)) == entry.Key
                || (
                    !KeyOwnership.CanBeForeign(Pattern, entry.Key.Span)
                    && KeyOf(Read(entry, null)) == entry.Key
                );
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // A damaged entity must still fail the read, so only a key that could be foreign is skipped.
            return !KeyOwnership.CanBeForeign(Pattern, entry.Key.Span);
        }
    }

    /// <summary>Returns whether an entry belongs to another type whose keys match the pattern.</summary>
    internal bool IsForeign(KvEntry entry) =>
        KeyOwnership.CanBeForeign(Pattern, entry.Key.Span)
        && EntityVersion.Of(entry.Value.Span) <= Version
        && !IsEntity(entry);

    internal KvKey KeyOf(T entity) => _keyOf(entity).Key;

    /// <summary>Returns the keys of an entity's index entries, in the order of the indexes.</summary>
    internal KvKey[] IndexKeysOf(T entity, KvKey key)
    {
        var keys = Indexes.IsEmpty ? [] : new KvKey[Indexes.Length];
        entity = Indexed.HasConverted
            ? Codec.Read(Codec.Write(entity, LossPolicy.Ignore))!
            : entity;
        for (var index = 0; index < keys.Length; index++)
        {
            keys[index] = Indexes[index].KeyOf(entity, key);
        }

        return keys;
    }

    /// <summary>Returns the encoding of a property in <c>By</c> without truncating text.</summary>
    internal ReadOnlySpan<byte> WholeValueOf(T entity, string property)
    {
        foreach (var index in Indexes)
        {
            if (index.Properties.IndexOf(property) is >= 0 and var at)
            {
                var rest = IndexValue.Skip(index.WholeValuesOf(entity), at);
                return rest[..(rest.IndexOf(IndexValue.End) + 1)];
            }
        }

        return property == Partition?.Property
            ? IndexValue.Encode(Partition.ValueOf(entity), keepsLongText: true)
            : throw new InvalidOperationException(
                $"{typeof(T).Name}.{property} has no index. Add [Index]."
            );
    }

    internal byte[] Encode(T entity, LossPolicy losses)
    {
        var json = Codec.Write(entity, losses);
        return Version == EntityVersion.First ? json : EntityVersion.Add(json, Version);
    }

    /// <summary>Returns the JSON that this program would write for an entry, without the version.</summary>
    internal byte[] ToCurrentJson(KvEntry entry) => ToJson(Decode(entry));

    internal byte[] ToJson(T entity) => Codec.Write(entity, LossPolicy.Ignore);

    /// <summary>Compares the members of a readable entity with the type of its version.</summary>
    internal string? FindMismatch(KvEntry entry) =>
        EntityVersion.Of(entry.Value.Span) < Version
            ? T.Migration!.FindMismatch(entry)
            : Codec.FindMismatch(EntityVersion.Without(entry.Value.Span));

    /// <summary>Returns new JSON with the members of the stored entity that its type does not have.</summary>
    /// <exception cref="JsonException">The members have no place in the new JSON.</exception>
    internal byte[] KeepUnknown(in KvEntry stored, byte[] json, Predicate<string>? isLeftover)
    {
        if (EntityVersion.Of(stored.Value.Span) < Version)
        {
            return T.Migration!.KeepUnknown(stored, json, isLeftover);
        }

        try
        {
            return Codec.KeepUnknown(EntityVersion.Without(stored.Value.Span), json, isLeftover);
        }
        catch (MisfitException misfit)
        {
            throw new MisfitException(
                $"The {typeof(T).Name} '{stored.Key}' was not saved. {misfit.Message}"
            );
        }
    }

    /// <summary>Reads an entity to find its key or its index entries, even if members are missing.</summary>
    /// <inheritdoc cref="Read" path="/exception"/>
    internal T Decode(in KvEntry entry) => Read(entry, Misfit.IgnoreAll);

    /// <summary>Reads an entity, and converts it if an earlier version of the program wrote it.</summary>
    /// <param name="entry">The stored entity.</param>
    /// <param name="isLeftover">Accepts an unknown member beside a missing one. Null accepts none.</param>
    /// <exception cref="JsonException">
    /// The value is not JSON of this type, or was written by a later version of the program.
    /// </exception>
    internal T Read(in KvEntry entry, Predicate<string>? isLeftover)
    {
        var version = EntityVersion.Of(entry.Value.Span);
        if (version > Version)
        {
            throw new JsonException(
                $"A later version of this program wrote '{entry.Key}'. The value has version "
                    + $"{version} of {typeof(T).Name}, but this program supports versions up to {Version}. "
                    + "Update this program."
            );
        }

        if (version < Version)
        {
            return T.Migration!.Convert(entry, isLeftover);
        }

        T? entity;
        try
        {
            entity = Codec.Read(EntityVersion.Without(entry.Value.Span), isLeftover);
        }
        catch (MisfitException misfit)
        {
            throw new MisfitException(
                $"The key '{entry.Key}' does not fit {typeof(T).Name}. {misfit.Message}"
            );
        }
        catch (JsonException invalid)
        {
            throw new JsonException(
                $"The key '{entry.Key}' does not contain a valid {typeof(T).Name}. Add a migration, or "
                    + $"correct or erase the key. {invalid.Message}",
                invalid.Path,
                invalid.LineNumber,
                invalid.BytePositionInLine,
                invalid
            );
        }

        return entity
            ?? throw new JsonException(
                $"The key '{entry.Key}' contains null; expected JSON for {typeof(T).Name}."
            );
    }
}
