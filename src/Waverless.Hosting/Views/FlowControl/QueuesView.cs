using Waverless.Apps;
using Waverless.Cluster.Views;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Hosting.Api;
using Waverless.Nodes;

namespace Waverless.Hosting.Views;

/// <summary>View <c>flow/queues</c>: the backlog of each function and of its largest keys.</summary>
internal sealed class QueuesView(Node node, TimeProvider time)
    : MergedView<QueueList, QueueList>(ViewName)
{
    public const string ViewName = "flow/queues";

    private const int KeysDefault = 10;

    // Each node reports this many keys, because a key's events can be spread over several nodes.
    private const int KeysMax = 100;

    public override bool CoversPartitions => true;

    protected override ValueTask<ViewResult<QueueList>> ReportAsync(
        ViewQuery query,
        CancellationToken ct
    )
    {
        if (!query.TryGetNumber("keys", 0, KeysMax, KeysDefault, out _))
        {
            return new(
                ViewResponse.Error(
                    ViewResponse.BadRequest,
                    $"'keys' is '{query["keys"]}'; expected a whole number from 0 to {KeysMax}."
                )
            );
        }

        var isWanted = ListFilters.FunctionsOf(query);
        var tenant = TenantRows.IdOf(TenantRows.Selected);
        var queues =
            from queue in node.FunctionQueues.Describe(
                query["app"],
                tenant is null ? KeysMax : int.MaxValue
            )
            where isWanted?.Invoke(queue.Function) != false
            from state in tenant is null
                ? [queue.Total]
                : queue.Keys.Where(one => one.Key == tenant)
            let total = Describe(queue.Function, state)
            where total.Tenant == tenant
            select new QueueInfo(
                queue.Function.ToString(),
                total with
                {
                    Key = null,
                },
                tenant is not null || SensitiveFields.HidesKeys(node.Catalog)
                    ? []
                    : [.. queue.Keys.Select(key => Describe(queue.Function, key))],
                queue.IsComplete
            );
        return new(new QueueList([.. queues]));
    }

    protected override QueueList Merge(Reports<QueueList> reports, ViewQuery query)
    {
        _ = query.TryGetNumber("keys", 0, KeysMax, KeysDefault, out var keys);
        var queues = reports
            .SelectMany(report => report.Queues)
            .GroupBy(queue => queue.Function)
            .Select(parts => new QueueInfo(
                parts.Key,
                parts.Select(part => part.Total).Aggregate(Add),
                [.. Largest(parts.SelectMany(part => part.Keys)).Take((int)keys)],
                parts.All(part => part.Complete)
            ))
            .OrderByDescending(queue => queue.Total.Waiting)
            .ThenBy(queue => queue.Function, StringComparer.Ordinal);
        return new([.. queues]);
    }

    private static IEnumerable<BacklogInfo> Largest(IEnumerable<BacklogInfo> keys) =>
        keys.GroupBy(one => one.Key, (_, parts) => parts.Aggregate(Add))
            .OrderByDescending(one => one.Waiting)
            .ThenBy(one => one.Key, StringComparer.Ordinal);

    private static BacklogInfo Add(BacklogInfo one, BacklogInfo other) =>
        new(
            one.Key,
            one.Waiting + other.Waiting,
            one.Running + other.Running,
            Math.Max(one.OldestMs, other.OldestMs),
            (other.OldestMs > one.OldestMs ? other : one).WaitsFor ?? other.WaitsFor,
            one.Paused || other.Paused,
            one.Tenant ?? other.Tenant
        );

    private BacklogInfo Describe(FunctionAddress function, KeyState state)
    {
        var key = state.Key is null ? null : RuleScope.Encode(state.Key);
        return new(
            state.Key,
            state.Waiting,
            state.Running,
            state.OldestMs == 0
                ? 0
                : Math.Max(0, time.GetUtcNow().ToUnixTimeMilliseconds() - state.OldestMs),
            state.Wait?.ToInfo(),
            node.RuleStore.Rules.Find(new RuleScope(function.App, function.Function, key)).IsPaused,
            TenantRows.AreKeysOf(function, node.Catalog.Current) ? state.Key : null
        );
    }
}
