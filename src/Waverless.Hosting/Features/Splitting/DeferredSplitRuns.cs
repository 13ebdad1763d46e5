using Waverless.Splitting;

namespace Waverless.Hosting.Splitting;

/// <summary>Creates the node at the first call, so that resolving the service opens no store.</summary>
internal sealed class DeferredSplitRuns(NodeSource source) : ISplitRuns
{
    private NodeSplitRuns Runs => source.Node.Splits;

    public ValueTask<SplitRun> StartAsync(
        string function,
        Stream input,
        string? name = null,
        CancellationToken ct = default
    ) => Runs.StartAsync(function, input, name, ct);

    public ValueTask<SplitRun> StartAsync(
        string function,
        IReadOnlyList<SplitInput> inputs,
        string? name = null,
        IReadOnlyDictionary<string, string>? parameters = null,
        CancellationToken ct = default
    ) => Runs.StartAsync(function, inputs, name, parameters, ct);

    public ValueTask<SplitRun?> GetAsync(
        string function,
        string name,
        CancellationToken ct = default
    ) => Runs.GetAsync(function, name, ct);

    public IAsyncEnumerable<SplitRun> ListAsync(string function, CancellationToken ct = default) =>
        Runs.ListAsync(function, ct);

    public ValueTask<SplitRun> WaitAsync(
        string function,
        string name,
        CancellationToken ct = default
    ) => Runs.WaitAsync(function, name, ct);

    public ValueTask<Stream> OpenResultAsync(
        string function,
        string name,
        CancellationToken ct = default
    ) => Runs.OpenResultAsync(function, name, ct);

    public ValueTask<bool> CancelAsync(
        string function,
        string name,
        CancellationToken ct = default
    ) => Runs.CancelAsync(function, name, ct);
}
