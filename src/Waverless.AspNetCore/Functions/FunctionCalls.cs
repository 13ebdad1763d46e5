using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Timeouts;
using Waverless.Apps;
using Waverless.AspNetCore.Endpoints;
using Waverless.AspNetCore.Problems;
using Waverless.AspNetCore.Users;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Functions;

/// <summary>
/// Converts HTTP requests to calls of functions. For a small request, only the request object is
/// allocated. Such a request completes synchronously unless it must wait for the function or the network.
/// </summary>
internal sealed class FunctionCalls(
    NodeAccess node,
    CallerIdentity callers,
    ContextRule contexts,
    HttpSenders senders
)
{
    /// <summary>Calls a function and writes its response.</summary>
    /// <param name="context">The request.</param>
    /// <param name="function">The function.</param>
    /// <param name="trigger">Trigger that matches the request.</param>
    /// <param name="route">Route of a .NET function. Null for an uploaded app.</param>
    public Task RunAsync(
        HttpContext context,
        DeployedFunction function,
        HttpTrigger trigger,
        OwnRoute? route
    )
    {
        var query = RequestQuery.Parse(context.Request.QueryString);
        if (!RequestPreferences.TryRead(context.Request, out var wishes))
        {
            return FunctionResponder.RejectAsync(
                context,
                StatusTable.BadRequest,
                $"The header '{RequestPreferences.KeyHeader}' occurs more than once; expected one."
            );
        }

        var filters =
            route is { HasFilters: true } && EndpointFilters.IsManaged(function)
                ? context.GetEndpoint()!.Metadata.GetMetadata<EndpointFilters>()?.Chain
                : null;

        // A job has no request, so the header would let a caller avoid the filters.
        wishes = wishes with
        {
            RespondAsync = wishes.RespondAsync && !trigger.IgnoresAsync && filters is null,
        };
        if (wishes.RespondAsync && query.WaitForCascade)
        {
            return FunctionResponder.RejectAsync(
                context,
                StatusTable.BadRequest,
                $"'{RequestPreferences.Async}' and 'wait=cascade' cannot be combined."
            );
        }

        var refusal =
            PartitionValue.RejectMissing(context, function, out var partition)
            ?? (
                trigger.Verb == HttpVerb.Get
                    ? null
                    : RequestBody.RejectTooLarge(context, function)
                        ?? (
                            function.Uses(GuestHttp.Handler)
                                ? null
                                : CompressedBody.RejectUnknown(context)
                        )
            )
            ?? (route is null ? null : RequestChecks.Reject(context, route));
        if (refusal is not null)
        {
            return refusal;
        }

        if (trigger.IsCgi)
        {
            context.Features.Set(
                function.App.Manifest.Boundary is { } rules ? new(rules) : CgiResponse.Instance
            );
        }

        var call = new Call(context, function, trigger, route, query, wishes, partition, filters);
        return RequestChecks.MayBeForged(context) ? CheckAndRunAsync(call) : ReadAndRunAsync(call);
    }

    /// <summary>Creates a call that host code makes for a user. Null if the request was rejected.</summary>
    /// <param name="context">The request that the user would send.</param>
    /// <param name="identity">The context that identifies the user.</param>
    /// <param name="target">The function.</param>
    /// <param name="wishes">Options of the call.</param>
    /// <param name="payload">The body.</param>
    public InvocationRequest? CreateRequest(
        HttpContext context,
        HttpContext identity,
        FunctionTarget target,
        RequestPreferences wishes,
        Payload payload
    )
    {
        if (
            PartitionValue.RejectMissing(context, target.Function, out var partition) is not null
            || callers.RejectFairnessKey(context, out var fairnessKey, identity) is not null
        )
        {
            return null;
        }

        var query = new RequestQuery(
            context.Request.QueryString.Value.AsMemory().TrimStart('?'),
            false
        );
        var call = new Call(
            context,
            target.Function,
            target.Trigger,
            target.Route,
            query,
            wishes,
            partition,
            target.Filters?.Chain
        );
        return CreateRequest(call, payload, identity, fairnessKey, null, null);
    }

    public ValueTask<InvocationResult> InvokeAsync(
        InvocationRequest request,
        CancellationToken ct
    ) =>
        request.Filter is FilteredCall filters
            ? filters.EndAsync(node.Invoker.InvokeAsync(request, ct))
            : node.Invoker.InvokeAsync(request, ct);

    private async Task CheckAndRunAsync(Call call)
    {
        RequestBody.LiftDefaultLimit(call.Context);
        await (
            await RequestChecks.PassesJsonAsync(call.Context, call.Route)
            && !await RequestChecks.IsTrustedAsync(call.Context)
                ? RequestChecks.RejectForgedAsync(call.Context)
                : ReadAndRunAsync(call)
        );
    }

    private Task ReadAndRunAsync(in Call call)
    {
        var context = call.Context;
        if (call.Trigger.Verb == HttpVerb.Get)
        {
            return RunAsync(call, call.ReadsQuery ? Payload.None : call.Query.ToPayload());
        }

        if (call.Route is { ReadsForm: true } && RequestBody.HasBody(context))
        {
            return ReadFormAndRunAsync(call);
        }

        var body = RequestBody.Open(context, call.Function.App.Traits.Kind, call.IsHandler);
        if (
            body.IsShortStream(context.Request)
            && node.Cluster is not null
            && call.Trigger.Stream != StreamMode.Duplex
        )
        {
            return ReceiveAndRunAsync(call, body.Payload);
        }

        var running = RunAsync(call, body.Payload);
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
    private async Task ReceiveAndRunAsync(Call call, Payload stream)
    {
        var read = await RequestBody.ReceiveAsync(
            call.Context,
            call.Function,
            stream,
            node.DrainOver
        );
        await (
            read.Rejection is { } refusal
                ? FunctionResponder.WriteAsync(call.Context, refusal)
                : RunAsync(call, read.Payload)
        );
    }

    /// <summary>Lets ASP.NET Core read the form, which the host's middleware may already have done.</summary>
    private async Task ReadFormAndRunAsync(Call call)
    {
        var context = call.Context;
        var limit = Math.Min(
            call.Function.Manifest.Limits.Body,
            RequestBody.HostLimitOf(context) ?? long.MaxValue
        );
        RequestBody.SetServerLimit(context, limit);
        IFormCollection form;
        try
        {
            form = await FormBody.ReadAsync(context);
        }
        catch (Exception e) when (FormBody.ExplainFolder(e) is { } unusable)
        {
            throw unusable;
        }
        catch (Exception e) when (e is InvalidDataException or IOException)
        {
            ClientBody.EndConnection(context, e);
            var isTooLarge =
                e is BadHttpRequestException { StatusCode: StatusCodes.Status413PayloadTooLarge };
            await FunctionResponder.RejectAsync(
                context,
                isTooLarge ? StatusTable.PayloadTooLarge : StatusTable.BadPayload,
                $"The form for '{call.Function.Address}' cannot be read: {e.Message}"
            );
            return;
        }

        if (
            PartitionValue.RejectForm(
                context,
                call.Function,
                call.Route!.Declared,
                () =>
                    RequestParts.Read(context, call.Function, call.Route.Trigger, needsUser: false),
                form
            ) is
            { } refusal
        )
        {
            await refusal;
            return;
        }

        // The payload is a stream, so that the node reads the files only after it has admitted the call.
        var pipe = new Pipe();
        var writing = FormBody.WriteAsync(form, pipe.Writer);
        try
        {
            await RunAsync(call, Payload.From(pipe.Reader, context.Request.ContentType));
        }
        finally
        {
            await pipe.Reader.CompleteAsync();
            await writing;
        }
    }

    private Task RunAsync(in Call call, Payload payload)
    {
        var context = call.Context;
        var function = call.Function;
        var wishes = call.Wishes;
        if (callers.RejectFairnessKey(context, out var fairnessKey) is { } invalid)
        {
            return invalid;
        }

        var isPlain = !call.Query.WaitForCascade && wishes.IdempotencyKey is null;
        var isQuick = isPlain && function.Statistics.IsShort;
        var caller = CallCancellation.Rent(context, node.DrainOver);
        var sink = isPlain ? SinkOf(call, payload) : null;
        var request = CreateRequest(
            call,
            payload,
            context,
            fairnessKey,
            isQuick ? caller : null,
            sink
        );
        if (wishes.RespondAsync)
        {
            return EnqueueAsync(context, request);
        }

        if (!isQuick)
        {
            caller.StartMonitoring();
        }

        var running = InvokeAsync(request, caller.Token);
        if (!running.IsCompletedSuccessfully)
        {
            caller.StartMonitoring();
            return RespondLaterAsync(context, request, running, caller);
        }

        caller.Return();
        return RespondAsync(context, request, running.Result);
    }

    private InvocationRequest CreateRequest(
        in Call call,
        in Payload payload,
        HttpContext identity,
        string? fairnessKey,
        CallCancellation? caller,
        IResponseSink? sink
    )
    {
        var context = call.Context;
        var function = call.Function;
        var wishes = call.Wishes;
        var (principal, former) = wishes.IdempotencyKey is null
            ? default
            : callers.PrincipalsOf(identity);
        var jobUser = wishes.RespondAsync ? callers.OwnerOf(identity) : null;
        return new InvocationRequest(function.Address, payload)
        {
            Target = function,
            Sender = senders.IsUsed
                ? senders.Take(context.Request.Headers[HttpSenders.Header])
                : null,
            Trigger = TriggerKind.Http,
            WaitForCascade = call.Query.WaitForCascade,
            PartitionKey = call.Partition,
            FairnessKey = fairnessKey,
            IdempotencyKey = wishes.IdempotencyKey,
            Principal = principal,
            FormerPrincipal = former,
            HeaderHash = wishes.IdempotencyKey is null
                ? null
                : ComparedHeaders.HashOf(context, function),
            SeparatedPrincipal = wishes.IdempotencyKey is null
                ? null
                : callers.SeparatedOwnerOf(identity),
            Baggage = contexts
                .OfRequest(
                    contexts.Carried is null ? null : context.RequestServices,
                    CallerIdentity.UserOf(context)
                )
                .With(BaggageTag.Owner, jobUser ?? callers.OwnerOfWork(identity)),
            JobUser = wishes.RespondAsync ? jobUser ?? JobSecrets.NewOwner(node) : null,
            Trace = TraceHeaders.Incoming(context),
            HttpMethod = context.Request.Method,
            HttpPath = context.Request.Path.Value,
            PathBase = context.Request.PathBase.Value,
            StreamBytes =
                payload.Reader is null || context.Request.Headers.ContentEncoding.Count > 0
                    ? null
                    : context.Request.ContentLength,
            QuickCaller = caller,
            HttpHead = HeadOf(call, payload),
            Files = function.Manifest.Split is null
                ? null
                : UploadedFiles.ReadAsync(context.Request, payload),
            Values = RequestParts.Read(
                context,
                function,
                call.Trigger,
                needsUser: wishes.RespondAsync && call.Filters is not null
            ),
            Sink = sink,
            Filter = call.Filters is { } chain
                ? new FilteredCall(chain, context, contexts.Carried)
                : null,
        };
    }

    /// <summary>
    /// Returns the parts of the request that the function receives in addition to the payload. A
    /// .NET function receives the query string if it reads parameters from it, or if the request
    /// has no body.
    /// </summary>
    private static HttpHead? HeadOf(in Call call, in Payload payload)
    {
        var traits = call.Function.App.Traits;
        if (traits.ReadsRequests)
        {
            return RequestParts.HeadOf(call.Context, call.Function, call.Trigger);
        }

        if (call.Function.Manifest.Split is not null)
        {
            return HttpHead.OfQuery(call.Query.Rest.ToString());
        }

        var isRead =
            traits.Kind == InstanceKind.Managed
            && !call.Query.Rest.IsEmpty
            && (payload is { Reader: null, Bytes.IsEmpty: true } || call.ReadsQuery);
        return isRead ? HttpHead.OfQuery(call.Query.Rest.ToString()) : null;
    }

    private static IResponseSink? SinkOf(in Call call, in Payload payload)
    {
        if (call.Route is { MayStream: true })
        {
            return new ResponseSink(call.Context, call.Route);
        }

        return call.Function.IsStreamed(call.Trigger)
            ? new GuestSink(call.Context, call.Function, call.Trigger, payload.Reader is not null)
            : null;
    }

    private async Task EnqueueAsync(HttpContext context, InvocationRequest request)
    {
        var (enqueued, id) = await JobSecrets.EnqueueAsync(node, request, context.RequestAborted);
        await (
            enqueued.Failure is { } failure
                ? RespondAsync(context, request, failure)
                : AcceptedResponse.WriteAsync(context, enqueued, id)
        );
    }

    private static async Task RespondLaterAsync(
        HttpContext context,
        InvocationRequest request,
        ValueTask<InvocationResult> running,
        CallCancellation caller
    )
    {
        var result = await running;
        caller.Return();
        await RespondAsync(context, request, result);
    }

    private static Task RespondAsync(
        HttpContext context,
        InvocationRequest request,
        in InvocationResult result
    )
    {
        if (request.Sink is GuestSink { HasStarted: true } guest)
        {
            return guest.EndAsync(result);
        }

        if (
            request.Sink is ResponseSink { HasStarted: true }
            || (request.Filter is not null && context.Response.HasStarted)
        )
        {
            // The status has been sent. Only a broken connection shows that the function did not commit.
            if (!result.IsCompleted)
            {
                context.Abort();
            }

            return Task.CompletedTask;
        }

        if (!result.IsCompleted)
        {
            // The middleware for request timeouts responds when it catches this exception.
            context
                .Features.Get<IHttpRequestTimeoutFeature>()
                ?.RequestTimeoutToken.ThrowIfCancellationRequested();
            if (FunctionExceptions.Rethrow(context, result) is { } thrown)
            {
                return thrown;
            }
        }

        return FunctionResponder.WriteAsync(
            context,
            result,
            request.Target!.Uses(GuestHttp.Handler)
        );
    }

    private static async Task ReleaseLaterAsync(Task running, RequestBody body)
    {
        try
        {
            await running;
        }
        finally
        {
            body.Release();
        }
    }

    private readonly record struct Call(
        HttpContext Context,
        DeployedFunction Function,
        HttpTrigger Trigger,
        OwnRoute? Route,
        RequestQuery Query,
        RequestPreferences Wishes,
        string? Partition,
        EndpointFilterDelegate? Filters
    )
    {
        public bool IsHandler => Function.Uses(GuestHttp.Handler);

        /// <summary>Whether the query string contains parameters, and is never the payload.</summary>
        public bool ReadsQuery =>
            Route is { HasParameters: true }
            || Function.App.Traits.QueryReaders.Contains(Function.Address.Function);
    }
}
