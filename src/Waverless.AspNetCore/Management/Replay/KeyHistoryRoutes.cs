using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.AspNetCore.Management.Keys;
using Waverless.AspNetCore.Problems;
using Waverless.Cluster.Views;
using Waverless.Entities.Storing;
using Waverless.History;
using Waverless.Hosting.Api;
using Waverless.Hosting.Views;
using Waverless.Kv;

namespace Waverless.AspNetCore.Management;

/// <summary>
/// Routes that list the changes to a key, read a past value, and undo a change. An undo writes the
/// previous value in a new commit. The history is limited to the partition's change log.
/// </summary>
internal sealed class KeyHistoryRoutes(NodeAccess node)
{
    private const string Path = ApiPath.Root + "kv/{app}/";
    private static readonly string[] Get = [HttpMethods.Get];
    private static readonly string[] Post = [HttpMethods.Post];

    public void Map(IEndpointRouteBuilder routes, ManagementGuard guard)
    {
        void Route(string path, string[] methods, RequestDelegate response) =>
            routes.MapMethods(Path + path, methods, guard.Protect(response));

        Route("history", Get, KeyLocation.ForRead(node, ListAsync));
        Route("undo", Post, KeyLocation.ForWrite(node, UndoAsync));
    }

    private async Task ListAsync(HttpContext context, KeyLocation place)
    {
        var query = KeyArguments.Write(place.Partition, place.Key);
        if (context.Request.Query["limit"] is [{ } limit])
        {
            query = query.With("limit", limit);
        }

        if (context.Request.Query["after"] is [{ } after])
        {
            if (NumberOf(after) is not (> 0 and var last))
            {
                await RejectAsync(
                    context,
                    $"'after={after}' is invalid; expected 'next' from a page."
                );
                return;
            }

            query = query.With(KeyArguments.Revision, $"{last - 1}");
        }

        var response = await ReadAsync(KeyChangesView.ViewName, place, query, context);
        if (response.Code is not null)
        {
            await ViewResponses.RejectAsync(context, response);
            return;
        }

        var changes = response.Read<KvChangeList>();
        changes = await KeyEffects.AddAsync(node.Views, place, changes, context.RequestAborted);
        await ManagementResponse.WriteAsync(context, changes);
    }

    /// <summary>
    /// Responds with a past value of a key. The query parameter <c>asOf</c> selects the revision or
    /// time. Without <c>asOf</c>, responds with the current value.
    /// </summary>
    /// <param name="context">The request.</param>
    /// <param name="place">The key and its partition.</param>
    /// <param name="respondNow">
    /// Writes the key's current value as the response. Called if the change log did not keep the
    /// requested value and the key has not changed since.
    /// </param>
    public async Task GetValueAsync(
        HttpContext context,
        KeyLocation place,
        Func<KvEntry, Task> respondNow
    )
    {
        var asOf = context.Request.Query["asOf"].ToString();
        var query = KeyArguments.Write(place.Partition, place.Key);
        if (NumberOf(asOf) is { } revision)
        {
            query = query.With(KeyArguments.Revision, $"{revision}");
        }
        else if (!context.Request.Query.ContainsKey("asOf"))
        {
            query = query.With(KeyArguments.Revision, $"{long.MaxValue}");
        }
        else if (
            DateTimeOffset.TryParse(
                asOf,
                CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal,
                out var time
            )
        )
        {
            query = query.With(KeyArguments.Time, $"{time.ToUnixTimeMilliseconds()}");
        }
        else
        {
            await RejectAsync(context, $"'asOf={asOf}' is neither a revision nor a time.");
            return;
        }

        var response = await ReadAsync(PastValueView.ViewName, place, query, context);
        if (response.Code is not null)
        {
            await ViewResponses.RejectAsync(context, response);
            return;
        }

        var past = PastOf(response);
        if (
            past.State == PastState.ValueNotKept
            && !place.IsMisplaced
            && await node.Store(place.Partition.App).GetAsync(place.Key, context.RequestAborted)
                is { } now
            && now.Number == past.Number
        )
        {
            // The requested value is not in the change log, but it is still the key's current value.
            await respondNow(now);
            return;
        }

        if (past.State != PastState.Present)
        {
            await ProblemWriter.WriteAsync(
                context,
                KindOf(past.State),
                DescribeState(past.State, place.Key)
            );
            return;
        }

        context.Response.Headers["X-Waverless-Revision"] = $"{past.Number}";
        context.Response.Headers.XContentTypeOptions = "nosniff";
        context.Response.Headers.CacheControl = "no-store";
        await ManagementResponse.WriteAsync(context, past.Value, "application/octet-stream");
    }

