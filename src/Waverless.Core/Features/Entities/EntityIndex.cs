using System.Collections.Immutable;
using System.ComponentModel;
using Waverless.Entities.Keys;
using Waverless.Entities.Storing;
using Waverless.Kv;

namespace Waverless.Entities;

/// <summary>
/// An index of an entity type. The key of an index entry consists of the indexed values and the
/// entity's key. The value of the entry is a copy of the entity, so a page of results needs only one
/// scan.
/// </summary>
/// <typeparam name="T">Type of the entity.</typeparam>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EntityIndex<T>
    where T : class, IEntity<T>
{
    private readonly Action<T, EntityKeyWriter> _values;
    private readonly Type[] _types;
    private string _area = "";

    /// <summary>Creates an index that detects changes of the types of its properties.</summary>
    /// <param name="properties">Names of the properties in the order of the index.</param>
    /// <param name="types">
    /// Types of the properties. <see cref="StringComparer"/> for text that ignores case.
    /// </param>
    /// <param name="values">Appends the values of the properties to a key.</param>
    public EntityIndex(string[] properties, Type[] types, Action<T, EntityKeyWriter> values)
    {
        Properties = [.. properties];
        _types = types;
        _values = values;
    }

    /// <summary>Whether a write fails if another entity has the same values.</summary>
    public bool IsUnique { get; init; }

    /// <summary>Whether the migration of the type copies all properties of the index unchanged.</summary>
    public bool IsCopiedByMigration { get; init; }

    /// <summary>Whether the generator added the index for queries with a partition key.</summary>
    public bool IsImplicit { get; init; }

    /// <summary>Hash of the defaults, JSON names and formulas of the properties. Null for none.</summary>
    public string? Code { get; init; }

    /// <summary>Types of the properties. Empty in an index that only sorts the results of a query.</summary>
    internal IReadOnlyList<Type> Types => _types;

    internal int PrefixLength => PrefixBytes.Length;

    internal IndexEncoding Encoding => field ??= IndexEncoding.Of(Name, _types, Code);

    internal ImmutableArray<string> Properties { get; }

    /// <summary>
    /// Name of the index. A migration that copies the indexed values continues the earlier type's index.
    /// </summary>
    internal string Name =>
        field ??=
            (IsCopiedByMigration ? T.Migration?.FindEarlierIndex(Properties) : null)
            ?? VersionedName;

    /// <summary>
    /// The properties, and the version number if the entity type has a migration, because a migration
    /// can change the indexed values.
    /// </summary>
    internal string VersionedName =>
        string.Join('+', Properties)
        + (T.Migration is { } migration ? $".{migration.Version}" : "");

    /// <summary>Common prefix of all keys in this index.</summary>
    internal string Prefix => $"{_area}{Name}/";

    private byte[] PrefixBytes => field ??= System.Text.Encoding.UTF8.GetBytes(Prefix);

    internal void SetArea(string area) => _area = area;

    /// <summary>Returns the key of the entity to which an entry of this index belongs.</summary>
    internal ReadOnlySpan<byte> EntityKeyOf(KvKey entry) =>
        IndexValue.Skip(entry.Span[PrefixBytes.Length..], Properties.Length);

    /// <summary>Returns the key of the index entry for an entity.</summary>
    internal KvKey KeyOf(T entity, KvKey key)
    {
        var writer = new EntityKeyWriter();
        writer.Buffer.Write(PrefixBytes);
        _values(entity, writer);
        writer.Buffer.Write(key.Span);
        return writer.Buffer.ToKey();
    }

    /// <summary>Returns the encoded values of an entity without truncating text.</summary>
    internal ReadOnlySpan<byte> WholeValuesOf(T entity)
    {
        var writer = new EntityKeyWriter { Buffer = { KeepsLongText = true } };
        _values(entity, writer);
        return writer.Buffer.Written;
    }
}
