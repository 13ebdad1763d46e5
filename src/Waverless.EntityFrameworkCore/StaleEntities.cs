using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Waverless.EntityFrameworkCore;

/// <summary>Splits a batch whose later events would get outdated entities from a shared context.</summary>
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
            ContextTransactions.Of(eventData.Context)?.Database?.Batch
                is { Only: null, Visited: not null } batch
            && eventData.Context!.ChangeTracker.Entries().Any()
        )
        {
            batch.TrySplit();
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
