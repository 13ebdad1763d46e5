using Waverless.Invocations;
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

    /// <summary>Queues a turn, which the caller must end and release.</summary>
    internal static Turn Add(GuestContext guest, long argumentBytes)
    {
        var queue = guest.States.Get<HostQueue>();
        if (queue._count == PlatformLimits.ConcurrentMax)
        {
            throw PlatformException.TooLarge(
                $"An invocation can have at most {PlatformLimits.ConcurrentMax} calls and reads in "
                    + "progress. Await some of them before you start more."
            );
        }

        var turn = new Turn(queue, guest.Account, OperationBytes + argumentBytes);
        queue._last = turn.Ended;
        queue._count++;
        return turn;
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
            Previous = queue._last;
            _queue = queue;
            _account = account;
            _argumentBytes = argumentBytes;
            HoldResult(0);
        }

        internal Task Previous { get; }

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
            _queue._count--;
            _account.Hold(-_heldBytes);
            Interlocked.Add(ref _queue._bytes, -_heldBytes);
        }
    }
}
