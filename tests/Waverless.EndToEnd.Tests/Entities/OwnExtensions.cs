using Waverless.Entities;
using Waverless.Kv;
using Waverless.Runtime;

#pragma warning disable IDE0060, IDE0130 // Only the signatures and the foreign namespace matter.
namespace Customer.Extensions;

internal static class OwnExtensions
{
    public static string TrySaveAsync<T>(
        this IKvStore store,
        T entity,
        CancellationToken ct = default
    ) => "own";

    public static string TrySaveAsync<T>(
        this FunctionContext context,
        T entity,
        TimeSpan? lifetime
    ) => "own";

    public static string TryAddAsync<T>(this IKvStore store, T entity) => "own";

    public static string TryUpdateAsync<T>(
        this IKvStore store,
        EntityKey<T> key,
        Func<T, T> change,
        int tries = 1
    )
        where T : class, IEntity<T> => "own";

    public static string EnsureCommittedAsync(
        this ValueTask<CommitResult> write,
        string what = ""
    ) => "own";

    public static string Where<T>(this EntityQuery<T> query, Func<T, bool> predicate)
        where T : class, IEntity<T> => "own";
}
