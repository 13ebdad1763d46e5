using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;

namespace Waverless.Scripts.Sandboxes;

/// <summary>Runs short steps on the .NET thread pool, and all others on guest threads. Thread-safe.</summary>
internal sealed class StepScheduler(IGuestThreads threads)
{
    /// <summary>Stack for the frames between the scheduler's check and the sandbox's check.</summary>
    private const int FrameBytes = 16 << 10;

    private readonly ProcessorSlices _slices = new(threads.Slots);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<T> RunAsync<TState, T>(
        Sandbox sandbox,
        StepPace? pace,
        TState state,
        Func<TState, T> step
    )
    {
        if (pace?.IsQuick(sandbox.ProcessorTime) == true)
        {
            // Any step can turn out to be endless, and the caller may be about to call other apps.
            var holdsOthersBack = sandbox.Settings.Host is { HoldsOthersBack: true };
            var canStay = sandbox.Settings.CanRunInline && (holdsOthersBack || !sandbox.HasRun);
            if (!canStay || !Thread.CurrentThread.IsThreadPoolThread)
            {
                await new PoolAwaiter(isNext: holdsOthersBack);
            }

            if (
                pace.IsQuick(sandbox.ProcessorTime)
                && LongStep.HasPoolRoom
                && NativeStack.HasRoomFor(SandboxHost.StackBytes + FrameBytes)
            )
            {
                return sandbox.Run(pace, state, step);
            }
        }

        var work = new QueuedStep<TState, T>(sandbox, pace, state, step);
        if (!threads.TryQueue(work))
        {
            throw new GuestFaultException(
                InvocationStatus.Overloaded,
                "The node has no thread for the script. Retry later."
            );
        }

        // The test host advances its clock to a timer of the node's clock. That ends an endless loop, but
        // must not end a step that is only slow, so the wait begins in real time.
        var real = Math.Min(
            sandbox.Settings.TimeLeft(sandbox.Time).Ticks,
            2 * TimeSpan.TicksPerSecond
        );
        await ((Task)work.Task)
            .WaitAsync(new TimeSpan(real), TimeProvider.System, sandbox.Settings.Cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await sandbox.Settings.WaitAsync(work.Task, sandbox.Time);
        return work.TryClaim()
            ? throw sandbox.Settings.Interruption(sandbox.Time)
            : await work.Task.ConfigureAwait(false);
    }

    /// <summary>Lets other work use the processor of a long step.</summary>
    public void Yield(Sandbox sandbox, ref Step step)
    {
        step.Record();
        step.Long ??= new(threads, _slices, step.Pace ?? new());
        step.Long.Yield(sandbox.Settings, sandbox.Time);
    }

    /// <summary>Leaves the caller, and continues on the thread pool.</summary>
    /// <param name="isNext">Whether to overtake the work that already waits for the pool.</param>
    [SuppressMessage(
        "Performance",
        "CA1822",
        Justification = "The compiler needs instance members."
    )]
    private readonly struct PoolAwaiter(bool isNext) : ICriticalNotifyCompletion
    {
        public bool IsCompleted => false;

        public PoolAwaiter GetAwaiter() => this;

        public void GetResult() { }

        public void OnCompleted(Action continuation) =>
            ThreadPool.QueueUserWorkItem(static run => run(), continuation, preferLocal: isNext);

        public void UnsafeOnCompleted(Action continuation) =>
            ThreadPool.UnsafeQueueUserWorkItem(
                static run => run(),
                continuation,
                preferLocal: isNext
            );
    }

    private sealed class QueuedStep<TState, T>(
        Sandbox sandbox,
        StepPace? pace,
        TState state,
        Func<TState, T> step
    ) : TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously), IThreadWork
    {
        private readonly ExecutionContext? _context = ExecutionContext.Capture();
        private bool _isClaimed;

        public ThreadShare Share => new(sandbox.Settings.App, "");

        /// <summary>Returns true once: to the step's thread, or to a caller that gives up.</summary>
        public bool TryClaim() => !Interlocked.Exchange(ref _isClaimed, true);

        public void Run()
        {
            if (!TryClaim())
            {
                return;
            }

            if (_context is null)
            {
                Complete();
            }
            else
            {
                ExecutionContext.Run(_context, _ => Complete(), null);
            }
        }

        [SuppressMessage("Design", "CA1031", Justification = "The task receives the exception.")]
        private void Complete()
        {
            try
            {
                SetResult(sandbox.Run(pace, state, step));
            }
            catch (Exception e)
            {
                SetException(e);
            }
        }
    }
}
