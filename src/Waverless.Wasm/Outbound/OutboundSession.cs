using Waverless.Invocations;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Outbound;

/// <summary>The requests of one run of a function. No method blocks.</summary>
/// <remarks>
/// At the invocation's deadline or cancellation, and on disposal, all requests are aborted and all their
/// tasks complete. The failure is then an <see cref="InvocationRefusedException"/>.
/// </remarks>
internal sealed class OutboundSession : IDisposable
{
    private readonly Lock _lock = new();
    private readonly HashSet<OutboundExchange> _open = [];
    private readonly ITimer _deadline;
    private readonly CancellationTokenRegistration _cancellation;
    private InvocationStatus? _end;
    private long _bufferedBytes;
    private int _windows;

    internal OutboundSession(
        OutboundClient client,
        Invocation call,
        TimeProvider time,
        CancellationToken ct
    )
    {
        (Client, Call, Time) = (client, call, time);
        _deadline = time.CreateTimer(
            _ => WatchDeadline(),
            null,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        WatchDeadline();
        _cancellation = ct.UnsafeRegister(_ => End(InvocationStatus.Cancelled), null);
    }

    internal OutboundClient Client { get; }

    internal Invocation Call { get; }

    internal TimeProvider Time { get; }

    /// <inheritdoc cref="HttpSender.CommitRight"/>
    internal IDisposable? CommitRight => Host?.CommitRight;

    /// <summary>Counts the buffers of the requests. Null outside a node.</summary>
    internal INodeHost? Host { get; init; }

    internal long BufferedBytesMax =>
        Math.Clamp(Call.Function.Limits.Memory, OutboundLimits.BufferedBytesMax, 1 << 30);

    /// <summary>Creates a body that the function writes before or after it starts the request.</summary>
    internal OutboundBody CreateBody() => new(this);

    /// <summary>Creates a finished body with a copy of the bytes.</summary>
    /// <exception cref="OutboundException">The invocation has too many unsent bytes.</exception>
    internal OutboundBody CreateBody(ReadOnlySpan<byte> bytes)
    {
        var body = CreateBody();
        body.Write(bytes);
        body.Finish();
        return body;
    }

    /// <summary>Starts a request. Disposing the result aborts the request and its response.</summary>
    /// <exception cref="OutboundException">The request is invalid or not allowed.</exception>
    /// <exception cref="InvocationRefusedException">The invocation is a dry run, or has ended.</exception>
    internal OutboundExchange Send(OutboundRequest request)
    {
        if (Call.IsDryRun)
        {
            throw CommitPreview.Forbidden(Call.Address, "sends an HTTP request");
        }

        try
        {
            var policy = Client.Policy;
            var hop = OutboundHop.From(request);
            var exchange = new OutboundExchange(this, request, policy, hop);
            Add(exchange, hop, policy);
            exchange.Start();
            return exchange;
        }
        catch (OutboundException refusal)
        {
            request.Body?.Abort();
            Client.Metrics.Record(Call.Address, TimeSpan.Zero, null, refusal);
            throw;
        }
    }

    public void Dispose()
    {
        End(InvocationStatus.Cancelled);
        _cancellation.Unregister();
        _deadline.Dispose();
    }

    internal bool TryReserve(int bytes)
    {
        Host?.Hold(PlatformLimits.BufferGrowth * bytes);
        if (Interlocked.Add(ref _bufferedBytes, bytes) <= BufferedBytesMax)
        {
            return true;
        }

        Release(bytes);
        return false;
    }

    internal void Release(int bytes)
    {
        Interlocked.Add(ref _bufferedBytes, -bytes);
        Host?.Hold(-PlatformLimits.BufferGrowth * bytes);
    }

    internal void Remove(OutboundExchange exchange)
    {
        lock (_lock)
        {
            if (_open.Remove(exchange))
            {
                Client.Exit(Call.Address.App);
            }
        }
    }

    private void Add(OutboundExchange exchange, OutboundHop hop, OutboundPolicy policy)
    {
        lock (_lock)
        {
            if (_end is { } status)
            {
                throw Ended(status, hop.Destination);
            }

            if (_open.Count >= OutboundLimits.OpenRequestsMax)
            {
                throw new OutboundException(
                    OutboundError.ConnectionLimitReached,
                    $"{Call.Address} has {_open.Count} open requests. Read or close a response first."
                );
            }

            if (_open.Count == _windows)
            {
                Host?.Hold(OutboundLimits.WindowBytes);
                _windows++;
            }

            Client.Enter(Call.Address.App, policy.RequestsPerAppMax);
            _open.Add(exchange);
        }
    }

    // A timer can fire slightly before the clock has reached the deadline.
    private void WatchDeadline()
    {
        if (Time.GetTimestamp() >= Call.Deadline.Timestamp)
        {
            End(InvocationStatus.TimedOut);
            return;
        }

        _deadline.Change(
            OutboundLimits.ForTimer(Call.Deadline.Remaining(Time)),
            Timeout.InfiniteTimeSpan
        );
    }

    private void End(InvocationStatus status)
    {
        OutboundExchange[] open;
        lock (_lock)
        {
            _end ??= status;
            open = [.. _open];
        }

        foreach (var exchange in open)
        {
            exchange.Abort(Ended(status, exchange.Destination));
        }
    }

    private InvocationRefusedException Ended(InvocationStatus status, Destination destination) =>
        new(
            status,
            status == InvocationStatus.TimedOut
                ? $"{Call.Address} did not end by its deadline. It waited for {destination}."
                : $"{Call.Address} was cancelled while it waited for {destination}."
        );
}
