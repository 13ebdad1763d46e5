using Waverless.Cluster.Views;
using Waverless.History;
using Waverless.Hosting.Api;

namespace Waverless.Hosting.Views;

/// <summary>
/// Returns the value of a key at a past revision or time. Runs on the node that owns the key's
/// partition.
/// </summary>
internal sealed class PastValueView(KeyHistory past) : INodeView
{
    public const string ViewName = "kv/as-of";

    public string Name => ViewName;

    public bool IsPublic => false;

    public async ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        if (KeyArguments.Read(query, out var about) is { } refused)
        {
            return refused;
        }

        // A future time is accepted, because clocks differ. A future revision is rejected.
        var last = await past.GetRevisionAsync(about.Partition, ct);
        if (about.UpTo > last && about.UpTo != long.MaxValue)
        {
            return ViewResponse.Error(
                ViewResponse.BadRequest,
                $"Revision {about.UpTo} does not exist. The latest revision of partition "
                    + $"{about.Partition} is {last}."
            );
        }

        var found = await past.AsOfAsync(about.Partition, about.Key, about.UpTo, about.UntilMs, ct);
        var report = new PastValueReport(
            found.State.ToString(),
            found.Number,
            last,
            found.Value,
            found.DeadlineMs
        );
        return ApiJson.ResponseOf(report);
    }
}
