using System.Text.Json;
using Waverless.Cluster.Views;
using Waverless.Events;
using Waverless.Hosting.Api;
using Waverless.Maintenance;

namespace Waverless.Hosting.Views;

/// <summary>The size of the node's store and of its partitions.</summary>
internal sealed class StatisticsView(IStoreMaintenance store) : StoreView(ViewName, null)
{
    public const string ViewName = "statistics";

    protected override async ValueTask<ViewResponse> RunAsync(ViewQuery query, CancellationToken ct)
    {
        var statistics = await store.GetStatisticsAsync(ct);
        var partitions = statistics.Partitions.Select(one => new PartitionSizeInfo(
            one.Id.App,
            one.Id.Number,
            Describe(one.Keys),
            one.Events.OrderBy(item => item.Key)
                .ToDictionary(item => NameOf(item.Key), item => Describe(item.Value)),
            Describe(one.ChangeLog.Size),
            one.ChangeLog.Last
        ));
        var info = new StoreInfo(
            statistics.TableBytes,
            statistics.LogBytes,
            statistics.MemoryBytes,
            statistics.FreeDiskBytes,
            [.. partitions]
        );
        return ApiJson.ResponseOf(info);
    }

    private static SizeInfo Describe(SizeEstimate size) =>
        new(size.Count, size.Bytes, size.IsExact);

    private static string NameOf(EventState state) =>
        JsonNamingPolicy.CamelCase.ConvertName(state.ToString());
}
