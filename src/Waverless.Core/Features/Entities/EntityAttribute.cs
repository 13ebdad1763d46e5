namespace Waverless.Entities;

/// <summary>
/// Marks a partial class or record as an entity. Each instance is stored under its own key. The
/// source generator adds the members <c>KeyOf</c> and <c>By</c>.
/// </summary>
/// <param name="key">
/// Key pattern that begins with literal text and contains property names in braces, for example
/// <c>booking_{Id}</c> or <c>item_{Shop}_{Number}</c>.
/// </param>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
public sealed class EntityAttribute(string key) : Attribute
{
    /// <summary>Pattern of the keys.</summary>
    public string Key { get; } = key;

    /// <summary>
    /// The <c>JsonSerializerContext</c> that contains the entity type. Null if all properties have
    /// simple types, or are collections and plain classes of such types, which need no context.
    /// </summary>
    /// <value>Default: null.</value>
    public Type? Json { get; set; }

    /// <summary>
    /// Name of the property that is the partition key. The property must be part of the key. Entities with
    /// the same value can be changed and queried together. Null if the type is not partitioned.
    /// </summary>
    /// <value>Default: the setting of the nearest base type that has one, or else null.</value>
    public string? PartitionBy { get; set; }
}
