using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>Creates the results of calls that are rejected before they start.</summary>
internal static class CallRejection
{
    private const int ListedMax = 16;

    public static InvocationResult NotFound(CatalogSnapshot snapshot, FunctionAddress address) =>
        InvocationResult.Fail(
            InvocationStatus.NotFound,
            snapshot.Apps.TryGetValue(address.App, out var app)
                ? $"The app '{address.App}' has no function '{address.Function}'; available: "
                    + string.Join(", ", app.Manifest.Functions.Take(ListedMax).Select(f => f.Name))
                    + (
                        app.Manifest.Functions.Length - ListedMax is > 0 and var rest
                            ? $" and {rest} more."
                            : "."
                    )
                    + FunctionSpelling.Hint(app.Manifest, address.Function)
                : KvRejection.UnknownApp(address.App),
            FailureCode.NotDeployed
        ) with
        {
            Rejected = address,
        };

    public static InvocationResult QueueFull(DeployedFunction function) =>
        InvocationResult.Fail(
            InvocationStatus.QueueFull,
            $"The queue of '{function.Address}' is full "
                + $"({function.Manifest.Limits.Queue} waiting); try again later."
        );

    public static InvocationResult Stopping(FunctionAddress function) =>
        InvocationResult.Fail(
            InvocationStatus.Unavailable,
            $"The node is stopping; '{function}' was not started.",
            FailureCode.Stopping
        ) with
        {
            Rejected = function,
        };

    public static InvocationResult Cancelled(FunctionAddress function) =>
        InvocationResult.Fail(
            InvocationStatus.Cancelled,
            $"The caller disconnected before '{function}' started."
        );

    /// <summary>Waits while the app of a function is paused. Returns null if the call can start.</summary>
    public static ValueTask<InvocationResult?> WhilePausedAsync(
        DeployedFunction function,
        TimeSpan? timeout,
        CancellationToken ct
    ) => WhileClosedAsync(function.App.LayoutGate, function, timeout, ct);

    /// <summary>Waits while a gate is closed. Returns null if the call can start.</summary>
    public static async ValueTask<InvocationResult?> WhileClosedAsync(
        LayoutGate gate,
        DeployedFunction function,
        TimeSpan? timeout,
        CancellationToken ct
    )
    {
        try
        {
            return await gate.WaitAsync(timeout, ct) is { } reason
                ? InvocationResult.Fail(InvocationStatus.Unavailable, reason)
                : null;
        }
        catch (OperationCanceledException)
        {
            return Cancelled(function.Address);
        }
    }
}
