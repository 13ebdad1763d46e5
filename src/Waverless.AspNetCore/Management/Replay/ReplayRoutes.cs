using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.Apps;
using Waverless.AspNetCore.Functions;
using Waverless.AspNetCore.Problems;
using Waverless.History;
using Waverless.Invocations;
using Waverless.Views;

namespace Waverless.AspNetCore.Management;

/// <summary>
/// Routes that replay invocations from the history. A request replays either one invocation or all
/// invocations that match a filter. A single replay can use a different input or be a dry run.
/// </summary>
internal sealed class ReplayRoutes(NodeAccess node, TimeProvider time)
{
    private const string Path = ApiPath.Root + "invocations/";
    private static readonly string[] Post = [HttpMethods.Post];

    public void Map(IEndpointRouteBuilder routes, ManagementGuard guard)
    {
        routes.MapMethods(Path + "{id}/replay", Post, guard.Protect(ReplayAsync));
        routes.MapMethods(Path + "replay", Post, guard.Protect(ReplayAllAsync));
    }

    private async Task ReplayAsync(HttpContext context)
    {
        var dryRun = false;
        if (context.Request.Query["dryRun"] is [{ } asked] && !bool.TryParse(asked, out dryRun))
        {
            var why = $"'dryRun={asked}' is invalid; expected true or false.";
            await ProblemWriter.WriteAsync(context, StatusTable.BadRequest, why);
            return;
        }

        var id = context.Request.RouteValues["id"] as string ?? "";
        var ct = context.RequestAborted;
        var (entry, missing) = await FindAsync(id, ct);
        if (entry is null)
        {
            await ViewResponses.RejectAsync(context, missing);
            return;
        }

        RequestBody.LiftServerLimit(context);
        var edited = await PayloadReader.ReadAsync(
            Payload.From(context.Request.BodyReader, context.Request.ContentType),
            BodyMaxOf(entry.Function),
            ct
        );
        if (edited.Rejection is { } tooLong)
        {
            await ProblemWriter.WriteAsync(context, StatusTable.Of(tooLong.Status), tooLong.Error);
            return;
        }

        var input = edited.Payload.Bytes.IsEmpty ? ReplayInput.Of(entry) : edited.Payload;
        if (input is not { } payload)
        {
            await ProblemWriter.WriteAsync(
                context,
                StatusTable.Conflict,
                ReplayInput.DescribeMissing(entry)
            );
            return;
        }

        var preview = dryRun ? new CommitPreview(entry.Function.App) : null;
        var began = time.GetTimestamp();
        var replay = new Replay(entry.Id, preview);
        var result = await node.Replays.ReplayAsync(entry, payload, replay, ct);
        var took = time.GetElapsedTime(began);
        var sensitive = SensitiveFields.Of(node.Catalog, entry.Function);
        await ManagementResponse.WriteAsync(
            context,
            json => ReplayJson.Write(json, result, sensitive, took, preview)
        );
    }

    private async Task ReplayAllAsync(HttpContext context)
    {
        var query = ViewResponses.QueryOf(context);
        if (!ViewResponses.HasFilter(query))
        {
            var detail = $"Expected at least one of these filters: {HistoryQuery.Expected}.";
            await ProblemWriter.WriteAsync(context, StatusTable.BadRequest, detail);
            return;
        }

        if (query["limit"] is null)
        {
            query = query.With("limit", $"{HistoryLimits.PageMax}");
        }

        var ct = context.RequestAborted;
        var list = await node.Views.ReadAsync(HistoryView.ViewName, query, ct);
        if (list.Code is not null)
        {
            await ViewResponses.RejectAsync(context, list);
            return;
        }

        var (replayed, failed) = (0, 0);
        using var found = JsonDocument.Parse(list.Json);

        // Replay the oldest first, in the original order.
        foreach (
            var item in found
                .RootElement.GetProperty(HistoryView.ViewName)
                .EnumerateArray()
                .Reverse()
        )
        {
            var (entry, _) = await FindAsync(item.GetProperty("id").GetString()!, ct);
            var isDone =
                entry is not null
                && ReplayInput.Of(entry) is { } input
                && (
                    await node.Replays.ReplayAsync(entry, input, new Replay(entry.Id, null), ct)
                ).IsCompleted;
            (replayed, failed) = isDone ? (replayed + 1, failed) : (replayed, failed + 1);
        }

        await ManagementResponse.WriteAsync(
            context,
            json =>
            {
                json.WriteNumber("replayed", replayed);
                json.WriteNumber("failed", failed);
                if (found.RootElement.TryGetProperty("next", out var next))
                {
                    json.WriteString("next", next.GetString());
                }
            }
        );
    }

    private long BodyMaxOf(FunctionAddress function) =>
        node.Catalog.TryFind(function.App, function.Function, out var deployed)
            ? deployed.Manifest.Limits.Body
            : FunctionLimits.Default.Body;

    /// <summary>Reads an entry of the history from the node that stores the entry.</summary>
    private async Task<(HistoryEntry? Entry, ViewResponse Missing)> FindAsync(
        string id,
        CancellationToken ct
    )
    {
        var query = ViewQuery.Empty.With("id", id);
        var answer = await node.Views.ReadAsync(HistoryRecordView.ViewName, query, ct);
        if (answer.Code is not null)
        {
            return (null, answer);
        }

        using var json = JsonDocument.Parse(answer.Json);
        var record = json.RootElement.GetProperty(HistoryRecordView.Record).GetBytesFromBase64();
        return HistoryCodec.Decode(record) is { } entry
            ? (entry, default)
            : (null, HistoryEntryView.NotFound(query));
    }
}
