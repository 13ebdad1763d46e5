using System.Runtime.CompilerServices;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Scheduling;

namespace Waverless.Hosting.Extending;

/// <summary>A guarded app that implements <see cref="IWarmableApp"/>, because the runtime's does.</summary>
internal sealed class GuardedWarmableApp(GuardedApp app, IWarmableApp inner, FaultReport faults)
    : ILoadedApp,
        IWarmableApp
{
    public AppTraits Traits => app.Traits;

    public bool IsWarm => Try(static warmable => warmable.IsWarm);

    public long MemoryBytes => Math.Max(0, Try(static warmable => warmable.MemoryBytes));

    public TimeSpan? StartDuration => Try(static warmable => warmable.StartDuration);

    public void Hold(bool isHeld) =>
        Try(warmable =>
        {
            warmable.Hold(isHeld);
            return true;
        });

    public ValueTask StartAsync(CancellationToken ct) => app.StartAsync(ct);

    public ValueTask WarmAsync(int instances, CancellationToken ct) => app.WarmAsync(instances, ct);

    public ValueTask TrimAsync(int instances, CancellationToken ct) => app.TrimAsync(instances, ct);

    public ValueTask<InvocationResult> InvokeAsync(
        Invocation call,
        IInvocationHost host,
        CancellationToken ct
    ) => app.InvokeAsync(call, host, ct);

    public ValueTask DrainAsync(CancellationToken ct) => app.DrainAsync(ct);

    public ValueTask DisposeAsync() => app.DisposeAsync();

    private T? Try<T>(Func<IWarmableApp, T> use, [CallerMemberName] string member = "")
    {
        try
        {
            return use(inner);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            faults.Fail($"{member} threw {e.GetType().Name}.", e);
            return default;
        }
    }
}
