namespace Waverless.Concurrency;

/// <summary>The AsyncLocal values with which the host has started, such as its culture.</summary>
internal readonly struct StartupContext()
{
    private readonly ExecutionContext? _context = ExecutionContext.Capture();

    /// <summary>Starts work that serves many calls, and must not keep the current call's values.</summary>
    public void Run(Action start)
    {
        if (_context is not null)
        {
            ExecutionContext.Run(_context, _ => start(), null);
            return;
        }

        using var detached = ExecutionContext.SuppressFlow();
        start();
    }
}
