using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.Events;
using Waverless.Hosting.Api;
using Waverless.Maintenance;

namespace Waverless.AspNetCore.Management;

/// <summary>Route that returns the size of the node's store and of its partitions.</summary>
internal sealed class StoreRoutes(NodeAccess node)
{
    private static readonly string[] Get = [HttpMethods.Get];

    public void Map(IEndpointRouteBuilder routes, ManagementGuard guard) =>
        routes.MapMethods(
            ApiPath.Root + "statistics",
            Get,
            guard.Protect(StoreFailures.HandleErrors(GetStatisticsAsync))
        );

    private async Task GetStatisticsAsync(HttpContext context)
    {
        var statistics = await node.Maintenance.GetStatisticsAsync(context.RequestAborted);
        var partitions = statistics.Partitions.Select(one => new PartitionSizeInfo(
            one.Id.App,
            one.Id.Number,
            Describe(one.Keys),
            one.Events.OrderBy(item => item.Key)
                .ToDictionary(item => Name(item.Key), item => Describe(item.Value)),
            Describe(one.ChangeLog.Size),
            one.ChangeLog.Last
        ));
        var store = new StoreInfo(
            statistics.TableBytes,
            statistics.LogBytes,
            statistics.MemoryBytes,
            statistics.FreeDiskBytes,
            [.. partitions]
        );
        await ManagementResponse.WriteAsync(context, store);
    }

    private static SizeInfo Describe(SizeEstimate size) =>
        new(size.Count, size.Bytes, size.IsExact);

    private static string Name(EventState state) =>
        JsonNamingPolicy.CamelCase.ConvertName(state.ToString());
}
