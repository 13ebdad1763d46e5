using System.Collections.Frozen;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.Apps;
using Waverless.AspNetCore.Direct;
using Waverless.AspNetCore.Problems;
using Waverless.Invocations;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Functions;

/// <summary>
/// Handles HTTP requests that call functions. For a small request, the endpoint allocates only the
/// request object. Such a request completes synchronously unless it must wait for the function or
/// the network.
/// </summary>
/// <param name="node">The host's node.</param>
/// <param name="direct">Forwards requests to apps that run their own HTTP server.</param>
/// <param name="restricted">
/// Functions with their own authorization. Only their own endpoints may call them.
/// </param>
/// <param name="own">Endpoints that functions declare.</param>
internal sealed class FunctionEndpoint(
    NodeAccess node,
    DirectCalls direct,
    FrozenSet<FunctionAddress> restricted,
    IReadOnlyList<OwnRoute> own
)
{
    public Task InvokeAsync(HttpContext context)
    {
        var request = context.Request;
        var values = request.RouteValues;
        var app = values[FunctionRoutes.App] as string ?? "";
        var name = values[FunctionRoutes.Function] as string;
        var catalog = node.Catalog;
        if (Find(catalog, app, name) is not { } function)
        {
            if (OwnRoutes.FindOthers(own, request) is { Count: > 0 } others)
            {
                return FunctionMethods.RejectAsync(context, others);
            }

            return FunctionResponder.RejectAsync(
                context,
                StatusTable.NotFound,
                DescribeMissing(catalog, app, name)
            );
        }

        var trigger =
            FunctionMethods.Find(function.Manifest, request.Method)
            ?? FunctionMethods.FindWebSocket(function, context);
        if (trigger is null || restricted.Contains(function.Address))
        {
            return FunctionMethods.RejectAsync(context, function);
        }

        if (function.IsDirect)
        {
            if (trigger.Call == CallKind.Direct)
            {
                return ForwardAsync(context, function);
            }

            if (HasOtherPath(function, values))
            {
                return FunctionResponder.RejectAsync(
                    context,
                    StatusTable.NotFound,
                    $"'{function.Address}' has no subpaths for {request.Method}; expected "
                        + $"/{function.Address}."
                );
            }
        }

        return CallAsync(context, function, trigger);
    }

    /// <summary>Calls a function through a custom route that the function declares.</summary>
    public Task InvokeAsync(HttpContext context, OwnRoute route)
    {
        var (app, name) = (route.Function.App, route.Function.Function);
        return Find(node.Catalog, app, name) is { } function
            ? CallAsync(context, function, route.Trigger)
            : FunctionResponder.RejectAsync(
                context,
                StatusTable.NotFound,
                DescribeMissing(node.Catalog, app, name)
            );
    }

    /// <summary>
    /// Forwards the request to the app's own server. The app handles the query and all headers.
    /// </summary>
    private Task ForwardAsync(HttpContext context, DeployedFunction function) =>
        PartitionValue.RejectMissing(context, function, out var partition)
        ?? RequestBody.RejectTooLarge(context, function)
        ?? direct.HandleAsync(context, function, partition);

    private static bool HasOtherPath(DeployedFunction function, RouteValueDictionary values) =>
        values[FunctionRoutes.Rest] is string { Length: > 0 }
        && function.Manifest.Home?.RouteSegment is null;

    private Task CallAsync(HttpContext context, DeployedFunction function, HttpTrigger trigger)
    {
        var request = context.Request;
        var query = RequestQuery.Parse(request.QueryString);
        if (!RequestPreferences.TryRead(request, out var wishes))
        {
            return FunctionResponder.RejectAsync(
                context,
                StatusTable.BadRequest,
                $"The header '{RequestPreferences.KeyHeader}' occurs more than once; expected one."
            );
        }

        if (wishes.RespondAsync && query.WaitForCascade)
        {
            return FunctionResponder.RejectAsync(
                context,
                StatusTable.BadRequest,
                $"'{RequestPreferences.Async}' and 'wait=cascade' cannot be combined."
            );
        }

        if (PartitionValue.RejectMissing(context, function, out var partition) is { } refusal)
        {
            return refusal;
        }

        if (trigger.IsCgi)
        {
            context.Features.Set(CgiResponse.Instance);
        }

        if (trigger.Verb == HttpVerb.Get)
        {
            var payload = ReadsQuery(function) ? Payload.None : query.ToPayload();
            return RunAsync(context, function, trigger, payload, query, wishes, partition);
        }

        if (
            (
                RequestBody.RejectTooLarge(context, function)
                ?? CompressedBody.RejectUnknown(context)
            ) is
            { } refused
        )
        {
            return refused;
        }

        var body = RequestBody.Open(context, function.App.Loaded.Traits.Kind);
        if (body.IsShortStream(request) && node.Cluster is not null)
        {
            return ReceiveAndRunAsync(
                context,
                function,
                trigger,
                body.Payload,
                query,
                wishes,
                partition
            );
        }

        var running = RunAsync(context, function, trigger, body.Payload, query, wishes, partition);
        if (!running.IsCompletedSuccessfully)
        {
            return ReleaseLaterAsync(running, body);
        }

        body.Release();
        return Task.CompletedTask;
    }

    /// <summary>
    /// Buffers a short request body and then starts the call. Unlike a stream, a buffered body needs
    /// no separate connection when the call is forwarded. It can also be resent after a node failure.
    /// </summary>
    private async Task ReceiveAndRunAsync(
        HttpContext context,
        DeployedFunction function,
        HttpTrigger trigger,
        Payload stream,
        RequestQuery query,
        RequestPreferences wishes,
        string? partition
    )
    {
        var read = await RequestBody.ReceiveAsync(context, function, stream, node.DrainOver);
        await (
            read.Rejection is { } refusal
                ? FunctionResponder.WriteAsync(context, refusal)
                : RunAsync(context, function, trigger, read.Payload, query, wishes, partition)
        );
    }

    private Task RunAsync(
        HttpContext context,
        DeployedFunction function,
        HttpTrigger trigger,
        Payload payload,
        in RequestQuery query,
        in RequestPreferences wishes,
        string? partition
    )
    {
        var isQuick =
            function.Statistics.IsShort && !query.WaitForCascade && wishes.IdempotencyKey is null;
        var caller = CallCancellation.Rent(context, node.DrainOver);
        var call = new InvocationRequest(function.Address, payload)
        {
            Target = function,
            Trigger = TriggerKind.Http,
            WaitForCascade = query.WaitForCascade,
            PartitionKey = partition,
            IdempotencyKey = wishes.IdempotencyKey,
            Principal = wishes.IdempotencyKey is null ? null : context.User.Identity?.Name,
            JobUser = wishes.RespondAsync ? context.User.Identity?.Name : null,
            Trace = TraceHeaders.Incoming(context),
            HttpMethod = context.Request.Method,
            HttpPath = context.Request.Path.Value,
            QuickCaller = isQuick ? caller : null,
            HttpHead = HeadOf(context.Request, function, payload, query),
            Values = RequestParts.Read(context, function, trigger),
        };
        if (wishes.RespondAsync)
        {
            return EnqueueAsync(context, call);
        }

        if (!isQuick)
        {
            caller.StartMonitoring();
        }

        var running = node.Invoker.InvokeAsync(call, caller.Token);
        if (!running.IsCompletedSuccessfully)
        {
            caller.StartMonitoring();
            return RespondLaterAsync(context, running, caller);
        }

        caller.Return();
        return FunctionResponder.WriteAsync(context, running.Result);
    }

    private static bool ReadsQuery(DeployedFunction function) =>
        function.App.Loaded.Traits.QueryReaders.Contains(function.Address.Function);

    /// <summary>
    /// Returns the parts of the request that the function receives in addition to the payload. A
    /// .NET function receives the query string if it reads parameters from it, or if the request
    /// has no body.
    /// </summary>
    private static HttpHead? HeadOf(
        HttpRequest request,
        DeployedFunction function,
        in Payload payload,
        in RequestQuery query
    )
    {
        var traits = function.App.Loaded.Traits;
        if (traits.ReadsRequests)
        {
            return RequestParts.HeadOf(request);
        }

        var isRead =
            traits.Kind == InstanceKind.Managed
            && !query.Rest.IsEmpty
            && (payload is { Reader: null, Bytes.IsEmpty: true } || ReadsQuery(function));
        return isRead ? HttpHead.OfQuery(query.Rest.ToString()) : null;
    }

    private async Task EnqueueAsync(HttpContext context, InvocationRequest call)
    {
        var enqueued = await node.Detached.EnqueueAsync(call, context.RequestAborted);
        await (
            enqueued.Failure is { } failure
                ? FunctionResponder.WriteAsync(context, failure)
                : AcceptedResponse.WriteAsync(context, enqueued.Id, enqueued.Job)
        );
    }

    private static async Task RespondLaterAsync(
        HttpContext context,
        ValueTask<InvocationResult> running,
        CallCancellation caller
    )
    {
        var result = await running;
        caller.Return();
        await FunctionResponder.WriteAsync(context, result);
    }

    private static async Task ReleaseLaterAsync(Task running, RequestBody body)
    {
        await running;
        body.Release();
    }

    private static DeployedFunction? Find(CatalogSnapshot catalog, string app, string? name)
    {
        if (!catalog.Apps.TryGetValue(app, out var deployed))
        {
            return null;
        }

        name ??= deployed.Manifest.DefaultFunction;
        return name is null ? null : deployed.Functions.GetValueOrDefault(name);
    }

    private static string? DescribeMissing(CatalogSnapshot catalog, string app, string? name)
    {
        if (name is not null || !catalog.Apps.TryGetValue(app, out var deployed))
        {
            return CallRejection.NotFound(catalog, new FunctionAddress(app, name ?? "")).Error;
        }

        var some = string.Join(", ", deployed.Functions.Keys.Order().Take(16));
        return $"The app '{app}' has no default function; expected /{app}/ and one of: {some}.";
    }
}
