using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using Waverless.Kv;

namespace Waverless.Entities.Keys;

/// <summary>Builds the keys of entities and indexes. Used by generated code.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EntityKeyWriter
{
    internal KeyBuffer Buffer { get; } = new();

    /// <summary>Returns the value that keys and indexes contain for a strongly typed id.</summary>
    /// <param name="type">Declared type of the id.</param>
    /// <param name="id">The id, or null.</param>
    public static object? Unwrap(
        [DynamicallyAccessedMembers(TypedId.Members)] Type type,
        object? id
    ) => TypedId.Require(type).ValueOf(id);

    /// <summary>Appends text without changes.</summary>
    /// <param name="text">The text.</param>
    public EntityKeyWriter Literal(string text)
    {
        Buffer.Write(text);
        return this;
    }

    /// <summary>
    /// Appends a part of an entity's key. The result contains only the characters <c>A-Z a-z 0-9
    /// -</c>, so that it matches <c>{}</c> in a key pattern.
    /// </summary>
    /// <typeparam name="TValue">Type of the value.</typeparam>
    /// <param name="value">The value.</param>
    public EntityKeyWriter Part<TValue>(TValue value)
    {
        KeyPart.Write(Buffer, value);
        return this;
    }

    /// <summary>Appends an indexed value. The keys then sort in the order of the values.</summary>
    /// <typeparam name="TValue">Type of the value.</typeparam>
    /// <param name="value">The value. Null comes before all others.</param>
    public EntityKeyWriter Value<TValue>(TValue value)
    {
        IndexValue.Write(Buffer, value);
        return this;
    }

    /// <summary>Returns the key.</summary>
    /// <typeparam name="T">Type of the entity.</typeparam>
    public EntityKey<T> ToKey<T>()
        where T : class, IEntity<T> => new(Buffer.ToKey());
}
