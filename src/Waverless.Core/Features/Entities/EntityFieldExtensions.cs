using Waverless.Entities.Keys;
using Waverless.Entities.Queries;
using Waverless.Kv;

namespace Waverless.Entities;

/// <summary>Filters for indexed properties of type <see cref="string"/>.</summary>
public static class EntityFieldExtensions
{
    /// <summary>Selects the entities whose property begins with the given text.</summary>
    /// <typeparam name="T">Type of the entity.</typeparam>
    /// <typeparam name="TText">Type of the property, which is a string.</typeparam>
    /// <param name="field">The property, for example <c>Booking.By.Room</c>.</param>
    /// <param name="prefix">The text. An empty text selects all values except null.</param>
    /// <exception cref="ArgumentException">
    /// The text is longer than the 100 bytes that an index keeps.
    /// </exception>
    public static EntityFilter<T> StartsWith<T, TText>(
        this EntityField<T, TText> field,
        string prefix
    )
        where T : class, IEntity<T>
        where TText : IEquatable<string>?
    {
        ArgumentNullException.ThrowIfNull(field);
        ArgumentNullException.ThrowIfNull(prefix);
        var encoded = new KeyBuffer();
        encoded.Write(IndexValue.Present);
        return IndexText.Write(encoded, field.IgnoresCase ? prefix.ToUpperInvariant() : prefix)
            ? new EntityFilter<T>(field.Name, Comparison.StartsWith, encoded.Written.ToArray())
            : throw new ArgumentException(
                $"The prefix for {typeof(T).Name}.{field.Name} is longer than the "
                    + $"{IndexText.BytesMax} bytes that an index keeps. Use a shorter prefix.",
                nameof(prefix)
            );
    }

    /// <summary>Selects the entities that also meet a condition that uses no index.</summary>
    /// <param name="query">The query.</param>
    /// <param name="predicate">
    /// The condition. Can be called several times for an entity, and in parallel for several partitions.
    /// </param>
    public static EntityQuery<T> Where<T>(this EntityQuery<T> query, in Func<T, bool> predicate)
        where T : class, IEntity<T>
    {
        ArgumentNullException.ThrowIfNull(query);
        return query.WithPredicate(predicate);
    }
}
