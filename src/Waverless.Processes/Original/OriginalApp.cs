using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Processes.Instances;
using Waverless.Runtime;
using Waverless.Scheduling;

namespace Waverless.Processes.Original;

/// <summary>
/// Wraps an app that uses the client library of the original Waverless. Thread-safe.
/// </summary>
/// <remarks>
/// Writes are committed immediately. If a successful call returns a JSON object, the call's start
/// time is added to the object.
/// </remarks>
/// <param name="app">App that runs the process.</param>
/// <param name="time">Clock of the node.</param>
internal sealed class OriginalApp(ProcessApp app, TimeProvider time) : ILoadedApp, IWarmableApp
{
    public AppTraits Traits { get; } =
        app.Traits with
        {
            DefaultCommit = CommitMode.Immediate,
            ServesHttp = false,
            ReadsRequests = false,
        };

    public ValueTask StartAsync(CancellationToken ct) => app.StartAsync(ct);

    public ValueTask WarmAsync(int instances, CancellationToken ct) => app.WarmAsync(instances, ct);

    public bool IsWarm => app.IsWarm;

    public long MemoryBytes => app.MemoryBytes;

    public TimeSpan? StartDuration => app.StartDuration;

    public void Hold(bool isHeld) => app.Hold(isHeld);

    public ValueTask TrimAsync(int instances, CancellationToken ct) => app.TrimAsync(instances, ct);

    public async ValueTask<InvocationResult> InvokeAsync(
        Invocation call,
        IInvocationHost host,
        CancellationToken ct
    )
    {
        var moment = time.GetUtcNow().ToUnixTimeMilliseconds();
        var result = await app.InvokeAsync(call, host, ct);
        return result.IsCompleted
            ? result with
            {
                Body = ResultTimes.Add(result.Body, moment),
            }
            : result;
    }

    public ValueTask DrainAsync(CancellationToken ct) => app.DrainAsync(ct);

    public ValueTask DisposeAsync() => app.DisposeAsync();
}
