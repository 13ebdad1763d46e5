using System.Buffers;
using System.Text;
using Waverless.Apps;
using Waverless.Binary;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Invocations.Idempotency;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Serialization;
using Waverless.Tenancy;

namespace Waverless.Jobs;

/// <summary>
/// Enqueues calls whose callers do not wait for the response. Each call becomes a message to the
/// function and is acknowledged when the message is committed.
/// </summary>
internal sealed class DetachedCalls(
    CommitPipeline commits,
    JobQueue jobs,
    PayloadBudget budget,
    NodeReadiness ready
)
{
    /// <summary>Enqueues a call as a message.</summary>
    /// <param name="request">The call. Its timeout and its cascade option are ignored.</param>
    /// <param name="ct">Cancelled when the caller disconnects.</param>
    public async ValueTask<DetachedCall> EnqueueAsync(
        InvocationRequest request,
        CancellationToken ct
    )
    {
        try
        {
            await commits.OpenAsync(ready, request.Function.App, ct);
            return await CheckAsync(request, ct);
        }
        catch (OperationCanceledException)
        {
            return Failed(
                request,
                ct.IsCancellationRequested
                    ? InvocationStatus.Cancelled
                    : InvocationStatus.Unavailable,
                "The call was not enqueued: the caller disconnected, or the node is stopping."
            );
        }
        catch (StorageException failure)
        {
            return Failed(request, CommitFailures.StatusOf(failure), failure.Message);
        }
    }

    private async ValueTask<DetachedCall> CheckAsync(
        InvocationRequest request,
        CancellationToken ct
    )
    {
        var address = request.Function;
        if (!commits.Catalog.TryFind(address.App, address.Function, out var function))
        {
            var missing = CallRejection.NotFound(commits.Catalog, address);
            return new DetachedCall(default, missing);
        }

        var bytesMax = PayloadLimits.Of(commits.Catalog).For(function);
        using var lease = budget.Open(request.Payload);
        var read = await PayloadReader.ReadAsync(request.Payload, bytesMax, lease, ct);
        if (read.Rejection is { } refusal)
        {
            return new DetachedCall(default, refusal.WithFunction(address));
        }

        if (function.App.Declared.IsKeyed)
        {
            var sender = commits.Contexts.TenantContext.Named(request.FairnessKey);
            var key = CallKey.Of(
                function,
                request.With(request.PartitionKey, read.Payload).With(sender)
            );
            if (key.Rejection is not null)
            {
                return new DetachedCall(default, key.Rejection);
            }

            request = request.With(key.Key, read.Payload);
        }

        var payload = RequestInput.ToMessage(request, BodyOf(read.Payload));
        if (payload.Length > bytesMax)
        {
            var tooLarge = PayloadReader.TooLarge(payload.Length, bytesMax);
            return new DetachedCall(default, tooLarge.WithFunction(address));
        }

        var home = AttemptFactory.HomeOf(function, request.PartitionKey);
        if (
            request.IdempotencyKey is not null
            && IdempotencyRequest.Of(function, request, home, read.Payload).Validate(function)
                is { } refused
        )
        {
            return new DetachedCall(default, refused);
        }

        return await EnqueueAsync(request, home, function, payload, ct);
    }

    private async ValueTask<DetachedCall> EnqueueAsync(
        InvocationRequest request,
        PartitionId home,
        DeployedFunction function,
        byte[] payload,
        CancellationToken ct
    )
    {
        var isKeyed = function.App.Declared.IsKeyed;
        var options = new MessageOptions
        {
            PartitionKey = request.PartitionKey,
            IdempotencyKey = request.IdempotencyKey,
        };
        var message = new Message(request.Function, payload, options)
        {
            Principal = IdempotencyRequest.PrincipalOf(request),
            Flags = FlagsOf(request),
            Request = IncomingRequest.ToMessage(request),
            RequestLine = request.HttpHead?.Target?.Identify(
                request.HttpMethod,
                request.HttpHead.Query
            ),
            HeaderHash = request.HeaderHash,
            Home = home,
            IsBound = isKeyed,
            PartitionKey = isKeyed ? request.PartitionKey : null,
            SenderSpelling = request.IdempotencyKey is null
                ? null
                : KeySpellings.OtherOf(
                    function.App.Manifest,
                    function.Manifest.PartitionBy,
                    request,
                    request.PartitionKey
                ),
            Tag = new JobTag(jobs.Records.NewKey(), User: request.JobUser)
            {
                IsStrictRequest = request.Trigger == TriggerKind.Http,
                Details = new()
                {
                    StartedBy =
                        request.Trigger == TriggerKind.Http
                            ? new(JobOrigin.Request, $"{request.Function}")
                            : JobOrigin.OfCaller(),
                },
            },
        };
        if (jobs.Records.RefuseWorkflow(request.Function, message.Job) is { } refused)
        {
            return Failed(request, refused.Status, refused.Reason);
        }

        var former = request.IdempotencyKey is null ? null : FormerPrincipal.Of(request);
        var earlier = former is null
            ? null
            : await jobs.FindAsync(message with { Principal = former.Principal }, ct);
        if (former is { IsShared: true } && earlier is { Result.IsCommitted: true })
        {
            return new DetachedCall(default, FormerPrincipal.Withheld(request.Function));
        }

        var context = commits.Contexts.Apply(request, null).ToContext();
        if (IdempotencyRequest.SeparatedOf(request) is { } separated)
        {
            var tenant = commits.Contexts.TenantOfKey(context.Baggage);
            earlier ??= await jobs.FindAsync(
                message with
                {
                    Principal = separated,
                    KeyTenant = tenant,
                },
                ct
            );
        }

        var queued = earlier ?? await jobs.EnqueueAsync(message, context, ct);
        return queued.Result switch
        {
            { IsCommitted: true } => new DetachedCall(queued.Event, null, queued.Id),
            { Rejection: CommitRejection.IdempotencyKeyReused, Reason: var reason } => Failed(
                request,
                InvocationStatus.IdempotencyKeyReused,
                reason!
            ),
            var other => new DetachedCall(
                default,
                CommitFailures.ToResult(other, request.Function)
            ),
        };
    }

    /// <summary>Converts JSON to UTF-8, because messages have no charset.</summary>
    private static byte[] BodyOf(in Payload payload)
    {
        var bytes = payload.Bytes.ToArray();
        var isJson = payload.ContentType is { } type && JsonSyntax.IsJsonType(type);
        try
        {
            return
                isJson
                && Charset.Of(payload.ContentType, out _) is { } encoding and not UTF8Encoding
                ? Encoding.Convert(encoding, Encoding.UTF8, bytes)
                : bytes;
        }
        catch (DecoderFallbackException)
        {
            // The function rejects the payload.
            return bytes;
        }
    }

    /// <summary>
    /// Returns flags that describe the payload, because messages have no media type.
    /// </summary>
    private static EventFlags FlagsOf(InvocationRequest request) =>
        request.Trigger != TriggerKind.Http
            ? EventFlags.None
            : EventFlags.Request
                | (
                    request.Payload.ContentType is { } type && JsonSyntax.IsJsonType(type)
                        ? EventFlags.JsonRequest
                        : EventFlags.None
                )
                | (
                    request.HttpHead is { IsQueryOnly: true } || HttpHead.HasNoBody(request)
                        ? EventFlags.Query
                        : EventFlags.None
                )
                | (request.Values is null ? EventFlags.None : EventFlags.Values);

    private static DetachedCall Failed(
        InvocationRequest request,
        InvocationStatus status,
        string reason
    ) => new(default, InvocationResult.Fail(status, reason).WithFunction(request.Function));
}

/// <summary>The result of enqueueing a call whose caller does not wait for the response.</summary>
/// <param name="Id">Id of the event that will run the call.</param>
/// <param name="Failure">
/// Reason why the call was not enqueued. Null if the call was enqueued.
/// </param>
/// <param name="Job">
/// Id of the job that runs the call. Null if the call was not enqueued, or if it was enqueued by an
/// older release of Waverless.
/// </param>
internal readonly record struct DetachedCall(
    EventId Id,
    InvocationResult? Failure,
    JobId? Job = null
);
