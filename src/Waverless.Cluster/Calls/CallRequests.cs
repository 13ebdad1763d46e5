using System.Collections.Concurrent;
using Waverless.Apps;
using Waverless.Cluster.Locking;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Invocations;
using Waverless.Messaging;

namespace Waverless.Cluster.Calls;

/// <summary>Runs functions for other nodes.</summary>
internal sealed class CallRequests(
    FunctionInvoker invoker,
    NestedCalls nested,
    NodeId self,
    Func<string, DeployedApp?> inService,
    TimeProvider time,
    IRequestSettings? settings = null
)
{
    private static readonly TimeSpan TimeoutMax = TimeSpan.FromHours(24);

    private readonly StoredResults _storedResults = new();

    // Each entry belongs to a running invocation, so the limits on concurrency bound their number.
    private readonly ConcurrentDictionary<ulong, (RunningResponse, FunctionAddress)> _running =
        new();
    private ulong _lastRunningId;

    public void Serve(PeerRequests requests)
    {
        requests.OnRequest(ClusterMessages.Call, CallRequest.Parser, CallAsync);
        requests.OnStream(ClusterMessages.LargeCall, LargeCallAsync);
        requests.OnStream(ClusterMessages.FetchResult, SendResultAsync);
    }

    private async ValueTask<TransportReply> CallAsync(
        NodeId from,
        CallRequest wire,
        TimeSpan? patience,
        CancellationToken ct
    )
    {
        var app = inService(wire.App);
        if (app is null)
        {
            return PeerCodec.Refuse(
                Refusal.Types.Code.NotReady,
                $"'{wire.App}' is not deployed on node {self} yet."
            );
        }

        if (!TryEnter(wire, app, out var version))
        {
            return PeerCodec.Reply(new CallReply { OtherVersion = true });
        }

        var payload = wire.HasPayload
            ? Payload.From(wire.Payload.Memory, wire.HasContentType ? wire.ContentType : null)
            : Payload.None;
        var timeout = patience - CallLimits.ResponseGrace;
        if (!wire.AcceptsRunning)
        {
            return Reply(wire, await RunAsync(wire, version, payload, timeout, null, ct));
        }

        return await CallWithSinkAsync(wire, version, payload, timeout, ct);
    }

    private async ValueTask<TransportReply> CallWithSinkAsync(
        CallRequest wire,
        DeployedApp? version,
        Payload payload,
        TimeSpan? timeout,
        CancellationToken ct
    )
    {
        var response = new RunningResponse();
        await response.StartAsync(
            cancel => RunAsync(wire, version, payload, timeout, response, cancel),
            ct
        );
        if (response.HasEnded)
        {
            return Reply(wire, await response.Result);
        }

        var id = Interlocked.Increment(ref _lastRunningId);
        _running[id] = (response, new(wire.App, wire.Function));
        _ = RemoveAtEndAsync(id, response.Result);
        return PeerCodec.Reply(new CallReply { ResponseId = id, IsRunning = true });
    }

    private async Task RemoveAtEndAsync(ulong id, Task call)
    {
        await call.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );
        _running.TryRemove(id, out _);
    }

    private TransportReply Reply(CallRequest wire, in InvocationResult result)
    {
        var reply = CallCodec.Encode(result, new(wire.App, wire.Function));
        if (result.Body.Length <= CallLimits.MessageBytesMax)
        {
            var body = new BytesField(CallReply.BodyFieldNumber, new(result.Body));
            return PeerCodec.Reply(reply, body);
        }

        if (_storedResults.Add(result) is { } id)
        {
            reply.ResponseId = id;
            return PeerCodec.Reply(reply);
        }

        return PeerCodec.Reply(
            CallCodec.Encode(
                InvocationResult.Fail(
                    InvocationStatus.Overloaded,
                    $"{StoredResults.CountMax} large results are waiting to be fetched. Try again later."
                )
            )
        );
    }

    private async ValueTask LargeCallAsync(TransportStream stream, CancellationToken ct)
    {
        var wire = await PeerFrames.ReadAsync(stream.Input, CallRequest.Parser, ct);
        if (wire is null)
        {
            return;
        }

        var payload = Payload.From(stream.Input, wire.HasContentType ? wire.ContentType : null);
        if (wire.IsBuffered)
        {
            var read = await PayloadReader.ReadAsync(payload, CallLimits.MessageBytesMax, ct);
            if (read.Rejection is { } refusal)
            {
                throw new InvalidDataException(refusal.Error);
            }

            payload = wire.HasPayload ? read.Payload : Payload.None;
        }

        if (!TryEnter(wire, inService(wire.App), out var version))
        {
            PeerFrames.Write(stream.Output, 0, new CallReply { OtherVersion = true });
            await stream.Output.CompleteAsync();
            return;
        }

        var sink = wire.AcceptsParts ? new RemoteSink(stream.Output, time) : null;
        Task<InvocationResult> RunCallAsync(CancellationToken cancel) =>
            RunAsync(wire, version, payload, null, sink, cancel).AsTask();

        if (
            (sink is null ? await RunCallAsync(ct) : await sink.RunAsync(RunCallAsync, ct)) is
            { } result
        )
        {
            await WriteAsync(stream, result, new(wire.App, wire.Function), ct);
        }
    }

    private async ValueTask SendResultAsync(TransportStream stream, CancellationToken ct)
    {
        var wire = await PeerFrames.ReadAsync(stream.Input, ResponseRequest.Parser, ct);
        if (wire is { IsRunning: false } && _storedResults.Take(wire.Id) is { } result)
        {
            await WriteAsync(stream, result, called: default, ct);
        }
        else if (wire is { IsRunning: true } && _running.TryRemove(wire.Id, out var running))
        {
            var (response, called) = running;
            var sink = new RemoteSink(stream.Output, time);
            if (await sink.RunAsync(cancel => response.ContinueAsync(sink, cancel), ct) is { } last)
            {
                await WriteAsync(stream, last, called, ct);
            }
        }
    }

    /// <summary>
    /// Keeps the requested app version loaded for the duration of the call, even if a new version
    /// is deployed. Returns false if this node is not running the requested version.
    /// </summary>
    /// <param name="wire">The call.</param>
    /// <param name="app">The deployed version of the app on this node.</param>
    /// <param name="held">
    /// The version to release after the call. Null if the caller accepts any version.
    /// </param>
    private static bool TryEnter(CallRequest wire, DeployedApp? app, out DeployedApp? held)
    {
        held = null;
        if (app is not null && AppGeneration.IsOther(wire.Generation, app.CurrentGeneration))
        {
            return false;
        }

        if (wire.Version.Length == 0)
        {
            return true;
        }

        if (app is null || app.Version.Package.ContractHash != wire.Version || !app.TryEnter())
        {
            return false;
        }

        held = app;
        return true;
    }

    private static async ValueTask WriteAsync(
        TransportStream stream,
        InvocationResult result,
        FunctionAddress called,
        CancellationToken ct
    )
    {
        PeerFrames.Write(stream.Output, 0, CallCodec.Encode(result, called));
        await stream.Output.WriteAsync(result.Body, ct);
        await stream.Output.CompleteAsync();
    }

    private async ValueTask<InvocationResult> RunAsync(
        CallRequest wire,
        DeployedApp? held,
        Payload payload,
        TimeSpan? timeout,
        IResponseSink? sink,
        CancellationToken ct
    )
    {
        try
        {
            return await InvokeAsync(wire, held, payload, timeout, sink, ct);
        }
        finally
        {
            held?.Leave();
        }
    }

    private ValueTask<InvocationResult> InvokeAsync(
        CallRequest wire,
        DeployedApp? version,
        Payload payload,
        TimeSpan? timeout,
        IResponseSink? sink,
        CancellationToken ct
    )
    {
        if (wire.HasHttpSettings)
        {
            settings?.Compare(wire.HttpSettings);
        }

        if (wire.Sensitive.Count > 0)
        {
            (version ?? inService(wire.App))
                ?.Functions.GetValueOrDefault(wire.Function)
                ?.AddSensitive([.. wire.Sensitive]);
        }

        if (CallCodec.Decode(wire, payload, timeout, sink: sink) is not { } request)
        {
            return new ValueTask<InvocationResult>(
                InvocationResult.Fail(InvocationStatus.BadPayload, "The forwarded call is invalid.")
            );
        }

        if (!wire.HasCaller || !FunctionAddress.TryParse(wire.Caller, out var address))
        {
            return invoker.InvokeAsync(request, ct);
        }

        var caller = new Caller(
            address,
            wire.CallDepth,
            Deadline.After(time, timeout ?? TimeoutMax),
            CallCodec.Decode(wire.Cascade)
        )
        {
            Hops = request.Hops,
            PartitionKey = request.PartitionKey,
            GivenKey = request.GivenKey,
            App = version,
            RemoteChain = [.. wire.Callers.Select(LockWaitCodec.Decode)],
        };
        return nested.CallAsync(
            caller,
            request.Function,
            payload,
            request.IdempotencyKey,
            request.ToContext(),
            null,
            showsCommit: true,
            ct
        );
    }
}
