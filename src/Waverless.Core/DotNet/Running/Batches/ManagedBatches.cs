using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>Runs the batches of .NET functions.</summary>
internal sealed class ManagedBatches : IRunInterceptor
{
    public bool AppliesTo(DeployedFunction function) => function.App.Loaded is ManagedApp;

    public ValueTask<InvocationResult> InvokeAsync(RunChain rest, CancellationToken ct)
    {
        if (rest.Run is not { Call.Batch: not null, Function.App.Loaded: ManagedApp app })
        {
            return rest.InvokeAsync(ct);
        }

        return app.FunctionOf(rest.Run.Call) is { TakesOneEvent: false, TakesEventList: true }
            ? rest.InvokeAsync(ct)
            : new ManagedBatch(rest, ct).RunEachAsync();
    }
}
