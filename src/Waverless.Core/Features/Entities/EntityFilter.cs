using Waverless.Entities.Keys;
using Waverless.Entities.Queries;

namespace Waverless.Entities;

/// <summary>
/// A condition for the entities of a query, created by a comparison such as <c>Booking.By.Room ==
/// "2"</c>.
/// </summary>
/// <typeparam name="T">Type of the entity.</typeparam>
public sealed class EntityFilter<T>
    where T : class, IEntity<T>
{
    internal EntityFilter(string property, Comparison comparison, byte[] value)
    {
        Property = property;
        Comparison = comparison;
        Value = value;
    }

    internal string Property { get; }

    internal Comparison Comparison { get; }

    /// <summary>The encoded value.</summary>
    internal byte[] Value { get; }

    /// <summary>The value of a comparison before it was encoded.</summary>
    internal object? Operand { get; init; }

    /// <summary>The encoded value without truncation.</summary>
    internal byte[] WholeValue =>
        field ??=
            Operand is string && Value.Length > IndexText.BytesKept
                ? IndexValue.Encode(Operand, keepsLongText: true)
                : Value;

    internal bool Matches(T entity)
    {
        var value = T.Entity.WholeValueOf(entity, Property);
        var order = value.SequenceCompareTo(WholeValue);
        return Comparison switch
        {
            Comparison.Equal => order == 0,
            Comparison.StartsWith => value.StartsWith(Value),
            _ when value[0] == IndexValue.Null => false,
            Comparison.Less => order < 0,
            Comparison.AtMost => order <= 0,
            Comparison.Greater => order > 0,
            _ => order >= 0,
        };
    }
}
