using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using Waverless.Entities.Keys;
using Waverless.Entities.Queries;
using Waverless.Kv;

namespace Waverless.Entities;

/// <summary>
/// An indexed property of an entity. The entity's generated class <c>By</c> provides one instance for
/// each indexed property.
/// </summary>
/// <typeparam name="T">Type of the entity.</typeparam>
public abstract class EntityField<T>
    where T : class, IEntity<T>
{
    private protected EntityField(string name) => Name = name;

    /// <summary>Name of the property.</summary>
    public string Name { get; }

    /// <summary>Whether comparisons ignore the case of letters.</summary>
    public bool IgnoresCase { get; init; }

    /// <summary>Returns the name of the property.</summary>
    public override string ToString() => Name;
}

/// <summary>
/// An indexed property of an entity. Comparisons such as <c>Booking.By.Room == "2"</c> create
/// filters for queries.
/// </summary>
/// <remarks>
/// The operators accept a nullable field, because after the comparison <c>By.Note == null</c> the
/// compiler treats <c>By.Note</c> as possibly null.
/// </remarks>
/// <typeparam name="T">Type of the entity.</typeparam>
/// <typeparam name="TValue">Type of the property.</typeparam>
/// <param name="name">Name of the property.</param>
public sealed class EntityField<T, TValue>(string name) : EntityField<T>(name)
    where T : class, IEntity<T>
{
    private static readonly TypedId? Id = TypedId.Of(typeof(TValue));

    /// <summary>
    /// Selects the entities whose property equals the given value. If the value is null, selects the
    /// entities whose property is null.
    /// </summary>
    /// <param name="field">The property.</param>
    /// <param name="value">The value.</param>
    public static EntityFilter<T> operator ==(
        [AllowNull] EntityField<T, TValue> field,
        TValue value
    ) => Filter(field, Comparison.Equal, value);

    /// <summary>Not supported, because indexes cannot be used for "not equal" queries.</summary>
    /// <param name="field">The property.</param>
    /// <param name="value">The value.</param>
    [Obsolete("Indexes do not support '!='. Pass a lambda to Where.", error: true)]
    public static EntityFilter<T> operator !=(EntityField<T, TValue> field, TValue value) =>
        throw new NotSupportedException("Indexes do not support '!='.");

    /// <summary>
    /// Selects the entities whose property is less than the given value. Entities whose property is
    /// null are never selected.
    /// </summary>
    /// <param name="field">The property.</param>
    /// <param name="value">The limit.</param>
    public static EntityFilter<T> operator <(
        [AllowNull] EntityField<T, TValue> field,
        TValue value
    ) => Filter(field, Comparison.Less, value);

    /// <summary>Selects the entities whose property is greater than the given value.</summary>
    /// <param name="field">The property.</param>
    /// <param name="value">The limit.</param>
    public static EntityFilter<T> operator >(
        [AllowNull] EntityField<T, TValue> field,
        TValue value
    ) => Filter(field, Comparison.Greater, value);

    /// <summary>
    /// Selects the entities whose property is less than or equal to the given value. Entities whose
    /// property is null are never selected.
    /// </summary>
    /// <param name="field">The property.</param>
    /// <param name="value">The limit.</param>
    public static EntityFilter<T> operator <=(
        [AllowNull] EntityField<T, TValue> field,
        TValue value
    ) => Filter(field, Comparison.AtMost, value);

    /// <summary>
    /// Selects the entities whose property is greater than or equal to the given value.
    /// </summary>
    /// <param name="field">The property.</param>
    /// <param name="value">The limit.</param>
    public static EntityFilter<T> operator >=(
        [AllowNull] EntityField<T, TValue> field,
        TValue value
    ) => Filter(field, Comparison.AtLeast, value);

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public override bool Equals(object? obj) => ReferenceEquals(this, obj);

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public override int GetHashCode() => Name.GetHashCode(StringComparison.Ordinal);

    private static EntityFilter<T> Filter(
        EntityField<T, TValue>? field,
        Comparison comparison,
        TValue value
    )
    {
        ArgumentNullException.ThrowIfNull(field);
        if (value is null && comparison != Comparison.Equal)
        {
            throw new ArgumentNullException(
                nameof(value),
                $"{typeof(T).Name}.{field.Name} can be compared with null only by using '=='."
            );
        }

        var operand =
            field.IgnoresCase && value is string text ? text.ToUpperInvariant()
            : Id is null ? value
            : Id.ValueOf(value);
        return new EntityFilter<T>(field.Name, comparison, IndexValue.Encode(operand))
        {
            Operand = operand,
        };
    }
}
