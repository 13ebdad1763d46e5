using System.Globalization;
using Waverless.Entities.Keys;
using Waverless.Entities.Maintenance;
using Waverless.Entities.Storing;
using Waverless.Kv;

namespace Waverless.Entities.Queries;

/// <summary>A query for one page of entities whose values are text, as an operator enters them.</summary>
/// <param name="Index">Properties of the index that sorts the entities. Empty to sort by key.</param>
/// <param name="Equal">Values of the first properties of the index.</param>
/// <param name="From">Smallest value of the next property. Null for no limit.</param>
/// <param name="To">Largest value of the next property. Null for no limit.</param>
/// <param name="PartitionKey">Null for all partition keys.</param>
/// <param name="After">Cursor of the previous page. Null or empty for the first page.</param>
/// <param name="Limit">Maximum number of entities.</param>
internal sealed record TextQuery(
    IReadOnlyList<string> Index,
    IReadOnlyList<string> Equal,
    string? From,
    string? To,
    string? PartitionKey,
    string? After,
    int Limit
)
{
    /// <summary>Reads a page with the planner and the encodings of typed queries.</summary>
    /// <exception cref="ArgumentException">A value or the cursor does not fit the index.</exception>
    /// <exception cref="InvalidOperationException">The index cannot be read.</exception>
    public ValueTask<(EntityRow[] Rows, string? Next)> ReadAsync(
        EntityKind kind,
        IKvStore store,
        CancellationToken ct
    ) => kind.Accept(new Reader(this, new(store, ct)));

    private async ValueTask<(EntityRow[] Rows, string? Next)> ReadAsync<T>(IEntitySource source)
        where T : class, IEntity<T>
    {
        var query = new EntityQuery<T>(
            source,
            new([.. FiltersOf<T>()], [.. Index], IsAcross: true)
        );
        var page = await query.PageAfterAsync(After, Limit);
        return (
            [
                .. page.Items.Select(one => new EntityRow(
                    T.Entity.KeyOf(one),
                    one,
                    T.Entity.ToJson(one)
                )),
            ],
            page.Next
        );
    }

    private IEnumerable<EntityFilter<T>> FiltersOf<T>()
        where T : class, IEntity<T>
    {
        var types =
            T.Entity.Indexes.FirstOrDefault(one => one.Properties.SequenceEqual(Index))?.Types
            ?? [];
        (int, Comparison, string? Text)[] conditions =
        [
            .. Equal.Select((text, at) => (at, Comparison.Equal, (string?)text)),
            (Equal.Count, Comparison.AtLeast, From),
            (Equal.Count, Comparison.AtMost, To),
        ];
        foreach (var (at, comparison, text) in conditions.Where(one => one.Text is not null))
        {
            var value =
                at < types.Count
                    ? Parse(Index[at], types[at], text!)
                    : throw new ArgumentException(
                        $"No property is left for '{text}'. Name an index with more properties."
                    );
            yield return new(Index[at], comparison, IndexValue.Encode(value)) { Operand = value };
        }

        if (PartitionKey is not null)
        {
            yield return T.Entity.Partition is { } own
                ? own.FilterOf(Parse(own.Property, own.ValueType, PartitionKey))
                : throw new ArgumentException(
                    $"{typeof(T).Name} has no partition key. Omit the key."
                );
        }
    }

    private static object Parse(string property, Type declared, string text)
    {
        var (type, culture) = (
            Nullable.GetUnderlyingType(declared) ?? declared,
            CultureInfo.InvariantCulture
        );
        try
        {
            return type switch
            {
                { IsEnum: true } => Enum.Parse(type, text, ignoreCase: true),
                _ when TypedId.Of(type) is { } id => id.ValueOf(id.FromValue(text))
                    ?? throw new FormatException(),
                _ when type == typeof(StringComparer) => text.ToUpperInvariant(),
                _ when type == typeof(DateTime) || type == typeof(DateTimeOffset) =>
                    DateTimeOffset.Parse(text, culture, DateTimeStyles.AssumeUniversal),
                _ when type == typeof(TimeOnly) => TimeOnly.Parse(text, culture),
                _ when type == typeof(TimeSpan) => TimeSpan.Parse(text, culture),
                // The default styles would read 1,5 as 15.
                _ when type == typeof(decimal) => decimal.Parse(text, NumberStyles.Float, culture),
                _ when type == typeof(double) => double.Parse(text, NumberStyles.Float, culture),
                _ when type == typeof(float) => float.Parse(text, NumberStyles.Float, culture),
                _ => TypedId.ParseValue(text, type),
            };
        }
        catch (Exception invalid)
            when (invalid is FormatException or OverflowException or ArgumentException)
        {
            throw new ArgumentException(
                $"'{text}' is not valid for {property}; expected a value of type {type.Name}.",
                invalid
            );
        }
    }

    private sealed class Reader(TextQuery query, HostEntityStore source)
        : IEntityVisitor<ValueTask<(EntityRow[], string?)>>
    {
        public ValueTask<(EntityRow[], string?)> Visit<T>()
            where T : class, IEntity<T> => query.ReadAsync<T>(source);
    }
}

/// <summary>An entity with its key and its JSON in the current version.</summary>
internal readonly record struct EntityRow(KvKey Key, object Entity, byte[] Json);
