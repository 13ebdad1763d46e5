using System.Collections.Immutable;
using Waverless.Entities.Storing;
using Waverless.Tenancy;

namespace Waverless.Entities.Queries;

/// <summary>The clauses of a query.</summary>
/// <param name="Filters">The conditions.</param>
/// <param name="Order">Names of the properties that sort the result.</param>
/// <param name="IsDescending">Whether the largest value comes first.</param>
/// <param name="IsAcross">Whether the query ignores the partition key of the function.</param>
internal readonly record struct QueryDefinition<T>(
    ImmutableArray<EntityFilter<T>> Filters,
    ImmutableArray<string> Order,
    bool IsDescending = false,
    bool IsAcross = false
)
    where T : class, IEntity<T>
{
    /// <summary>The conditions that use no index.</summary>
    public ImmutableArray<Func<T, bool>> Predicates { get; init; } = [];

    /// <summary>Finds the partition key and the index of the query.</summary>
    /// <param name="source">Source of the entities.</param>
    /// <param name="count">Maximum number of entries that the query needs.</param>
    /// <param name="cursor">Position after which to start. Null or empty for the beginning.</param>
    /// <exception cref="InvalidOperationException">The partition key or an index is missing.</exception>
    public async ValueTask<EntityScan<T>> OpenAsync(
        IEntitySource source,
        long count,
        string? cursor = null
    )
    {
        var (filters, key) = (Filters, (string?)null);
        var tenant = source.Tenant is null ? null : await FindTenantAsync(source);
        if (T.Entity.Partition is { } partition)
        {
            key = FindKey(partition.Property);
            if (tenant is not null && (key ?? tenant) != tenant)
            {
                return new(source, new QueryPlan<T>(null, default), count);
            }

            if (key is null && (!IsAcross || tenant is not null))
            {
                key = tenant ?? source.PartitionKey ?? throw MissingKey(partition.Property);
                source.CheckKeyKind(T.Entity.Pattern, typeof(T).Name, partition.Property);
                var value = partition.Parse(key) ?? await FindValueAsync(source, partition, key);
                filters = filters.Add(partition.FilterOf(value ?? key));
                if (value is null)
                {
                    return new(
                        source,
                        QueryPlan<T>.Create(filters, Order, IsDescending, key) with
                        {
                            Range = default,
                        },
                        count
                    );
                }
            }
        }

        var plan = QueryPlan<T>.Create(filters, Order, IsDescending, key);
        plan = Predicates.IsEmpty
            ? plan
            : plan with
            {
                Predicates = plan.Predicates.AddRange(Predicates),
            };
        plan = IsAcross ? plan with { IsAcross = true } : plan;
        return new(source, string.IsNullOrEmpty(cursor) ? plan : plan.After(cursor), count);
    }

    private string? FindKey(string property) =>
        Filters.FirstOrDefault(one =>
            one.Property == property && one.Comparison == Comparison.Equal
        )
            is { } filter
            ? EntityPartition<T>.KeyOf(filter.Operand)
            : null;

    /// <summary>Reads the text of a truncated partition key from an entity. Null if there is none.</summary>
    private static async ValueTask<object?> FindValueAsync(
        IEntitySource source,
        EntityPartition<T> partition,
        string key
    )
    {
        var plan = new QueryPlan<T>(null, partition.RangeOf(key), key);
        var scan = new EntityScan<T>(source, plan, partition.IsFirst ? 1 : long.MaxValue);
        while (await scan.ReadAsync() is { } entries)
        {
            foreach (var entry in entries)
            {
                if (partition.KeyIn(entry.Key.Span) == key)
                {
                    return partition.ValueOf(T.Entity.Decode(entry));
                }
            }
        }

        return null;
    }

    /// <summary>Returns the tenant to filter by. Null if the keys contain no tenant.</summary>
    private static async ValueTask<string?> FindTenantAsync(IEntitySource source)
    {
        await source.GetLayoutsAsync();
        var view = source.Tenant!;
        return view.DemandEntities(T.Entity.Pattern, typeof(T).Name) != KeyClass.Named
            || view.Caller.IsAcross
                ? null
            : T.Entity.Partition is { } own && !view.Classes.Named.Any(own.Rule.ConflictsWith)
                ? view.Caller.Key
            : throw view.Refusal(
                $"The keys '{T.Entity.Pattern}' contain the tenant, but {typeof(T).Name} does not name it. "
                    + "Set PartitionBy in [Entity]."
            );
    }

    private static InvalidOperationException MissingKey(string property) =>
        new(
            $"{typeof(T).Name} is partitioned by {property}, but the query has no partition key. Add "
                + $"Where({typeof(T).Name}.By.{property} == ...) or AcrossPartitions(), or run the query in "
                + "a function with a partition key."
        );
}
