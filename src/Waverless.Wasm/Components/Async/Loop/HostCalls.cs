using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Async;

/// <summary>The <c>async</c> host functions that a guest has started.</summary>
internal sealed class HostCalls(GuestContext guest)
{
    /// <summary>Estimated memory of the tasks of one host function or stream that waits.</summary>
    internal const int OverheadBytes = 1 << 10;

    private readonly HashSet<CancellationTokenSource> _running = [];
    private readonly HashSet<Task> _operations = [];
    private int _operationsKept;

    /// <summary>Number of calls that are waiting for another server.</summary>
    internal int RemoteCount { get; set; }

    /// <summary>Whether calls are running, and none waits for a time or another server.</summary>
    internal bool IsWaitingForNode =>
        _running.Count > 0 && RemoteCount + EventLoop.Current.TimerCount == 0;

    /// <summary>Returns the calls of an invocation.</summary>
    internal static HostCalls Of(GuestContext guest) => guest.States.Get<ComponentRun>().Calls;

    /// <summary>Delays the end of the invocation until an operation that uses its host has ended.</summary>
    /// <remarks>The operation must observe the token of its call.</remarks>
    internal T Track<T>(T operation)
        where T : Task
    {
        if (_operations.Count > 2 * _operationsKept)
        {
            _operations.RemoveWhere(task => task.IsCompleted);
            _operationsKept = _operations.Count;
        }

        _operations.Add(operation);
        return operation;
    }

    internal void Start(Subtask subtask, WitAsyncCall call)
    {
        guest.Account.Hold(OverheadBytes);
        var cancellation = new CancellationTokenSource();
        _running.Add(cancellation);
        subtask.Cancel = () =>
        {
            cancellation.Cancel();
            subtask.OnCancelled();
        };
        _ = FinishAsync(
            subtask,
            call(guest, subtask.Start().Items, cancellation.Token),
            cancellation
        );
    }

    /// <summary>Cancels all calls. The task ends with their operations, and can fail.</summary>
    internal Task CancelAllAsync()
    {
        foreach (var cancellation in _running)
        {
            cancellation.Cancel();
        }

        return _operations.Count == 0 ? Task.CompletedTask : Task.WhenAll(_operations);
    }

    private async HostTask<bool> FinishAsync(
        Subtask subtask,
        HostTask<WitValue> call,
        CancellationTokenSource cancellation
    )
    {
        WitValue result = default;
        try
        {
            result = await call;
        }
        catch (OperationCanceledException) when (subtask.IsResolved)
        {
            // The guest has cancelled the call.
        }

        _running.Remove(cancellation);
        guest.Account.Hold(-OverheadBytes);
        if (subtask.IsResolved)
        {
            result.Release();
            return false;
        }

        subtask.Return(result);
        return true;
    }
}
