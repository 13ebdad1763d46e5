using Waverless.Cluster.Views;
using Waverless.Hosting.Api;
using Waverless.Maintenance;

namespace Waverless.Hosting.Views;

/// <summary>Checks the integrity of the node's store.</summary>
internal sealed class IntegrityView(IStoreMaintenance store)
    : StoreView(ViewName, "An integrity check")
{
    public const string ViewName = "integrity-check";

    protected override async ValueTask<ViewResponse> RunAsync(ViewQuery query, CancellationToken ct)
    {
        var report = await store.VerifyAsync(ct);
        return ApiJson.ResponseOf(
            new IntegrityInfo(
                report.IsSound,
                report.Partitions,
                report.Records,
                report.Bytes,
                report.DefectCount,
                [.. report.Defects]
            )
        );
    }
}
