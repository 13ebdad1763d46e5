using System.Collections.Immutable;

namespace Waverless.Entities;

/// <summary>
/// Adds an index to an entity. Queries can filter and sort by the indexed properties. Apply the
/// attribute to a property to index that property, or to the class to index several properties. A query
/// can compare the leading properties for equality, and sort by the properties that follow.
/// </summary>
/// <param name="properties">
/// Names of the properties in index order. Empty if the attribute is applied to a property.
/// </param>
[AttributeUsage(
    AttributeTargets.Class | AttributeTargets.Property,
    AllowMultiple = true,
    Inherited = false
)]
public sealed class IndexAttribute(params string[] properties) : Attribute
{
    /// <summary>Names of the properties in the order of the index.</summary>
    public ImmutableArray<string> Properties { get; } = [.. properties];

    /// <summary>
    /// Whether a write fails if another entity has the same values. Entities with a null value are exempt.
    /// </summary>
    /// <value>Default: false.</value>
    public bool IsUnique { get; set; }

    /// <summary>
    /// Whether all indexes that contain this text property ignore the case of its letters. Valid only on
    /// a property.
    /// </summary>
    /// <value>Default: false.</value>
    public bool IgnoreCase { get; set; }
}
