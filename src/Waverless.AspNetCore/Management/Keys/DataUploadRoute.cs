using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Matching;
using Microsoft.AspNetCore.Routing.Patterns;
using Waverless.Apps;
using Waverless.AspNetCore.Functions;
using Waverless.AspNetCore.Problems;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Processes.Original;

namespace Waverless.AspNetCore.Management.Keys;

/// <summary>
/// Maps <c>POST /upload_data</c> of the original Waverless, which writes a key and returns the response of
/// the last function that the write triggers directly.
/// </summary>
internal sealed class DataUploadRoute(NodeAccess node, TimeProvider time)
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan RemovalPollInterval = TimeSpan.FromMilliseconds(250);

    // A parameter lets an endpoint of the host keep the path. With OwnsRoot, /{app} must not come first.
    public void Map(IEndpointRouteBuilder routes, ManagementGuard guard, bool ownsRoot) =>
        routes
            .Map(
                RoutePatternFactory.Parse(
                    "/{upload}",
                    defaults: null,
                    parameterPolicies: new RouteValueDictionary
                    {
                        ["upload"] = new UploadConstraint(),
                    }
                ),
                guard.Protect(HandleAsync)
            )
            .WithDisplayName(FunctionRoutes.NameOf("upload_data"))
            .WithOrder(ownsRoot ? 0 : 1);

    private async Task HandleAsync(HttpContext context)
    {
        Task RejectAsync(Problem problem) =>
            ProblemWriter.WriteAsync(context, problem with { HasOriginalMessage = true });

        var arrivedMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        RequestBody.LiftServerLimit(context);
        var write = node.Cascades.BeginWrite();
        try
        {
            int events;
            string app;
            await using (var upload = await DataUpload.ReadAsync(node, context.Request))
            {
                AuditRecorder.SetTarget(context, $"{upload.App}/{upload.Key}");
                app = upload.App;
                events = await CommitAsync(upload, write, context.RequestAborted);
            }

            var result = await WaitAsync(app, write, events, context.RequestAborted);
            await FunctionResponder.WriteAsync(
                context,
                ResultTimes.SetArrival(result.Body, arrivedMs),
                result.ContentType
            );
        }
        catch (UploadException refused)
        {
            await RejectAsync(refused.Problem);
        }
        catch (KvWriteException refused)
        {
            await RejectAsync(CommitResponse.ProblemOf(refused.Result));
        }
        catch (StorageException failure)
        {
            await RejectAsync(new Problem(StoreFailures.KindOf(failure), failure.Message));
        }
        finally
        {
            node.Cascades.Close(write);
        }
    }

    /// <summary>Writes the key, and returns the number of events that the write has created.</summary>
    private async Task<int> CommitAsync(DataUpload upload, AwaitedWrite write, CancellationToken ct)
    {
        var triggers = DataUpload.TriggersOf(node.Catalog, upload.App, upload.Key);

        // Debounced events do not respond to their writers.
        triggers.RemoveAll(target => target.Debounce is not null);
        var onlyIfNew = triggers.Count(target => target.Trigger.Kind == KeyTriggerKind.New);

        // Only a condition tells whether the triggers for new keys have fired.
        for (var isNew = true; ; isNew = !isNew)
        {
            ct.ThrowIfCancellationRequested();
            var edit = node.Edit(
                upload.App,
                upload.Key,
                batch =>
                {
                    batch.Cascade = write.Root;
                    if (onlyIfNew > 0)
                    {
                        _ = isNew
                            ? batch.RequireAbsent(upload.Key)
                            : batch.RequirePresent(upload.Key);
                    }
                },
                ct
            );
            var result = await upload.Value.CommitAsync(edit, null);
            if (result.IsCommitted)
            {
                return triggers.Count - (isNew ? 0 : onlyIfNew);
            }

            if (
                onlyIfNew == 0
                || result is not { Status: CommitStatus.ConditionFailed, FailedCondition: 0 }
            )
            {
                throw new UploadException(CommitResponse.ProblemOf(result));
            }
        }
    }

    private async Task<InvocationResult> WaitAsync(
        string app,
        AwaitedWrite write,
        int events,
        CancellationToken ct
    )
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct, node.Stopping);
        try
        {
            var waiting = write.WaitAsync(events).WaitAsync(WaitTimeout, time, ending.Token);
            while (!waiting.IsCompleted)
            {
                // The events of a removed app are held or deleted, so no result arrives.
                if (!node.Catalog.Apps.ContainsKey(app))
                {
                    await ending.CancelAsync();
                    throw new UploadException(
                        new Problem(
                            StatusTable.NotFound,
                            $"The key was written, but the app '{app}' was removed."
                        )
                    );
                }

                await ((Task)waiting)
                    .WaitAsync(RemovalPollInterval, time, CancellationToken.None)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            var result = await waiting;
            return result.IsCompleted
                ? result
                : throw new UploadException(
                    new Problem(StatusTable.Failed, $"The key was written. {result.Error}")
                );
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException)
        {
            throw new UploadException(
                new Problem(
                    StatusTable.TimedOut,
                    "The key was written, but its functions have not ended yet."
                )
            );
        }
    }

    private sealed class UploadConstraint : IRouteConstraint, IParameterLiteralNodeMatchingPolicy
    {
        public bool Match(
            HttpContext? httpContext,
            IRouter? route,
            string routeKey,
            RouteValueDictionary values,
            RouteDirection routeDirection
        ) =>
            httpContext?.Request.Method == HttpMethods.Post
            && values[routeKey] is string text
            && MatchesLiteral(routeKey, text);

        public bool MatchesLiteral(string parameterName, string literal) =>
            literal == "upload_data";
    }
}
