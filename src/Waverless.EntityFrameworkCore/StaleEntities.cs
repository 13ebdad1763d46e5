using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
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
            ContextTransactions.Of(eventData.Context)?.Database?.Batch
                is { Only: null, Visited: not null } batch
            && eventData.Context!.ChangeTracker.Entries().Any()
            && !batch.TrySplit()
        )
        {
            // A split would repeat the function's calls. Several statements need only one reload.
            batch.BeforeNext -= eventData.Context.ReloadTracked;
            batch.BeforeNext += eventData.Context.ReloadTracked;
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

/// <summary>Updates the entities that a context tracks.</summary>
internal static class TrackedEntities
{
    /// <summary>Reads the rows of the entities again, and keeps their unsaved changes.</summary>
    public static void ReloadTracked(this DbContext context, EventBatch batch)
    {
        // After a failure, the transaction is rolled back.
        if (batch.HasFailed || !IsUsedBy(context, batch))
        {
            return;
        }

        // An owned entity in a JSON column has no row, and EF Core cannot query it by its key.
        var entries = context.ChangeTracker.Entries().Where(one => !one.Metadata.IsMappedToJson());
        var deleted = new List<EntityEntry>();
        foreach (var entry in entries.ToList())
        {
            if (entry.State == EntityState.Unchanged)
            {
                if (!TryReload(entry))
                {
                    deleted.Add(entry);
                }
            }
            else if (entry.State == EntityState.Modified && entry.GetDatabaseValues() is { } row)
            {
                // The old token lets the save notice that the changes are based on an older row.
                foreach (
                    var property in entry.Properties.Where(one =>
                        !one.IsModified && !one.Metadata.IsConcurrencyToken && !one.Metadata.IsKey()
                    )
                )
                {
                    property.OriginalValue = property
                        .Metadata.GetValueComparer()
                        .Snapshot(row[property.Metadata]);
                    property.CurrentValue = row[property.Metadata];
                    property.IsModified = false;
                }
            }
        }

        // Dependents that have moved to another principal now have their new keys, and stay tracked.
        deleted.ForEach(entry => entry.State = EntityState.Detached);
    }

    // If the row is missing, EntityEntry.Reload makes the next save delete the entity's dependents.
    private static bool TryReload(EntityEntry entry)
    {
        if (entry.GetDatabaseValues() is not { } row)
        {
            return false;
        }

        entry.CurrentValues.SetValues(row);
        entry.OriginalValues.SetValues(row);
        entry.State = EntityState.Unchanged;
        return true;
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
