using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Waverless.Events;

namespace Waverless.EntityFrameworkCore;

/// <summary>Keeps the later events of a batch from getting a shared context's outdated entities.</summary>
/// <remarks>Statements such as <c>ExecuteUpdate</c> change rows, but not the tracked entities.</remarks>
internal sealed class StaleEntities : IDbCommandInterceptor
{
    public static StaleEntities Instance { get; } = new();

    public InterceptionResult<int> NonQueryExecuting(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<int> result
    )
    {
        if (
            ContextTransactions.Of(eventData.Context)?.Database
                is { Batch: { Only: null, Visited: not null } batch }
            && eventData.Context!.ChangeTracker.Entries().Any()
            && !batch.TrySplit()
        )
        {
            // The function has made a call. Several statements need only one check.
            batch.BeforeNext -= eventData.Context.ThrowIfTracking;
            batch.BeforeNext += eventData.Context.ThrowIfTracking;
        }

        return result;
    }

    public ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    ) => new(NonQueryExecuting(command, eventData, result));
}

internal static class TrackedEntities
{
    /// <summary>Fails a batch whose context still tracks entities. Its events then run alone.</summary>
    public static void ThrowIfTracking(this DbContext context, EventBatch batch)
    {
        // After a failure, the transaction is rolled back.
        if (!batch.HasFailed && IsUsedBy(context, batch) && context.ChangeTracker.Entries().Any())
        {
            throw new InvalidOperationException(
                $"The next event of the batch could get outdated entities from {context.GetType().Name}, "
                    + "because a statement such as ExecuteUpdate has changed rows. Use AsNoTracking, "
                    + "or call ChangeTracker.Clear() before the next event."
            );
        }
    }

    private static bool IsUsedBy(DbContext context, EventBatch batch)
    {
        try
        {
            return ContextTransactions.Of(context)?.Database?.Batch == batch;
        }
        catch (ObjectDisposedException)
        {
            // The context has belonged to one event.
            return false;
        }
    }
}
