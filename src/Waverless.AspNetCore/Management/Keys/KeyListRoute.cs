using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.AspNetCore.Problems;
using Waverless.Hosting.Views;
using Waverless.Kv;
using Waverless.Views;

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
        routes.MapMethods(Path, Get, guard.Protect(StoreFailures.HandleErrors(HandleAsync)));

    private async Task HandleAsync(HttpContext context)
    {
        var name = (string)context.Request.RouteValues["app"]!;
        if (!node.Catalog.Apps.TryGetValue(name, out var app))
        {
            var detail = $"There is no app '{name}'.";
            await ProblemWriter.WriteAsync(context, StatusTable.NotFound, detail);
            return;
        }

        var query = ViewResponses.QueryOf(context);
        if (ViewPage.Read(query, out var page) is { } refused)
        {
            await ViewResponses.RejectAsync(context, refused);
            return;
        }

        var last = app.Manifest.Partitions - 1;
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
        await HandleAsync(context, name, range, at, last);
    }

    private async Task HandleAsync(
        HttpContext context,
        string app,
        KvRange range,
        (int Partition, string? Token) at,
        int last
    )
    {
        KvScanPage found;
        while (true)
        {
            found = await node.Store(app)
                .ScanAsync(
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

        var blobs = await ReadBlobHeadersAsync(app, at.Partition, found, context.RequestAborted);
        await ManagementResponse.WriteAsync(
            context,
            json =>
            {
                json.WriteStartArray("entries");
                foreach (var entry in found.Entries)
                {
                    Write(json, entry, at.Partition, blobs);
                }

                json.WriteEndArray();
                if (found.Continuation is { } token)
                {
                    json.WriteString("next", $"{at.Partition}.{token}");
                }
                else if (at.Partition < last)
                {
                    json.WriteString("next", $"{at.Partition + 1}.");
                }
            }
        );
    }

    /// <summary>Reads the content types and names of all blobs on a page.</summary>
    private async ValueTask<Dictionary<KvKey, BlobHeaders>> ReadBlobHeadersAsync(
        string app,
        int partition,
        KvScanPage page,
        CancellationToken ct
    )
    {
        var headers = new Dictionary<KvKey, BlobHeaders>();
        foreach (var entry in page.Entries)
        {
            if (BlobDescriptor.Decode(entry.Value.Span) is { } blob)
            {
                var place = new PartitionId(app, partition);
                headers[entry.Key] = await BlobHeaders.ReadAsync(node.Engine, place, blob, ct);
            }
        }

        return headers;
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

    private static void Write(
        Utf8JsonWriter json,
        in KvEntry entry,
        int partition,
        Dictionary<KvKey, BlobHeaders> blobs
    )
    {
        var blob = BlobDescriptor.Decode(entry.Value.Span);
        json.WriteStartObject();
        KeyJson.Write(json, entry.Key.Span);
        json.WriteNumber("partition", partition);
        json.WriteNumber("bytes", blob?.Length ?? entry.Value.Length);
        json.WriteNumber("revision", entry.Number);
        if (entry.DeadlineMs > 0)
        {
            var expires = DateTimeOffset.FromUnixTimeMilliseconds(entry.DeadlineMs);
            json.WriteString("expires", NodeDetails.Utc(expires));
        }

        if (blob is null)
        {
            KeyJson.WritePreview(json, entry.Value.Span);
        }
        else
        {
            json.WriteBoolean("blob", true);
            var headers = blobs[entry.Key];
            if (headers.ContentType is { } type)
            {
                json.WriteString("contentType", type);
            }

            if (headers.FileName is { } name)
            {
                json.WriteString("fileName", name);
            }
        }

        json.WriteEndObject();
    }
}
