using Waverless.Concurrency;
using Waverless.Hosting.Threads;
using Waverless.Invocations;
using Waverless.Runtime;

namespace Waverless.Hosting.Extending;

/// <summary>
/// The threads of one synchronous app. A function that hangs on them delays no other app. Threads start on
/// demand, and end when they are idle.
/// </summary>
internal sealed class AppThreads(int threadsMax) : IDisposable
{
    // One pool for each call depth, so that callers cannot occupy the threads of their callees.
    private readonly GuestThreads[] _pools =
    [
        .. Enumerable
            .Range(0, NestedCalls.CallDepthMax + 1)
            .Select(_ => new GuestThreads(threadsMax, threadsMax)),
    ];

    public async ValueTask<InvocationResult> InvokeAsync(
        ILoadedApp app,
        Invocation call,
        IInvocationHost host,
        CancellationToken ct
    )
    {
        var work = new Work(() =>
        {
            ct.ThrowIfCancellationRequested();
            return app.InvokeAsync(call, host, ct).AsTask();
        });
        return _pools[call.CallDepth].TryQueue(work)
            ? await await work.Task
            : InvocationResult.Fail(
                InvocationStatus.Overloaded,
                $"No thread is free for '{call.Address}'; try again later."
            );
    }

    public void Dispose() => Array.ForEach(_pools, pool => pool.Dispose());

    private sealed class Work(Func<Task<InvocationResult>> invoke)
        : TaskCompletionSource<Task<InvocationResult>>(
            TaskCreationOptions.RunContinuationsAsynchronously
        ),
            IThreadWork
    {
        private readonly ExecutionContext? _context = ExecutionContext.Capture();

        public void Run()
        {
            try
            {
                if (_context is not null)
                {
                    ExecutionContext.Restore(_context);
                }

                SetResult(invoke());
            }
            catch (Exception e)
            {
                SetException(e);
            }
        }
    }
}
