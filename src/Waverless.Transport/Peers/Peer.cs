using Microsoft.Extensions.Logging;
using Waverless.Messaging;
using Waverless.Transport.Diagnostics;
using Waverless.Transport.Wires;

namespace Waverless.Transport.Peers;

/// <summary>
/// Connection state of another node: an open link, a running connection attempt, or the last error
/// with the time of the next attempt. Thread-safe.
/// </summary>
internal sealed class Peer(TransportNode node, IWire wire, NodeAddress address)
{
    /// <summary>
    /// Time for which a node may be unreachable before a warning is logged. Nodes do not start or stop
    /// at the same moment, so a shorter absence is normal.
    /// </summary>
    public static readonly TimeSpan WarningDelay = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly Backoff _backoff = new(
        node.Limits.BackoffFirst,
        node.Limits.BackoffLongest,
        Random.Shared
    );
    private Link? _link;
    private Task<LinkOrError>? _connecting;
    private TransportError? _failure;
    private long _failedAt;
    private long _firstFailedAt;
    private bool _hasWarned;
    private TimeSpan _retryDelay;
    private int _links;

    public NodeAddress Address => address;

    /// <summary>Open link. Null if there is none.</summary>
    public Link? Current => Volatile.Read(ref _link);

    /// <summary>
    /// Returns the open link, and connects first if there is none. After a failed attempt, returns
    /// the same error until the retry delay has elapsed.
    /// </summary>
    public Task<LinkOrError> ConnectAsync()
    {
        lock (_gate)
        {
            if (_link is { } link)
            {
                return Task.FromResult(new LinkOrError(link, null));
            }

            if (_failure is { } failure && node.Since(_failedAt) < _retryDelay)
            {
                return Task.FromResult(new LinkOrError(null, failure));
            }

            return _connecting ??= Task.Run(AttemptAsync);
        }
    }

    public void Close(TransportError error) => Current?.End(error);

    private async Task<LinkOrError> AttemptAsync()
    {
        try
        {
            var link = await Link.ConnectAsync(
                node,
                wire,
                address,
                OnLinkEnded,
                CancellationToken.None
            );
            lock (_gate)
            {
                (_connecting, _failure) = (null, null);
                _backoff.Reset();
                _link = link.IsEnded ? null : link;
            }

            node.Metrics.Connected(isAgain: Interlocked.Increment(ref _links) > 1);
            Log.Connected(node.Logger, address, wire.Name);
            if (node.IsStopped)
            {
                link.End(node.Error(TransportErrorCode.Stopped, "The transport is stopped."));
            }

            return new LinkOrError(link, null);
        }
        catch (Exception e)
        {
            var code = (e as WireException)?.Code ?? TransportErrorCode.Unreachable;
            var error = node.Error(code, $"{address}: {e.Message}.");
            LogLevel level;
            lock (_gate)
            {
                level = NextLevel(MayBeRestarting(code, e));
                (_connecting, _failure, _failedAt) = (null, error, node.Now);
                _retryDelay = _backoff.Next();
            }

            node.Metrics.ConnectFailed(code);
            Log.NotConnected(node.Logger, level, address, code, e.Message, _retryDelay);
            return new LinkOrError(null, error);
        }
    }

    /// <summary>
    /// Returns whether a node that starts or stops can cause an error. A connection that is closed
    /// during the handshake counts as not trusted, and has an I/O error as its cause.
    /// </summary>
    private static bool MayBeRestarting(TransportErrorCode code, Exception e) =>
        code
            is TransportErrorCode.Unreachable
                or TransportErrorCode.Stopped
                or TransportErrorCode.ConnectionLost
        || e.InnerException is IOException;

    /// <summary>
    /// Returns the log level of a failed attempt. At most one of consecutive failures is a warning.
    /// Call this under the lock.
    /// </summary>
    private LogLevel NextLevel(bool mayBeRestarting)
    {
        if (_failure is null)
        {
            (_firstFailedAt, _hasWarned) = (node.Now, false);
        }

        if (!_hasWarned && (!mayBeRestarting || node.Since(_firstFailedAt) >= WarningDelay))
        {
            _hasWarned = true;
            return LogLevel.Warning;
        }

        return _failure is null ? LogLevel.Information : LogLevel.Debug;
    }

    private void OnLinkEnded(Link link)
    {
        lock (_gate)
        {
            if (_link == link)
            {
                _link = null;
            }
        }

        if (!node.IsStopped)
        {
            Log.Lost(node.Logger, address, link.Reason);
        }
    }
}

/// <summary>
/// Computes the delays between connection attempts. The delay doubles after each failure, up to a
/// maximum. Random jitter then shortens each delay by up to 50%.
/// </summary>
internal sealed class Backoff(TimeSpan min, TimeSpan max, Random random)
{
    private const int DoublingsMax = 30;

    private int _failures;

    /// <summary>Counts a failure and returns the delay before the next attempt.</summary>
    public TimeSpan Next()
    {
        var doubled = min * Math.Pow(2, Math.Min(_failures++, DoublingsMax));
        var pause = doubled < max ? doubled : max;
        return pause * (0.5 + (random.NextDouble() / 2));
    }

    public void Reset() => _failures = 0;
}
