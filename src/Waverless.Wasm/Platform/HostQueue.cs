using Waverless.Invocations;
using Waverless.Wasm.Components.Async;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Platform;

/// <summary>Lets the operations of a guest use its host one at a time, in the order of their start.</summary>
/// <remarks>
/// The queue advances outside the event loop, so a synchronous function can wait for it while the guest is
/// on the stack.
/// </remarks>
internal sealed class HostQueue : IGuestState
{
    // Approximate host memory of an operation, besides its arguments and result.
    private const int OperationBytes = 4 << 10;

    private Task _last = Task.CompletedTask;
    private int _count;
    private long _bytes;

    /// <summary>Returns whether the guest has asynchronous operations in progress.</summary>
    internal static bool IsBusy(GuestContext guest) => guest.States.Find<HostQueue>()?._count > 0;

    /// <summary>Returns a task that completes when the earlier turns have ended. It never fails.</summary>
    internal static Task WhenFree(GuestContext guest) =>
        guest.States.Find<HostQueue>()?._last ?? Task.CompletedTask;

    /// <summary>Blocks until the earlier turns have ended. Returns the host, for a synchronous use.</summary>
    internal static IInvocationHost Enter(GuestContext guest)
    {
        if (WhenFree(guest) is { IsCompleted: false } last)
        {
            HostWait.For(guest, new ValueTask<Task>(Task.WhenAny(last)));
            guest.ThrowIfInterrupted();
        }

        return guest.Host;
    }

    /// <summary>Runs an asynchronous operation in its turn.</summary>
    /// <param name="guest">The invocation.</param>
    /// <param name="argumentBytes">Size of the arguments that the operation has copied.</param>
    /// <param name="operation">
    /// Can run on any thread while the guest runs, so it must not use the guest's memory or states.
    /// </param>
    /// <param name="ct">Skips the operation if its turn has not come.</param>
    internal static async HostTask<T> RunAsync<T>(
        GuestContext guest,
        long argumentBytes,
        Func<Turn, ValueTask<T>> operation,
        CancellationToken ct
    )
    {
        var queue = guest.States.Get<HostQueue>();
        if (queue._count == PlatformLimits.ConcurrentMax)
        {
            throw PlatformException.TooLarge(
                $"An invocation can have at most {PlatformLimits.ConcurrentMax} calls and reads in "
                    + "progress. Await some of them before you start more."
            );
        }

        // Any read can open a blob, and only the guest's thread may create a state.
        guest.States.Get<GuestBlobs>();
        var turn = new Turn(queue, guest.Account, OperationBytes + argumentBytes);
        var previous = queue._last;
        queue._last = turn.Ended;
        queue._count++;
        try
        {
            return await HostCalls.Of(guest).Track(RunInTurnAsync());
        }
        finally
        {
            queue._count--;
            turn.Release();
        }

        async Task<T> RunInTurnAsync()
        {
            try
            {
                await previous;
                ct.ThrowIfCancellationRequested();
                guest.ThrowIfInterrupted();
                return await operation(turn);
            }
            finally
            {
                turn.End();
            }
        }
    }

    public void Clear()
    {
        _last = Task.CompletedTask;
        _count = 0;
        _bytes = 0;
    }

    /// <summary>An operation's use of the host, and its memory until the guest has its result.</summary>
    internal sealed class Turn
    {
        private readonly TaskCompletionSource _ended = new(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        private readonly HostQueue _queue;
        private readonly GuestAccount _account;
        private readonly long _argumentBytes;
        private long _heldBytes;

        internal Turn(HostQueue queue, GuestAccount account, long argumentBytes)
        {
            _queue = queue;
            _account = account;
            _argumentBytes = argumentBytes;
            HoldResult(0);
        }

        internal Task Ended => _ended.Task;

        /// <summary>Lets the next operation start, also if this operation continues.</summary>
        internal void End() => _ended.TrySetResult();

        /// <summary>Counts the result so far. The operation keeps its largest amount.</summary>
        internal void HoldResult(long bytes)
        {
            var added = Math.Max(0, _argumentBytes + bytes - _heldBytes);
            if (Interlocked.Read(ref _queue._bytes) + added > PlatformLimits.ConcurrentBytesMax)
            {
                throw PlatformException.TooLarge(
                    $"The calls and reads in progress hold more than {PlatformLimits.ConcurrentBytesMax} "
                        + "bytes. Await some of them before you start more."
                );
            }

            _account.Hold(added);
            _heldBytes += added;
            Interlocked.Add(ref _queue._bytes, added);
        }

        internal void Release()
        {
            _account.Hold(-_heldBytes);
            Interlocked.Add(ref _queue._bytes, -_heldBytes);
        }
    }
}
