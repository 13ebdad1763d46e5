using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;
using Npgsql;
using Waverless.EntityFrameworkCore.Relational;
using Waverless.Storage.Postgres.Sql;

namespace Waverless.EntityFrameworkCore;

/// <summary>The changes of a function's context that its code has not tried to save.</summary>
internal sealed class ContextChanges : IUnsavedChanges
{
    private readonly DbContext _context;
    private readonly ContextTransactions _transactions;
    private readonly RunDatabase _database;

    // The entities that have changed since the last save. A disposed context cannot list them.
    private readonly HashSet<object> _changed = new(ReferenceEqualityComparer.Instance);

    // The entities that are still pending after the last save, and whether that save has written them.
    private HashSet<object>? _attempted;
    private bool _areWritten;
    private int _writesBefore;

    // The entities that were pending at a rollback to a savepoint. They can belong to either side of it.
    private HashSet<object>? _undone;

    // Saves that have begun without succeeding or failing. EF Core reports neither cancellations nor the
    // exceptions of interceptors.
    private int _unfinished;

    public ContextChanges(DbContext context, ContextTransactions transactions, RunDatabase database)
    {
        (_context, _transactions, _database) = (context, transactions, database);
        context.ChangeTracker.Tracked += (_, change) => Track(change.Entry);
        context.ChangeTracker.StateChanged += (_, change) => Track(change.Entry);
        context.SavingChanges += (_, _) =>
        {
            BeginChange();
            _unfinished++;
        };
        context.SavedChanges += (_, saved) =>
            EndSave(
                saved.AcceptAllChangesOnSuccess ? null : FindPending(_context),
                areWritten: true
            );
        context.SaveChangesFailed += (_, failed) =>
        {
            // The later statements of a batch fail in its reader, which no interceptor reports.
            (transactions.Database as ContextDatabase)?.OnFailed(failed.Exception);
            if (MayBePartial(failed.Exception))
            {
                database.OnPartialSave(
                    isConflict: failed.Exception is DbUpdateConcurrencyException
                );
            }

            EndSave(FindPending(_context), areWritten: false);
            if (database.WriteCount > _writesBefore)
            {
                database.OnRollback(
                    "A save failed after keys or messages had been written for its changes."
                );
            }
        };
    }

    public bool IsFinished => _transactions.IsDisposed && _changed.Count == 0 && _unfinished == 0;

    public static HashSet<object> FindPending(DbContext context) =>
        new(
            context.ChangeTracker.Entries().Where(IsPending).Select(entry => entry.Entity),
            ReferenceEqualityComparer.Instance
        );

    public void OnUndone() => _undone = _transactions.IsDisposed ? null : FindPending(_context);

    public bool HasChanges()
    {
        if (_unfinished > 0)
        {
            _database.OnRollback(
                "A save was cancelled, or rejected by an interceptor, or was not awaited."
            );
        }

        return _transactions.IsDisposed
            ? _changed.Count > 0
            : _context.ChangeTracker.HasChanges()
                && _attempted?.IsSupersetOf(FindPending(_context)) != true;
    }

    public Task SaveAsync(CancellationToken ct) =>
        _unfinished > 0 ? Task.CompletedTask
        : _transactions.IsDisposed
            ? throw new InvalidOperationException(
                $"'{_context.GetType().Name}' was disposed with unsaved changes. Call SaveChanges first."
            )
        : _undone?.Overlaps(FindPending(_context)) == true
            ? throw new InvalidOperationException(
                $"'{_context.GetType().Name}' still has changes from before RollbackToSavepoint. Call "
                    + "ChangeTracker.Clear() to discard them, or SaveChanges to keep them."
            )
        : _areWritten && _attempted?.Overlaps(FindPending(_context)) == true
            ? throw new InvalidOperationException(
                $"'{_context.GetType().Name}' has unsaved changes, and others that it has saved but not "
                    + "accepted. Call ChangeTracker.AcceptAllChanges() after SaveChanges(false)."
            )
        : _context.SaveChangesAsync(ct);

    private static bool IsPending(EntityEntry entry) => entry.State != EntityState.Unchanged;

    private static bool HasOneStatement(IEntityType type) =>
        type.GetTableMappings().Count() == 1
        && (
            type.GetInsertStoredProcedure()
            ?? type.GetUpdateStoredProcedure()
            ?? type.GetDeleteStoredProcedure()
        )
            is null;

    /// <summary>Returns whether the transaction can continue with some rows of a failed save.</summary>
    /// <remarks>After an error of PostgreSQL, it continues only from an earlier savepoint.</remarks>
    private bool MayBePartial(Exception failure) =>
        _transactions is { Database: not null, IsWaiting: false }
        && failure.InnerException is not PostgresException
        && !(_context.Database.AutoSavepointsEnabled && _transactions.SupportsSavepoints)
        && _context.ChangeTracker.Entries().Where(IsPending).ToList() is [var first, .. var others]
        && (others is not [] || !HasOneStatement(first.Metadata));

    private void Track(EntityEntry entry)
    {
        if (entry.State is EntityState.Unchanged or EntityState.Detached)
        {
            _attempted?.Remove(entry.Entity);
            _undone?.Remove(entry.Entity);
            _changed.Remove(entry.Entity);
            return;
        }

        BeginChange();
        _changed.Add(entry.Entity);
    }

    private void BeginChange()
    {
        if (_changed.Count == 0 && _unfinished == 0)
        {
            _writesBefore = _database.WriteCount;
        }
    }

    private void EndSave(HashSet<object>? pending, bool areWritten)
    {
        (_attempted, _areWritten, _unfinished) = (
            pending,
            areWritten,
            Math.Max(0, _unfinished - 1)
        );
        _changed.Clear();
    }
}
