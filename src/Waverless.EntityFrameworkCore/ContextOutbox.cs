using System.Diagnostics.CodeAnalysis;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Waverless.Concurrency;
using Waverless.Kv.Messages;

namespace Waverless.EntityFrameworkCore;

/// <summary>Stores the work of host code in the transaction of one context.</summary>
/// <remarks>
/// The interceptors that precede a save run before its transaction or savepoint begins. Their work is
/// buffered, and is stored only if the save succeeds.
/// </remarks>
internal sealed class ContextOutbox(IRelationalConnection connection) : IHostTransaction
{
    private readonly List<OutboxEntry> _buffered = [];
    private readonly Gate _turn = new(concurrency: 1, queueMax: int.MaxValue);
    private IWorkOutbox? _outbox;

    // Number of saves whose interceptors are running. An interceptor can save again.
    private int _depth;

    // The context's own setting, while a save must have a transaction for the buffered work.
    private AutoTransactionBehavior? _replaced;
    private bool _isStored;

    // The changed entities of the last save that had work, until that save succeeds.
    private HashSet<object>? _announced;

    public object? Identity => Transaction ?? (_depth > 0 ? this : null);

    private object? Transaction =>
        (object?)connection.CurrentTransaction?.GetDbTransaction()
        ?? Enlistment.EnlistedTransaction
        ?? Enlistment.CurrentAmbientTransaction;

    private ITransactionEnlistmentManager Enlistment => (ITransactionEnlistmentManager)connection;

    /// <summary>Waits in a synchronous save.</summary>
    [SuppressMessage(
        "Usage",
        "VSTHRD002:Avoid problematic synchronous waits",
        Justification = "The caller has chosen SaveChanges, and the work uses no synchronization context."
    )]
    public static void Wait(Task storing) => storing.GetAwaiter().GetResult();

    public Task AddAsync(
        IWorkOutbox outbox,
        IReadOnlyList<OutboxEntry> entries,
        CancellationToken ct
    )
    {
        if (_depth == 0)
        {
            return UseAsync(() => outbox.AddAsync(connection.DbConnection, entries, ct), ct);
        }

        lock (_buffered)
        {
            _outbox = outbox;
            _buffered.AddRange(entries);
            return Task.CompletedTask;
        }
    }

    public async Task<List<OutboxEntry>> ReadAsync(IWorkOutbox outbox, string subject)
    {
        List<OutboxEntry> found = _depth > 0 ? [.. _buffered] : [];
        await UseAsync(
            async () => found.AddRange(await outbox.ReadAsync(connection.DbConnection, subject)),
            default
        );
        return found;
    }

    /// <summary>Discards the work of an earlier save that has failed.</summary>
    public void DiscardFailed()
    {
        if (_depth == 0)
        {
            Clear();
        }
    }

    public void BeginInterceptors()
    {
        DiscardFailed();
        _depth++;
    }

    public void EndInterceptors()
    {
        _depth--;
        if (_buffered.Count > 0)
        {
            _announced = new(FindChanged(), ReferenceEqualityComparer.Instance);
        }
        else if (_depth == 0 && _announced?.Overlaps(FindChanged()) == true)
        {
            throw new InvalidOperationException(
                "The work that interceptors had enqueued for these changes was discarded when their save "
                    + "failed. Clear domain events only after a successful save, or begin with a new context."
            );
        }

        if (_buffered.Count > 0 && Transaction is null)
        {
            _replaced ??= connection.Context.Database.AutoTransactionBehavior;
            connection.Context.Database.AutoTransactionBehavior = AutoTransactionBehavior.Always;
        }
    }

    /// <summary>Stores the buffered work in the save's own transaction, again after each retry.</summary>
    public Task OnCommittingAsync(CancellationToken ct) =>
        _replaced is null ? Task.CompletedTask : StoreAsync(ct);

    /// <summary>Stores the buffered work if the save had no transaction of its own.</summary>
    public async Task OnSavedAsync()
    {
        // The rows have been written, so a cancellation must not omit their work.
        if (_buffered.Count > 0 && !_isStored)
        {
            await StoreAsync(CancellationToken.None).ConfigureAwait(false);
        }

        _announced = null;
        Clear();
    }

    private IEnumerable<object> FindChanged() =>
        connection
            .Context.ChangeTracker.Entries()
            .Where(entry => entry.State != EntityState.Unchanged)
            .Select(entry => entry.Entity);

    private Task StoreAsync(CancellationToken ct)
    {
        _isStored = true;
        return UseAsync(() => _outbox!.AddAsync(connection.DbConnection, _buffered, ct), ct);
    }

    private void Clear()
    {
        if (_replaced is { } own)
        {
            connection.Context.Database.AutoTransactionBehavior = own;
        }

        (_replaced, _isStored) = (null, false);
        _buffered.Clear();
    }

    private async Task UseAsync(Func<Task> use, CancellationToken ct)
    {
        CallerContext.Leave();
        if (connection.CurrentTransaction is not null)
        {
            // Opening would replace a lost connection by one without the transaction.
            await use();
            return;
        }

        await _turn.EnterAsync(ct);
        try
        {
            Open();
            try
            {
                await use();
            }
            finally
            {
                await connection.CloseAsync();
            }
        }
        finally
        {
            _turn.Exit();
        }
    }

    // A TransactionScope without asynchronous flow exists only on the calling thread.
    private void Open() => connection.Open();
}
