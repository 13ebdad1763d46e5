using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace Waverless.EntityFrameworkCore.Sharing;

/// <summary>Keeps sends and the operations of other tasks apart on one connection. Thread-safe.</summary>
/// <remarks>
/// A send is refused during another task's query, save or commit. Those wait for a send that has begun.
/// </remarks>
/// <param name="inner">The detector of EF Core. Null if the application has replaced this service.</param>
internal sealed class ContextUse(IConcurrencyDetector? inner) : IConcurrencyDetector
{
    // The transaction whose interceptors are the calling code, after its commit or rollback.
    private static readonly AsyncLocal<Guid> Ended = new();

    private readonly Lock _gate = new();
    private TaskCompletionSource? _sent;
    private int _sends;
    private IDbContextTransaction? _ending;

    /// <summary>Whether another task runs a query or save.</summary>
    public bool IsBusy
    {
        get
        {
            using var locked = _gate.EnterScope();
            try
            {
                inner?.EnterCriticalSection().Dispose();
                return false;
            }
            catch (InvalidOperationException)
            {
                return true;
            }
        }
    }

    /// <summary>Lets the later interceptors of a commit or rollback send work.</summary>
    public static void OnEnded(Guid transaction) => Ended.Value = transaction;

    public ConcurrencyDetectorCriticalSectionDisposer EnterCriticalSection()
    {
        while (true)
        {
            Task sent;
            lock (_gate)
            {
                if (_sent is null)
                {
                    inner?.EnterCriticalSection();
                    return new(this);
                }

                sent = _sent.Task;
            }

            ContextOutbox.Wait(sent);
        }
    }

    public void ExitCriticalSection()
    {
        using var locked = _gate.EnterScope();
        inner?.ExitCriticalSection();
    }

    /// <summary>Returns false if another task uses or ends the transaction.</summary>
    public bool TryBeginSend(IDbContextTransaction transaction)
    {
        using var locked = _gate.EnterScope();
        if ((_ending == transaction && Ended.Value != transaction.TransactionId) || IsBusy)
        {
            return false;
        }

        _sent ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
        _sends++;
        return true;
    }

    public void EndSend()
    {
        using var locked = _gate.EnterScope();
        if (--_sends == 0)
        {
            _sent!.SetResult();
            _sent = null;
        }
    }

    /// <summary>Refuses further sends in a transaction, and waits for those that have begun.</summary>
    public Task OnEndingAsync(IDbContextTransaction? transaction)
    {
        using var locked = _gate.EnterScope();
        _ending = transaction;
        return _sent?.Task ?? Task.CompletedTask;
    }

    /// <summary>Accepts sends again, because the transaction can still be open.</summary>
    public void OnFailed()
    {
        using var locked = _gate.EnterScope();
        _ending = null;
    }
}
