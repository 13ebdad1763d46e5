using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Entities.Maintenance;
using Waverless.Entities.Shapes;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Tenancy;

namespace Waverless.Entities.Storing;

/// <summary>Access to the entities in all partitions of an app, from a function or from host code.</summary>
internal interface IEntitySource
{
    /// <summary>Partition key of the invocation. Null for host code and invocations without one.</summary>
    string? PartitionKey { get; }

    /// <summary>The caller's view, once the node is ready. Null if the app has no tenants.</summary>
    TenantView? Tenant { get; }

    /// <summary>The app's gate while its layout is changing. Null in a function, which runs again.</summary>
    LayoutGate? ChangingGate => null;

    /// <summary>Held during each change in a function. Null outside functions.</summary>
    Gate? ChangeLock => null;

    /// <summary>Whether reads and writes pass through the user's own store.</summary>
    bool IsDecorated => false;

    /// <summary>Checks that <see cref="PartitionKey"/> is of the kind that partitions a type.</summary>
    /// <exception cref="InvalidOperationException">The key is of another kind.</exception>
    void CheckKeyKind(KeyPattern entities, string type, string property)
    {
        // Only functions have a key.
    }

    /// <summary>The entity types of the app. Null for a store that belongs to no node.</summary>
    AppEntities? Entities { get; }

    /// <summary>Waits until the node's store is open.</summary>
    ValueTask OpenAsync() => default;

    ValueTask<KvEntry?> GetAsync(KvKey key);

    /// <summary>Returns whether a key has started the function, and has since got an unread value.</summary>
    ValueTask<bool> HasUnseenValueAsync(KvKey key) => new(false);

    ValueTask<AppLayouts> GetLayoutsAsync();

    /// <summary>Returns a partition.</summary>
    /// <param name="layout">Layout of the stored data.</param>
    /// <param name="number">Number of the partition.</param>
    /// <param name="isDetached">Whether to read outside the function's transaction.</param>
    IEntityStore Open(KeyPartitioner layout, int number, bool isDetached = false);
}

internal static class EntitySourceChanges
{
    // A decorator of the store can change other entities during a change.
    private static readonly AsyncLocal<Gate?> Held = new();

    /// <summary>Compares a type with its record, and returns the rule for leftover members.</summary>
    /// <param name="source">Source of the entities.</param>
    /// <param name="isWrite">Whether the type's members must be recorded before the method returns.</param>
    /// <param name="key">Key of the entity. Empty for all entities of the app.</param>
    /// <exception cref="System.Text.Json.JsonException">The type has an undeclared change.</exception>
    public static ValueTask<Predicate<string>?> CheckAsync<T>(
        this IEntitySource source,
        bool isWrite,
        KvKey key = default
    )
        where T : class, IEntity<T>
    {
        var shape = source.Entities?.ShapeOf(EntityKind<T>.Instance, key);
        return shape is null || shape.IsChecked(isWrite)
            ? new(shape?.IsLeftover)
            : CheckNowAsync(source, shape, isWrite);

        static async ValueTask<Predicate<string>?> CheckNowAsync(
            IEntitySource source,
            EntityShape shape,
            bool isWrite
        )
        {
            await source.OpenAsync();
            await shape.CheckAsync(isWrite);
            return shape.IsLeftover;
        }
    }

    /// <summary>Runs an operation that reads entities and then writes them.</summary>
    public static ValueTask<T> ChangeAsync<TState, T>(
        this IEntitySource source,
        TState state,
        Func<TState, ValueTask<T>> change
    )
    {
        return source.ChangeLock is { } exclusive && Held.Value != exclusive
            ? ChangeAloneAsync(exclusive, source.IsDecorated, state, change)
            : source.ChangingGate.RepeatAsync(state, change);

        static async ValueTask<T> ChangeAloneAsync(
            Gate exclusive,
            bool isDecorated,
            TState state,
            Func<TState, ValueTask<T>> change
        )
        {
            await exclusive.EnterNestedAsync(CancellationToken.None);
            try
            {
                if (isDecorated)
                {
                    Held.Value = exclusive;
                }

                return await change(state);
            }
            finally
            {
                exclusive.Exit();
            }
        }
    }
}
