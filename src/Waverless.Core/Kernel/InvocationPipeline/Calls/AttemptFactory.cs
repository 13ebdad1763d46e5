using System.Diagnostics;
using Waverless.Apps;
using Waverless.Events;
using Waverless.History;
using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>Creates the invocation object for each attempt of a call.</summary>
internal sealed class AttemptFactory(InvocationIds ids, TimeProvider time)
{
    /// <summary>
    /// Maximum duration of a response that an app sends itself, such as an event stream or a
    /// WebSocket.
    /// </summary>
    public static readonly TimeSpan ExchangeTimeout = TimeSpan.FromDays(1);

    public Invocation Root(
        DeployedFunction function,
        InvocationRequest request,
        Payload payload,
        Cascade? cascade,
        Deadline deadline,
        Replay? replay = null
    )
    {
        return new Invocation
        {
            Id = ids.Next(),
            Address = function.Address,
            App = function.App,
            Function = function.Manifest,
            FunctionIndex = function.Index,
            Home = HomeOf(function, request.PartitionKey),
            PartitionKey = request.PartitionKey is { } key ? PartitionKeyText.Normalize(key) : null,
            Trigger = request.Trigger,
            Payload = payload,
            Deadline = request.Exchange is null ? deadline : Deadline.After(time, ExchangeTimeout),
            Request = request,
            Replay = replay,
            ResponseDeadline = deadline,
            Cascade = cascade?.Root ?? default,
            Context = function.ContextFor(request.ToContext(), request.PartitionKey),
            IsFromOutside = request.Hops > 0 || IsServerRootSpan(request),
        };
    }

    public Invocation Nested(
        Caller caller,
        DeployedFunction function,
        Payload payload,
        WorkContext context,
        long now,
        bool sharesPlace
    ) =>
        new()
        {
            Id = ids.Next(),
            Address = function.Address,
            App = function.App,
            Function = function.Manifest,
            FunctionIndex = function.Index,
            Home = HomeOf(function, caller.PartitionKey),
            PartitionKey = caller.PartitionKey is { } key ? PartitionKeyText.Normalize(key) : null,
            Trigger = TriggerKind.Rpc,
            Payload = payload,
            Deadline = Deadline
                .After(now, time, function.Manifest.Limits.Timeout)
                .Earlier(caller.Deadline),
            Cascade = caller.Cascade,
            Context = function.ContextFor(context, caller.PartitionKey),
            CallDepth = caller.CallDepth + 1,
            CallingStrand = caller.Strand,
            RemoteCaller = caller.Invocation is null
                ? new(caller.Address, caller.RemoteChain)
                : null,
            SharesSlot = sharesPlace,
            IsFromOutside = caller.Hops > 0,
        };

    /// <summary>Creates an invocation that replays an entry of the history.</summary>
    public Invocation ForReplay(
        DeployedFunction function,
        HistoryEntry entry,
        Payload input,
        Replay replay,
        string? partitionKey
    )
    {
        // The app may have fewer partitions now than when the invocation was recorded.
        var home =
            !function.App.Declared.IsKeyed && entry.Partition < function.App.Partitions.Count
                ? function.App.Partitions.IdOf(entry.Partition)
                : HomeOf(function, partitionKey);
        var (path, head) = RecordedTarget.Read(function, entry.Cause, input);
        var pending = ReplayedEvent.Of(entry, input, home);
        return new Invocation
        {
            Id = ids.Next(),
            Address = function.Address,
            App = function.App,
            Function = function.Manifest,
            FunctionIndex = function.Index,
            Home = home,
            PartitionKey = partitionKey,
            Trigger = entry.Trigger,
            Payload = input,
            Deadline = Deadline.After(time, function.Manifest.Limits.Timeout),
            Event = pending?.Record,
            EventId = pending?.Id ?? default,
            Batch =
                function.Manifest.Batch is null || pending is null
                    ? null
                    : new EventBatch([pending]),
            Request = new InvocationRequest(entry.Function, input)
            {
                HttpMethod = entry.Cause.Method,
                HttpPath = path,
                HttpHead = head,
            },
            Replay = replay,
            Context = function.ContextFor(entry.Context, partitionKey),
            Trace = TraceRef.From(Activity.Current?.Context ?? default),
        };
    }

    /// <summary>
    /// Returns whether the invocation's span is the first span of an HTTP request on this node. True
    /// if the web server has not created a span for the request.
    /// </summary>
    private static bool IsServerRootSpan(InvocationRequest request) =>
        request.Trigger == TriggerKind.Http
        && (request.Trace is not null || Activity.Current is null);

    public static PartitionId HomeOf(DeployedFunction function, string? partitionKey) =>
        function.App.Partitions.IdOfValue(partitionKey);

    /// <summary>
    /// Returns the deadline of a call. The shorter of the function's timeout and the request's
    /// timeout applies.
    /// </summary>
    /// <param name="function">Function that is called.</param>
    /// <param name="request">The call.</param>
    /// <param name="now">Timestamp at which the call arrived.</param>
    public Deadline DeadlineOf(DeployedFunction function, InvocationRequest request, long now)
    {
        var limit = function.Manifest.Limits.Timeout;
        var timeout = request.Timeout is { } asked && asked < limit ? asked : limit;
        return Deadline.After(now, time, timeout);
    }
}
