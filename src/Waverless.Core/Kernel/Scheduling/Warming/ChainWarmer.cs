using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Invocations;
using Waverless.Runtime;

namespace Waverless.Scheduling.Warming;

/// <summary>
/// Follows the relations of a function that has started or is due, and announces the likely calls.
/// Where a chain leaves this node, the other node continues with its own measurements. Thread-safe.
/// </summary>
/// <param name="catalog">The deployed apps.</param>
/// <param name="keeper">Warms apps on this node.</param>
internal sealed class ChainWarmer(AppCatalog catalog, WarmKeeper keeper)
{
    private readonly Lock _lock = new();
    private readonly HashSet<(NodeId, FunctionAddress)> _requested = [];
    private long _requestedSinceMs;

    /// <summary>
    /// Returns the node that will run a function in a partition, or null for this node. Null on a
    /// single node.
    /// </summary>
    public Func<DeployedFunction, WarmReason, int, NodeId?>? FindNode { get; set; }

    /// <summary>Announces a call to another node.</summary>
    public Action<NodeId, ExpectedCall> RequestWarmup { get; set; } = static (_, _) => { };

    /// <summary>The clock of <see cref="ExpectedCall.UntilMs"/>.</summary>
    public long NowMs => keeper.NowMs;

    /// <summary>Called when a function starts, before the function waits for its own instance.</summary>
    public void OnStarted(DeployedFunction function, Invocation call)
    {
        if (function.Relations?.Of(function) is { Length: > 0 } && call.Replay is null)
        {
            var running = new ExpectedCall(function.Address, WarmReason.Call, NowMs)
            {
                Partition = call.Home.Number,
                Key = call.PartitionKey,
            };
            Follow(function, running);
        }
    }

    /// <summary>Announces a timer or delayed message in a partition of this node.</summary>
    public void OnDue(DeployedFunction function, ExpectedCall call)
    {
        if (FindNode?.Invoke(function, call.Reason, call.Partition) is { } node)
        {
            Request(node, call);
        }
        else
        {
            Accept(function, call);
        }
    }

    /// <summary>Handles the announcement of another node. Older nodes name only the app.</summary>
    public void OnWarmupRequest(ExpectedCall call)
    {
        var current = catalog.Current;
        if (current.TryFind(call.Function.App, call.Function.Function, out var function))
        {
            Accept(function, call);
        }
        else if (current.Apps.TryGetValue(call.Function.App, out var app))
        {
            keeper.Prewarm(app);
        }
    }

    private void Accept(DeployedFunction function, ExpectedCall call)
    {
        keeper.Expect(function, call);
        Follow(function, call);
    }

    private void Follow(DeployedFunction first, ExpectedCall origin)
    {
        var (current, nowMs) = (catalog.Current, NowMs);
        List<(DeployedFunction Function, ExpectedCall Call)> reached = [(first, origin)];
        for (var i = 0; i < reached.Count; i++)
        {
            var (function, before) = reached[i];
            if (before.Hops >= WarmLimits.HopsMax || function.Relations is not { } relations)
            {
                continue;
            }

            var untilMs = Math.Min(
                before.UntilMs + WarmLimits.IdleMsMin + (2 * relations.RunMs),
                nowMs + WarmLimits.HoldMsMax
            );
            foreach (var relation in relations.Of(function))
            {
                var count = before.Count * relation.FanOut;
                if (
                    count < Relation.LikelyShare
                    || reached.Count > WarmLimits.FunctionsAheadMax
                    || !current.TryFind(relation.Target.App, relation.Target.Function, out var next)
                )
                {
                    continue;
                }

                var call = new ExpectedCall(next.Address, relation.Kind, untilMs)
                {
                    Cause = function.Address,
                    Key = relation.HasSameKey ? before.Key : null,
                    Hops = before.Hops + 1,
                    Count = count,
                };
                if (
                    Place(next, call, relation, before) is not { } local
                    || reached.Exists(known => known.Function == next)
                )
                {
                    continue;
                }

                reached.Add((next, local));
                var needsMore = next.App.Traits.Kind == InstanceKind.Owned && count > 1;
                if (next.App != first.App || needsMore)
                {
                    keeper.Expect(next, local);
                }
            }
        }
    }

    /// <summary>
    /// Announces a call to the other nodes that may run it. Returns this node's share, or null.
    /// </summary>
    private ExpectedCall? Place(
        DeployedFunction function,
        ExpectedCall call,
        Relation relation,
        ExpectedCall before
    )
    {
        if (FindNode is not { } find)
        {
            return call;
        }

        ExpectedCall? local = null;

        // The stored layout is unknown until a starting node has read it.
        var partitions = PartitionsOf(function.App.Declared, call, relation, before);
        var nodes = partitions
            .GroupBy(partition => find(function, call.Reason, partition))
            .OrderByDescending(same => same.Count())
            .Take(WarmLimits.NodesMax);
        foreach (var same in nodes)
        {
            var share = call with
            {
                Partition = same.First(),
                Count = Math.Max(
                    Math.Min(1, call.Count),
                    call.Count * same.Count() / partitions.Length
                ),
            };
            if (same.Key is { } node)
            {
                Request(node, share);
            }
            else
            {
                local = share;
            }
        }

        return local;
    }

    private static int[] PartitionsOf(
        KeyPartitioner layout,
        ExpectedCall call,
        Relation relation,
        ExpectedCall before
    )
    {
        if (layout.Count == 1 || call.Reason == WarmReason.Trigger)
        {
            // Key events stay in their partition, or go to the first partition of another app.
            return [call.Function.App == before.Function.App ? before.Partition % layout.Count : 0];
        }

        return call.Key is not null ? [layout.IdOfValue(call.Key).Number]
            : relation.Partitions.IsEmpty ? [.. Enumerable.Range(0, layout.Count)]
            : Array.ConvertAll(relation.Partitions.ToArray(), number => number % layout.Count);
    }

    private void Request(NodeId node, ExpectedCall call)
    {
        lock (_lock)
        {
            if (NowMs - _requestedSinceMs >= WarmLimits.PrewarmIntervalMs)
            {
                _requestedSinceMs = NowMs;
                _requested.Clear();
            }

            if (!_requested.Add((node, call.Function)))
            {
                return;
            }
        }

        RequestWarmup(node, call);
    }
}
