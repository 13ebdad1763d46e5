using System.Buffers;
using System.Diagnostics;
using System.IO.Pipelines;
using Waverless.Apps;
using Waverless.Cluster.Locking;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Messaging;
using Waverless.Runtime;

namespace Waverless.Cluster.Calls;

/// <summary>Calls functions on other nodes. Connection errors are returned as results.</summary>
internal sealed class RemoteCalls(
    PeerClient peers,
    TimeProvider time,
    ulong bootId,
    IRequestSettings? settings = null
)
{
    private static readonly TimeSpan TimeoutDefault = TimeSpan.FromMinutes(10);

    /// <summary>Calls a function on a node, without retries.</summary>
    /// <param name="node">The node to call.</param>
    /// <param name="function">The called function, as this node has deployed it.</param>
    /// <param name="caller">The calling function. Null for a root call.</param>
    /// <param name="request">The call.</param>
    /// <param name="left">
    /// The remaining time for the call. Null if only the function's own timeout applies.
    /// </param>
    /// <param name="connectTimeout">The timeout for connecting to the node.</param>
    /// <param name="trace">The trace context that the call continues.</param>
    /// <param name="ct">Cancelled when the caller disconnects.</param>
    public async ValueTask<CallOutcome> CallAsync(
        NodeId node,
        DeployedFunction function,
        Caller? caller,
        InvocationRequest request,
        TimeSpan? left,
        TimeSpan connectTimeout,
        ActivityContext trace,
        CancellationToken ct
    )
    {
        var wire = CallCodec.Encode(request, caller, TraceRef.From(trace));
        wire.Generation = function.App.CurrentGeneration;
        if (function is { Sensitive: not null, App.Traits.Script: not null })
        {
            wire.Sensitive.AddRange(function.UndeclaredSensitive);
        }

        var chain = caller?.Strand?.CallChain(bootId) ?? caller?.RemoteChain ?? [];
        wire.Callers.AddRange(chain.Select(LockWaitCodec.Encode));
        if (
            settings is not null
            && request.Target?.App.Traits.Kind == InstanceKind.Managed
            && wire.HasHttpMethod
        )
        {
            wire.HttpSettings = settings.Summary;
        }

        var isConnecting = false;
        try
        {
            var isLarge =
                request.Payload.Reader is not null
                || request.Payload.Bytes.Length > CallLimits.MessageBytesMax;

            // The response of a guest can turn out to be too large to be held.
            var mayHaveParts =
                request.Sink is not null && function.App.Traits.Http != GuestHttp.None;
            if (request.Sink is { IsNeeded: true } || (isLarge && mayHaveParts))
            {
                wire.AcceptsParts = true;
                wire.IsBuffered = !isLarge;
            }
            else if (!isLarge)
            {
                wire.AcceptsRunning = mayHaveParts;
                return await SendAsync(node, wire, request.Payload, TimeoutOf(left, caller), ct);
            }

            isConnecting = true;
            await using var stream = await peers.ConnectAsync(
                node,
                ClusterMessages.LargeCall,
                connectTimeout,
                time,
                ct
            );
            isConnecting = false;
            return wire.AcceptsParts
                ? await RelayAsync(stream, node, wire, request, ct)
                : await StreamAsync(stream, node, wire, request.Payload, ct);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return Responded(CallRejection.Cancelled(request.Function));
        }
        catch (TransportStreamException lost)
        {
            return Failed(request, lost.Error) with { IsUnsent = isConnecting };
        }
        catch (Exception broken) when (broken is IOException or InvalidDataException)
        {
            var lost = InvocationResult.Fail(
                InvocationStatus.NodeLost,
                $"'{request.Function}': the connection to node {node} was lost: {broken.Message}"
            );
            return new CallOutcome(lost, CallFailure.MayHaveBegun);
        }

        async ValueTask<CallOutcome> SendAsync(
            NodeId to,
            CallRequest call,
            Payload payload,
            TimeSpan wait,
            CancellationToken cancel
        )
        {
            var response = await peers.RequestAsync(
                to,
                ClusterMessages.Call,
                call,
                CallReply.Parser,
                wait,
                cancel,
                trace,
                connectTimeout,
                new BytesField(CallRequest.PayloadFieldNumber, payload.Bytes)
            );
            if (response.Reply is { ResponseId: not 0 } kept)
            {
                return Responded(await FetchAsync(to, kept, request, cancel));
            }

            if (response.Reply is { OtherVersion: true })
            {
                return VersionMismatch(to, call, CallFailure.OtherVersion);
            }

            if (response.Reply is { } reply)
            {
                return Responded(CallCodec.Decode(reply, reply.Body.Memory, request.Function));
            }

            return response.Error is { } error
                ? Failed(request, error)
                : Refused(request, response.Refusal);
        }
    }

    private TimeSpan TimeoutOf(TimeSpan? left, Caller? caller)
    {
        var timeout = left ?? TimeoutDefault;
        if (caller is { } by && by.Deadline.Remaining(time) is var remaining && remaining < timeout)
        {
            timeout = remaining;
        }

        return timeout + CallLimits.ResponseGrace;
    }

    /// <summary>
    /// Streams the payload to the node as it arrives, and reads the response from the same
    /// connection.
    /// </summary>
    private static async ValueTask<CallOutcome> StreamAsync(
        TransportStream stream,
        NodeId node,
        CallRequest call,
        Payload payload,
        CancellationToken ct
    )
    {
        PeerFrames.Write(stream.Output, 0, call);
        await CopyAsync(payload, stream.Output, ct);
        await stream.Output.CompleteAsync();
        var (result, isOther) = await ReadResponseAsync(stream, new(call.App, call.Function), ct);
        if (!isOther)
        {
            return Responded(result);
        }

        // A payload stream that was partly read cannot be used for another attempt.
        var failure = payload.Reader is null ? CallFailure.OtherVersion : CallFailure.None;
        return VersionMismatch(node, call, failure);
    }

    /// <summary>Like <see cref="StreamAsync"/>, and passes on the parts of the response at once.</summary>
    private static async ValueTask<CallOutcome> RelayAsync(
        TransportStream stream,
        NodeId node,
        CallRequest call,
        InvocationRequest request,
        CancellationToken ct
    )
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);

        // The function can respond before it has read its whole payload.
        var sending = SendAsync();
        try
        {
            var (result, isOther) = await ReadPartsAsync(stream, request, ct);
            var failure = request.Payload.Reader is null
                ? CallFailure.OtherVersion
                : CallFailure.None;
            return isOther ? VersionMismatch(node, call, failure) : Responded(result);
        }
        finally
        {
            ending.Cancel();
            await sending;
        }

        async Task SendAsync()
        {
            try
            {
                PeerFrames.Write(stream.Output, 0, call);
                await stream.Output.FlushAsync(ending.Token);
                await CopyAsync(request.Payload, stream.Output, ending.Token);
                await stream.Output.CompleteAsync();
            }
            catch (TransportStreamException)
            {
                // The reader gets the reply of a node that has stopped reading, or the same error.
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                stream.Abort(TransportErrorCode.Cancelled);
            }
        }
    }

    /// <summary>Passes the parts of a response to the request's sink, and reads the result.</summary>
    private static async ValueTask<(InvocationResult Result, bool IsOther)> ReadPartsAsync(
        TransportStream stream,
        InvocationRequest request,
        CancellationToken ct
    )
    {
        var hasStarted = false;
        try
        {
            CallReply? reply;
            while (
                (reply = await PeerFrames.ReadAsync(stream.Input, CallReply.Parser, ct))
                    is { IsPart: true }
                        or { IsProbe: true }
            )
            {
                if (reply.IsPart)
                {
                    hasStarted = true;
                    var part = CallCodec.Decode(reply, reply.Body.Memory);
                    await request.Sink!.WriteAsync(part.ContentType, part.Head, part.Body, ct);
                }
            }

            return await ReadResponseAsync(stream, request.Function, ct, reply);
        }
        catch (Exception broken) when (hasStarted && broken is IOException or InvalidDataException)
        {
            stream.Abort(TransportErrorCode.Cancelled);

            // Another attempt would repeat the parts.
            var message = $"'{request.Function}': {broken.Message}";
            return (InvocationResult.Fail(InvocationStatus.NodeLost, message), false);
        }
        catch (OperationCanceledException)
        {
            // A TCP stream that is only disposed keeps taking parts, so that the function continues.
            stream.Abort(TransportErrorCode.Cancelled);
            throw;
        }
    }

    private static CallOutcome VersionMismatch(NodeId node, CallRequest call, CallFailure failure)
    {
        var result = InvocationResult.Fail(
            InvocationStatus.Unavailable,
            $"'{call.App}/{call.Function}': node {node} no longer runs version {call.Version}, "
                + "and the streamed payload cannot be sent again. Call the function again."
        );
        return new CallOutcome(result, failure);
    }

    private async ValueTask<InvocationResult> FetchAsync(
        NodeId node,
        CallReply kept,
        InvocationRequest request,
        CancellationToken ct
    )
    {
        try
        {
            await using var stream = await peers.ConnectAsync(
                node,
                ClusterMessages.FetchResult,
                ct
            );
            PeerFrames.Write(
                stream.Output,
                0,
                new ResponseRequest { Id = kept.ResponseId, IsRunning = kept.IsRunning }
            );
            await stream.Output.CompleteAsync();
            var read = kept.IsRunning
                ? await ReadPartsAsync(stream, request, ct)
                : await ReadResponseAsync(stream, default, ct);
            return read.Result;
        }
        catch (TransportStreamException lost)
            when (lost.Error is { MayHaveBegun: false, Code: not TransportErrorCode.Cancelled })
        {
            // The function has started, even if the stream has not reached the node.
            throw new IOException(lost.Message, lost);
        }
    }

    private static async ValueTask CopyAsync(
        Payload payload,
        PipeWriter output,
        CancellationToken ct
    )
    {
        if (payload.Reader is { } reader)
        {
            await reader.CopyToAsync(output, ct);
            return;
        }

        foreach (var segment in payload.Bytes)
        {
            var flushed = await output.WriteAsync(segment, ct);
            if (flushed.IsCompleted)
            {
                return;
            }
        }
    }

    private static async ValueTask<(InvocationResult Result, bool IsOther)> ReadResponseAsync(
        TransportStream stream,
        FunctionAddress called,
        CancellationToken ct,
        CallReply? reply = null
    )
    {
        reply ??=
            await PeerFrames.ReadAsync(stream.Input, CallReply.Parser, ct)
            ?? throw new InvalidDataException("The stream ended before the response.");
        var max = CallLimits.ResponseBytesMax;
        var read = await PayloadReader.ReadAsync(Payload.From(stream.Input), max, ct);
        if (read.Rejection is { } refusal)
        {
            throw new InvalidDataException(refusal.Error);
        }

        return (CallCodec.Decode(reply, read.Payload.Bytes.ToArray(), called), reply.OtherVersion);
    }

    public static CallOutcome Responded(in InvocationResult result) =>
        new(result, CallFailure.None);

    public static CallOutcome Failed(InvocationRequest request, TransportError error)
    {
        var status = error.Code switch
        {
            TransportErrorCode.Overloaded => InvocationStatus.Overloaded,
            TransportErrorCode.TimedOut => InvocationStatus.TimedOut,
            TransportErrorCode.Cancelled => InvocationStatus.Cancelled,
            _ => error.MayHaveBegun ? InvocationStatus.NodeLost : InvocationStatus.Unavailable,
        };
        var failure = error.Code switch
        {
            // The call has timed out or the caller has disconnected, so the call is not retried.
            TransportErrorCode.TimedOut or TransportErrorCode.Cancelled => CallFailure.None,

            // The message would be too large on every attempt, so the call is not retried.
            TransportErrorCode.TooLarge => CallFailure.None,
            _ => error.MayHaveBegun ? CallFailure.MayHaveBegun : CallFailure.NotBegun,
        };
        var message = $"'{request.Function}': {error.Message}";
        return new CallOutcome(InvocationResult.Fail(status, message), failure);
    }

    /// <summary>
    /// Returns the outcome of a refused call. A node that refuses a call has not started it.
    /// </summary>
    private static CallOutcome Refused(InvocationRequest request, Refusal? refusal)
    {
        var message = $"'{request.Function}': {refusal?.Message ?? "the node did not respond."}";
        var result = InvocationResult.Fail(InvocationStatus.Unavailable, message);

        // In all releases, a node is not ready for a call only if it lacks the app.
        return refusal?.Code == Refusal.Types.Code.NotReady
            ? new(result with { Code = FailureCode.NotDeployed }, CallFailure.NotBegun)
            : Responded(result);
    }
}
