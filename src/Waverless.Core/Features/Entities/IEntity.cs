using System.ComponentModel;

namespace Waverless.Entities;

/// <summary>
/// An entity type, which defines its own keys, JSON format and indexes. The source generator implements this
/// interface for types with <see cref="EntityAttribute"/>.
/// </summary>
/// <typeparam name="T">The type itself.</typeparam>
public interface IEntity<T>
    where T : class, IEntity<T>
{
    /// <summary>Describes how instances of the type are stored.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    static abstract EntityType<T> Entity { get; }

    /// <summary>
    /// Converts entities that earlier versions of the program have stored. Null if the type needs no
    /// migration.
    /// </summary>
    static virtual EntityMigration<T>? Migration => null;
}
