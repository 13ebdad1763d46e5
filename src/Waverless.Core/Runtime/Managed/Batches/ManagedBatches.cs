using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>Runs the batches of .NET functions.</summary>
internal sealed class ManagedBatches : IRunInterceptor
{
    public bool AppliesTo(DeployedFunction function) => function.App.Loaded is ManagedApp;

    public ValueTask<InvocationResult> InvokeAsync(RunChain rest, CancellationToken ct) =>
        rest.Run is { Call.Batch: not null, Function.App.Loaded: ManagedApp app }
            ? new ManagedBatch(rest, ct).RunAsync(app.FunctionOf(rest.Run.Call))
            : rest.InvokeAsync(ct);
}
