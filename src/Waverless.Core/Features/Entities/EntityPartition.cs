using System.ComponentModel;
using System.Globalization;
using System.Text;
using Waverless.Apps;
using Waverless.Entities.Keys;
using Waverless.Entities.Queries;
using Waverless.Kv;

namespace Waverless.Entities;

/// <summary>The property that is the partition key of an entity. Created by generated code.</summary>
/// <typeparam name="T">Type of the entity.</typeparam>
/// <param name="property">Name of the property.</param>
/// <param name="type">Type of the property.</param>
/// <param name="placeholder">Position of the property among the parts of the key, starting at 0.</param>
/// <param name="get">Returns the value of the property.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EntityPartition<T>(
    string property,
    Type type,
    int placeholder,
    Func<T, object> get
)
    where T : class, IEntity<T>
{
    internal string Property => property;

    /// <summary>The type of the property, or of the value in a strongly typed id.</summary>
    internal Type ValueType => TypedId.Of(type)?.ValueType ?? type;

    internal PartitionRule Rule => new(T.Entity.Pattern, placeholder);

    /// <summary>Whether the entities of one partition key have adjacent keys.</summary>
    internal bool IsFirst => placeholder == 0;

    /// <summary>Returns the partition key for a value of the property, in normal form.</summary>
    internal static string KeyOf(object? value)
    {
        var buffer = new KeyBuffer();
        KeyPart.Write(buffer, value);
        return Encoding.ASCII.GetString(buffer.Written);
    }

    /// <summary>Returns the partition key in the key of an entity.</summary>
    internal string KeyIn(ReadOnlySpan<byte> key) =>
        T.Entity.Pattern.TryCapture(key, placeholder, out var value)
            ? Encoding.ASCII.GetString(key[value])
            : "";

    /// <summary>Returns the smallest range that contains all entities of a partition key.</summary>
    internal KvRange RangeOf(string key)
    {
        if (!IsFirst)
        {
            return T.Entity.Range;
        }

        var pattern = T.Entity.Pattern;
        byte[] prefix =
        [
            .. pattern.LiteralPrefix,
            .. Encoding.ASCII.GetBytes(key),
            .. pattern.Tokens.Length > 2 ? pattern.Tokens[2].Literal : [],
        ];
        return pattern.PlaceholderCount > 1
            ? KvRange.Prefix(new KvKey(prefix))
            : new KvRange(new KvKey(prefix), new KvKey((byte[])[.. prefix, 0]), int.MaxValue);
    }

    internal object ValueOf(T entity) => get(entity);

    /// <summary>Returns the value that a partition key encodes. Null for truncated text.</summary>
    /// <exception cref="InvalidOperationException">No value of the property has this key.</exception>
    internal object? Parse(string key)
    {
        var kind = ValueType;
        if (kind == typeof(string) && KeyPart.Read(Encoding.ASCII.GetBytes(key)) is null)
        {
            return null;
        }

        var invariant = CultureInfo.InvariantCulture;
        var text = PartitionKeyText.Display(key);
        object? value =
            kind == typeof(string) ? text
            : kind == typeof(Guid) ? (Guid.TryParse(key, out var id) ? id : null)
            : kind == typeof(DateOnly)
                ? (DateOnly.TryParse(key, invariant, out var date) ? date : null)
            : decimal.TryParse(key, NumberStyles.AllowLeadingSign, invariant, out var number)
                ? number
            : null;
        return value is not null && KeyOf(value) == key
            ? value
            : throw new InvalidOperationException(
                $"No {typeof(T).Name} can have the function's partition key '{text}'. Take the key from a "
                    + $"value of type {type.Name}, set KeyType in PartitionBy, or add "
                    + $"Where({typeof(T).Name}.By.{property} == ...)."
            );
    }

    /// <summary>Returns the filter that selects the entities with a value.</summary>
    internal EntityFilter<T> FilterOf(object value) =>
        new(property, Comparison.Equal, IndexValue.Encode(value)) { Operand = value };
}
