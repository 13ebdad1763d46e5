using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Waverless.Diagnostics;
using Waverless.Invocations;

namespace Waverless.Wasm.Outbound;

/// <summary>A request that has been started, with its redirects and its response.</summary>
internal sealed class OutboundExchange : IDisposable
{
    private readonly TaskCompletionSource<OutboundResponse> _response = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    [SuppressMessage(
        "Usage",
        "CA2213",
        Justification = "Has no timer, and is used after disposal."
    )]
    private readonly CancellationTokenSource _aborted = new();
    private readonly Lock _lock = new();
    private readonly List<IDisposable> _owned = [];
    private readonly OutboundSession _session;
    private readonly OutboundRequest _request;
    private readonly OutboundPolicy _policy;
    private readonly long _began;
    private OutboundHop? _hop;
    private AddressGrant _grant;
    private int? _status;
    private bool _hasEnded;

    /// <exception cref="OutboundException">The destination is not allowed.</exception>
    internal OutboundExchange(
        OutboundSession session,
        OutboundRequest request,
        OutboundPolicy policy,
        OutboundHop hop
    )
    {
        (_session, _request, _policy, _hop) = (session, request, policy, hop);
        Destination = hop.Destination;
        _grant = policy.Demand(session.Call, Destination);
        _began = session.Time.GetTimestamp();
    }

    /// <summary>
    /// Completes when the headers have arrived. Fails with <see cref="OutboundException"/>, or as
    /// <see cref="OutboundSession"/> describes.
    /// </summary>
    internal Task<OutboundResponse> Response => _response.Task;

    internal Destination Destination { get; private set; }

    internal CancellationToken Aborted => _aborted.Token;

    /// <summary>Null unless the exchange was aborted.</summary>
    internal Exception? Failure { get; private set; }

    public void Dispose() =>
        End(
            new OutboundException(OutboundError.ConnectionTerminated, "The request was closed."),
            isError: _status is null
        );

    internal void Start()
    {
        var span = Activity.Current is { Source.Name: WaverlessTelemetry.ActivitySourceName } own
            ? own
            : null;
        if (AbortAfter(_request.Timeout, OutboundError.HttpResponseTimeout) is { } timer)
        {
            Own(timer);
        }

        // The host's handlers must neither run on the guest's stack nor see the context of another caller.
        ThreadPool.UnsafeQueueUserWorkItem(
            static state => _ = state.Exchange.RunAsync(state.span),
            (Exchange: this, span),
            preferLocal: false
        );
    }

    /// <summary>Ends the exchange with a failure. Only the first failure is kept.</summary>
    internal void Abort(Exception failure) => End(failure, isError: true);

    /// <summary>Aborts the exchange because of an exception of the HTTP client.</summary>
    internal void Fail(Exception thrown)
    {
        if (!Volatile.Read(ref _hasEnded))
        {
            Abort(
                OutboundFailures.Describe(thrown, Destination)
                    ?? _session.Client.HandlerFailed(_session.Call, Destination, thrown)
            );
        }
    }

    /// <summary>Ends the exchange after the last byte of the response.</summary>
    internal void Complete() => End(null, isError: false);

    internal ITimer? WatchRead() =>
        AbortAfter(_request.BetweenBytesTimeout, OutboundError.ConnectionReadTimeout);

    private ITimer? AbortAfter(TimeSpan? timeout, OutboundError error) =>
        timeout is { } limit
            ? _session.Time.CreateTimer(
                _ =>
                    Abort(
                        new OutboundException(
                            error,
                            $"{Destination} did not respond within {(long)limit.TotalMilliseconds} ms."
                        )
                    ),
                null,
                OutboundLimits.ForTimer(limit),
                Timeout.InfiniteTimeSpan
            )
            : null;

    private async Task RunAsync(Activity? span)
    {
        // The field must not keep the body alive after the body has stopped counting against the limit.
        var hop = Interlocked.Exchange(ref _hop, null)!;
        try
        {
            Activity.Current = span;
            OutboundResponse response;
            await using (AbortAfter(_request.FirstByteTimeout, OutboundError.ConnectionReadTimeout))
            {
                response = await FollowAsync(hop);
            }

            _status = response.Status;
            _response.TrySetResult(response);
        }
        catch (Exception thrown)
        {
            Fail(thrown);
        }
    }