    private async Task UndoAsync(HttpContext context, KeyLocation place)
    {
        if (NumberOf(context.Request.Query["revision"].ToString()) is not { } number || number == 0)
        {
            await RejectAsync(
                context,
                "The query parameter 'revision' must be the revision of the change to undo."
            );
            return;
        }

        // Read two values from the change log: the key's current value, and its value before the
        // change that is being undone.
        var (now, before) = (default(PastValue), default(PastValue));
        foreach (var upTo in (long[])[long.MaxValue, number - 1])
        {
            var query = KeyArguments
                .Write(place.Partition, place.Key)
                .With(KeyArguments.Revision, $"{upTo}");
            var response = await ReadAsync(PastValueView.ViewName, place, query, context);
            if (response.Code is not null)
            {
                await ViewResponses.RejectAsync(context, response);
                return;
            }

            (now, before) = (before, PastOf(response));
        }

        if (now.Number != (ulong)number)
        {
            await ChangedSinceAsync(context, place.Key, number);
            return;
        }

        if (before.State is PastState.ValueNotKept or PastState.BeforeLog)
        {
            await ProblemWriter.WriteAsync(
                context,
                KindOf(before.State),
                DescribeState(before.State, place.Key)
            );
            return;
        }

        TimeSpan? lifetime =
            before.DeadlineMs == 0
                ? null
                : TimeSpan.FromMilliseconds(before.DeadlineMs - node.NowMs);
        if (lifetime <= TimeSpan.Zero)
        {
            await ProblemWriter.WriteAsync(
                context,
                StatusTable.HistoryNotKept,
                $"The earlier value of '{place.Key}' has expired. Read it with 'asOf', and write it again."
            );
            return;
        }

        void RequireUnchanged(KvBatch batch)
        {
            if (now.State == PastState.Absent)
            {
                // The key must not have changed since it was read. RequireAbsent would miss a write
                // followed by a delete, so check a range that contains only this key.
                byte[] next = [.. place.Key.Span, 0];
                var since = Math.Max(now.Seen, now.Number);
                batch.Commit.RequireRangeUnchanged(place.Key.Span, next, since);
            }
            else
            {
                batch.RequireRevision(place.Key, now.Number);
            }
        }

        var edit = node.Edit(
            place.Partition.App,
            place.Key,
            RequireUnchanged,
            context.RequestAborted
        );
        var committed = await (
            before.State == PastState.Absent
                ? edit.DeleteAsync()
                : edit.SetAsync(
                    before.Value,
                    lifetime,
                    batch => new EntityExpiry(lifetime).Set(batch, place.Key, before.Value)
                )
        );
        await (
            committed is { Status: CommitStatus.ConditionFailed, Reason: null }
                ? ChangedSinceAsync(context, place.Key, number)
                : CommitResponse.WriteAsync(context, committed)
        );
    }

    private static Task ChangedSinceAsync(HttpContext context, KvKey key, long number) =>
        ProblemWriter.WriteAsync(
            context,
            StatusTable.ConditionFailed,
            $"Revision {number} is not the last change of '{key}'; nothing was undone."
        );

    private static Task RejectAsync(HttpContext context, string reason) =>
        ProblemWriter.WriteAsync(context, StatusTable.BadRequest, reason);

    private static long? NumberOf(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;

    private static PastValue PastOf(in ViewResponse response)
    {
        var (state, revision, seen, value, deadlineMs) = response.Read<PastValueReport>();
        return new PastValue(Enum.Parse<PastState>(state), revision, value)
        {
            Seen = seen,
            DeadlineMs = deadlineMs ?? 0,
        };
    }

    private static ProblemKind KindOf(PastState state) =>
        state == PastState.Absent ? StatusTable.UnknownKey : StatusTable.HistoryNotKept;

    private static string DescribeState(PastState state, KvKey key) =>
        state switch
        {
            PastState.Absent => $"'{key}' did not exist at that time.",
            PastState.ValueNotKept =>
                $"The value of '{key}' at that time was a blob or was too long for the change log.",
            _ => $"The change log does not reach back that far, and '{key}' has changed since.",
        };

    private ValueTask<ViewResponse> ReadAsync(
        string view,
        KeyLocation place,
        ViewQuery query,
        HttpContext context
    )
    {
        var home = node.Cluster?.Owners.OwnerOf(place.Partition).Value;
        var app = place.Partition.App;
        return node.Commits.Lockouts.ReadWholeAsync(
            app,
            TenantRows.OfKey(node.Catalog.Apps.GetValueOrDefault(app), place.Key) ?? "",
            () =>
                node.Views.ReadAsync(
                    view,
                    query.With(NodeViews.NodeArgument, home is null ? null : $"{home}"),
                    context.RequestAborted
                )
        );
    }
}
