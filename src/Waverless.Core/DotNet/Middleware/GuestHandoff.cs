using Waverless.Invocations;

namespace Waverless.Runtime.Middleware;

/// <summary>
/// Runs a synchronous function on the thread that the node has selected for it, whichever thread the
/// middleware continues on.
/// </summary>
/// <param name="runtime">Runs the function.</param>
/// <param name="resumesOnPool">Whether the middleware must not continue on that thread.</param>
internal sealed class GuestHandoff(Func<ValueTask<InvocationResult>> runtime, bool resumesOnPool)
{
    private readonly TaskCompletionSource _requested = new();
    private readonly TaskCompletionSource<Task<InvocationResult>> _ran = new(
        resumesOnPool ? TaskCreationOptions.RunContinuationsAsynchronously : default
    );
    private ExecutionContext? _context;

    public async ValueTask<InvocationResult> RequestAsync()
    {
        _context = ExecutionContext.Capture();
        _requested.SetResult();
        return await await _ran.Task;
    }

    /// <summary>Blocks until the middleware ends or requests the function, which then runs.</summary>
    public ValueTask<InvocationResult> ServeAsync(
        Task<InvocationResult> middleware,
        IInvocationHost host
    )
    {
        _ = host.Wait(new ValueTask<Task>(Task.WhenAny(_requested.Task, middleware)));
        if (_requested.Task.IsCompleted)
        {
            _ran.SetResult(RunAsync());
        }

        return new(middleware);
    }

    // An async method restores the thread's own execution context when it returns.
    private async Task<InvocationResult> RunAsync()
    {
        if (_context is not null)
        {
            ExecutionContext.Restore(_context);
        }

        return await runtime();
    }
}