    private async Task<OutboundResponse> FollowAsync(OutboundHop hop)
    {
        // Toolchains open a body even for GET, and many servers reject an empty chunked body.
        if (hop.Stream is { } stream && !await stream.WaitToReadAsync(Aborted))
        {
            hop = hop with { Stream = null };
        }

        // The factory disposes its handlers when no client refers to them.
        var client = Own(_session.Client.CreateClient());
        while (true)
        {
            Aborted.ThrowIfCancellationRequested();
            var message = Own(await SendAsync(client, Own(CreateMessage(hop))));
            if (!_request.FollowsRedirects || hop.Redirect(message) is not { } next)
            {
                return new(this, hop.Url, message, await message.Content.ReadAsStreamAsync(Aborted))
                {
                    IsRedirected = hop.Redirects > 0,
                };
            }

            message.Dispose();
            _grant = _policy.Demand(_session.Call, next.Destination, redirectedBy: Destination);
            (hop, Destination) = (next, next.Destination);
        }
    }

    private async Task<HttpResponseMessage> SendAsync(HttpClient client, HttpRequestMessage message)
    {
        // Any name can lead back to this node, for example through a load balancer.
        var (senders, token) = (_session.Client.Senders, RandomNumberGenerator.GetHexString(32));
        message.Headers.Remove(HttpSenders.Header);
        message.Headers.Add(HttpSenders.Header, token);
        senders?.Add(token, new(_session.Call, _session.CommitRight));
        try
        {
            return await client.SendAsync(
                message,
                HttpCompletionOption.ResponseHeadersRead,
                Aborted
            );
        }
        finally
        {
            senders?.Take(token);
        }
    }

    private HttpRequestMessage CreateMessage(OutboundHop hop)
    {
        var call = _session.Call;
        var message = hop.ToMessage();
        message.Options.Set(OutboundHttp.Function, call.Address);
        message.Options.Set(GuardedHandler.Grant, _grant);
        if (_request.ConnectTimeout is { } timeout)
        {
            message.Options.Set(OutboundNetwork.ConnectTimeout, timeout);
        }

        if (!hop.HasLeftOrigin)
        {
            _policy.AddCredentials(call.Address.App, hop.Destination, message);
        }

        // With a current span, HttpClient adds these headers itself.
        if (
            Activity.Current is null
            && call.Trace is { IsPresent: true } trace
            && !message.Headers.Contains("traceparent")
        )
        {
            message.Headers.Add(
                "traceparent",
                $"00-{trace.TraceHigh:x16}{trace.TraceLow:x16}-{trace.Span:x16}-{trace.Flags:x2}"
            );
            if (trace.State is { } state && OutboundHeaders.IsValue(state))
            {
                message.Headers.Add("tracestate", state);
            }
        }

        return message;
    }

    private T Own<T>(T resource)
        where T : IDisposable
    {
        lock (_lock)
        {
            if (!_hasEnded)
            {
                _owned.Add(resource);
                return resource;
            }
        }

        resource.Dispose();
        return resource;
    }

    private void End(Exception? failure, bool isError)
    {
        lock (_lock)
        {
            if (_hasEnded)
            {
                return;
            }

            (Failure, _hasEnded) = (failure, true);
        }

        _session.Remove(this);
        _session.Client.Metrics.Record(
            _session.Call.Address,
            _session.Time.GetElapsedTime(_began),
            _status,
            isError ? failure : null
        );
        if (failure is not null && _response.TrySetException(failure))
        {
            // The function does not have to ask for the response.
            _ = _response.Task.Exception;
        }

        _request.Body?.Abort();
        _ = ReleaseAsync();
    }

    private async Task ReleaseAsync()
    {
        try
        {
            await _aborted.CancelAsync();
            _owned.ForEach(static resource => resource.Dispose());
        }
        catch (Exception thrown)
        {
            _session.Client.HandlerFailed(_session.Call, Destination, thrown);
        }

        _owned.Clear();
    }
}
