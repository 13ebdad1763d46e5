using Waverless.Apps;

namespace Waverless.Invocations;

/// <summary>Surrounds the code of each run. The run's commit follows after all interceptors.</summary>
internal interface IRunInterceptor : IPlugin
{
    /// <summary>Returns the result of the run. Can invoke the rest any number of times.</summary>
    ValueTask<InvocationResult> InvokeAsync(RunChain rest, CancellationToken ct);
}

/// <summary>The remaining interceptors of a run, followed by the function's runtime.</summary>
internal readonly struct RunChain(InvocationHost host, int position = 0)
{
    public InvocationHost Host => host;

    public InvocationRun Run => host.Run;

    public ValueTask<InvocationResult> InvokeAsync(CancellationToken ct)
    {
        var function = Run.Function;
        var interceptors = function.Plan.Of<IRunInterceptor>();
        return position < interceptors.Length
            ? interceptors[position].InvokeAsync(new(host, position + 1), ct)
            : function.App.Loaded.InvokeAsync(Run.Call, host, ct);
    }
}
