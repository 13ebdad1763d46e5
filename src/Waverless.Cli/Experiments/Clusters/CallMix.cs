using Waverless.Cli.Bench.Load;

namespace Waverless.Cli.Experiments.Clusters;

/// <summary>Sends each request equally often to each node, in a fixed order.</summary>
internal sealed class CallMix : ILoadTarget
{
    private const int Seed = 340;

    private readonly (HttpMessageInvoker Node, HttpCall Call)[] _order;
    private long _calls;

    public CallMix(IReadOnlyList<HttpMessageInvoker> nodes, IReadOnlyList<HttpCall> calls)
    {
        _order = [.. from call in calls from node in nodes select (node, call)];
#pragma warning disable CA5394 // A seeded sequence is wanted, not a secret.
        new Random(Seed).Shuffle(_order);
#pragma warning restore CA5394
    }

    /// <summary>Number of requests that were sent.</summary>
    public long Calls => Interlocked.Read(ref _calls);

    public ValueTask<string?> CallAsync()
    {
        var (node, call) = _order[Interlocked.Increment(ref _calls) % _order.Length];
        return HttpTarget.CallAsync(node, call);
    }
}
