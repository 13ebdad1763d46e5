using Microsoft.EntityFrameworkCore;
using Waverless.Storage.Postgres.Sql;

namespace Waverless.EntityFrameworkCore;

/// <summary>The changes of a function's context that its code has not tried to save.</summary>
internal sealed class ContextChanges : IUnsavedChanges
{
    private readonly DbContext _context;
    private readonly ContextTransactions _transactions;

    // The entities that are still pending after the last save, and whether that save has written them.
    private HashSet<object>? _attempted;
    private bool _areWritten;
    private int _writesBefore;

    public ContextChanges(
        DbContext context,
        ContextTransactions transactions,
        FunctionDatabase database
    )
    {
        (_context, _transactions) = (context, transactions);
        context.ChangeTracker.StateChanged += (_, change) =>
        {
            if (change.NewState is EntityState.Unchanged or EntityState.Detached)
            {
                _attempted?.Remove(change.Entry.Entity);
            }
        };
        context.SavingChanges += (_, _) => _writesBefore = database.WriteCount;
        context.SavedChanges += (_, saved) =>
            (_attempted, _areWritten) = (
                saved.AcceptAllChangesOnSuccess ? null : FindPending(),
                true
            );
        context.SaveChangesFailed += (_, _) =>
        {
            (_attempted, _areWritten) = (FindPending(), false);
            if (database.WriteCount > _writesBefore)
            {
                database.OnRollback(
                    "A save failed after its interceptors had written keys or messages."
                );
            }
        };
    }

    public bool HasChanges() =>
        !_transactions.IsDisposed
        && _context.ChangeTracker.HasChanges()
        && _attempted?.IsSupersetOf(FindPending()) != true;

    public Task SaveAsync(CancellationToken ct) =>
        _areWritten && _attempted?.Overlaps(FindPending()) == true
            ? throw new InvalidOperationException(
                $"'{_context.GetType().Name}' has unsaved changes, and others that it has saved but not "
                    + "accepted. Call ChangeTracker.AcceptAllChanges() after SaveChanges(false)."
            )
            : _context.SaveChangesAsync(ct);

    private HashSet<object> FindPending() =>
        new(
            _context
                .ChangeTracker.Entries()
                .Where(entry => entry.State != EntityState.Unchanged)
                .Select(entry => entry.Entity),
            ReferenceEqualityComparer.Instance
        );
}
