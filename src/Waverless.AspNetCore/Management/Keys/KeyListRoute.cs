using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.Apps;
using Waverless.AspNetCore.Problems;
using Waverless.Cluster.Views;
using Waverless.Hosting.Api;
using Waverless.Hosting.Views;
using Waverless.Kv;

namespace Waverless.AspNetCore.Management.Keys;

/// <summary>
/// Lists the keys of an app in pages, either of one partition or of all partitions in order. The
/// cursor of the next page has the form <c>PARTITION.TOKEN</c>, where the token comes from the
/// store.
/// </summary>
internal sealed class KeyListRoute(NodeAccess node)
{
    private const string Path = ApiPath.Root + "kv/{app}";
    private static readonly string[] Get = [HttpMethods.Get];

    public void Map(IEndpointRouteBuilder routes, ManagementGuard guard) =>
        routes.MapMethods(Path, Get, guard.Protect(AppData.For(node, HandleAsync)));

    private async Task HandleAsync(HttpContext context, DeployedApp app)
    {
        var query = ViewResponses.QueryOf(context);
        if (ViewPage.Read(query, out var page) is { } refused)
        {
            await ViewResponses.RejectAsync(context, refused);
            return;
        }

        var last = app.Partitions.Count - 1;
        var isOne = query.TryGetNumber("partition", 0, last, 0, out var partition);
        var at = (Partition: (int)partition, Token: (string?)null);
        if (
            !isOne
            || (page.After is { } after && !TryParseCursor(after, last, out at))
            || (query["partition"] is not null && at.Partition != partition)
        )
        {
            var detail =
                $"'partition' must be 0 to {last}, and 'after' must be the previous page's 'next' value.";
            await ProblemWriter.WriteAsync(context, StatusTable.BadRequest, detail);
            return;
        }

        last = query["partition"] is null ? last : at.Partition;
        var range = KvRange.Prefix(query["prefix"] ?? "", page.Limit);
        await HandleAsync(context, app, range, at, last);
    }

    private async Task HandleAsync(
        HttpContext context,
        DeployedApp app,
        KvRange range,
        (int Partition, string? Token) at,
        int last
    )
    {
        var store = node.VisibleStore(app.Manifest.Name);
        KvScanPage found;
        while (true)
        {
            found = await store.ScanAsync(
                new KvScan
                {
                    Range = range,
                    Partition = at.Partition,
                    Continuation = at.Token,
                },
                context.RequestAborted
            );
            if (found.Entries.Count > 0 || at.Partition >= last)
            {
                break;
            }

            at = (at.Partition + 1, null);
        }

        var entries = new List<KvEntryInfo>();
        foreach (var entry in found.Entries)
        {
            var row = await DescribeAsync(
                new(store.App, at.Partition),
                entry,
                context.RequestAborted
            );
            var tenant = TenantRows.OfKey(app, store.Tenant?.ToStored(entry.Key) ?? entry.Key);
            entries.Add(row with { Tenant = TenantRows.IdOf(tenant) });
        }

        var next =
            found.Continuation is { } token ? $"{at.Partition}.{token}"
            : at.Partition < last ? $"{at.Partition + 1}."
            : null;
        await ManagementResponse.WriteAsync(context, new KvEntryList([.. entries], next));
    }

    private async ValueTask<KvEntryInfo> DescribeAsync(
        PartitionId partition,
        KvEntry entry,
        CancellationToken ct
    )
    {
        var blob = BlobDescriptor.Decode(entry.Value.Span);
        BlobHeaders? headers = blob is { } stored
            ? await BlobHeaders.ReadAsync(node.Engine, partition, stored, ct)
            : null;
        return new(
            UserData.TextOf(entry.Key.Span),
            UserData.BinaryOf(entry.Key.Span),
            partition.Number,
            blob?.Length ?? entry.Value.Length,
            entry.Number,
            Timestamp.OfDeadline(entry.DeadlineMs),
            blob is null ? ValuePreview.Of(entry.Value.Span) : null,
            Blob: blob is null ? null : true,
            headers?.ContentType,
            headers?.FileName
        );
    }

    private static bool TryParseCursor(
        string after,
        int last,
        out (int Partition, string? Token) at
    )
    {
        var dot = after.IndexOf('.', StringComparison.Ordinal);
        var partition = dot < 0 ? null : KeyLocation.PartitionOf(after[..dot]);
        at = (partition ?? 0, after.Length == dot + 1 ? null : after[(dot + 1)..]);
        return partition <= last;
    }
}
