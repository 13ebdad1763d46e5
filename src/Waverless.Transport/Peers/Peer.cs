using Microsoft.Extensions.Logging;
using Waverless.Messaging;
using Waverless.Transport.Diagnostics;
using Waverless.Transport.Lanes;
using Waverless.Transport.Wires;

namespace Waverless.Transport.Peers;

/// <summary>
/// Connection state of another node: an open link, a running connection attempt, or the last error
/// with the time of the next attempt. Moves the connection to QUIC when QUIC works, and to TCP when
/// QUIC stalls. Thread-safe.
/// </summary>
internal sealed class Peer(TransportNode node, WireSet wires, NodeAddress address)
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

    /// <summary>Delays between attempts to change the protocol: by default, from 0.5 s to 30 s.</summary>
    private readonly Backoff _switchBackoff = new(
        node.Limits.BackoffFirst * 10,
        node.Limits.BackoffLongest * 15,
        Random.Shared
    );
    private volatile RetiredLink[] _retired = [];
    private volatile ProtocolChoice? _choice;

    /// <summary>Earliest time of the next change of protocol. The maximum while one is running.</summary>
    private long _switchAt;
    private TransportError? _closed;
    private Link? _link;
    private Task<LinkOrError>? _connecting;
    private TransportError? _failure;
    private long _failedAt;
    private long _firstFailedAt;
    private bool _hasWarned;
    private TimeSpan _retryDelay;
    private int _links;
    private bool _isEvicted;

    public NodeAddress Address => address;

    /// <summary>Open link. Null if there is none.</summary>
    public Link? Current => Volatile.Read(ref _link);

    /// <summary>Protocol of the open link. Null if there is none.</summary>
    public ProtocolChoice? Choice => _choice;

    private Dialer Dialer => field ??= new(node, wires, address, OnLinkEnded);

    /// <summary>
    /// Returns the open link, and connects first if there is none. After a failed attempt, returns
    /// the same error until the retry delay has elapsed. Null if the peer is evicted.
    /// </summary>
    public Task<LinkOrError>? ConnectAsync()
    {
        lock (_gate)
        {
            if (_isEvicted)
            {
                return null;
            }

            if (_link is { } link)
            {
                return Task.FromResult(new LinkOrError(link, null));
            }

            if (_failure is { } failure && node.Since(_failedAt) < _retryDelay)
            {
                return Task.FromResult(new LinkOrError(null, failure));
            }

            // The link serves all callers, so its loops must not run in the context of the first one.
            using var detached = ExecutionContext.SuppressFlow();
            return _connecting ??= Task.Run(AttemptAsync);
        }
    }

    /// <summary>Prevents further connections. Returns false if a link is open or being opened.</summary>
    public bool TryEvict()
    {
        lock (_gate)
        {
            return _isEvicted = _link is null && _connecting is null && _retired.Length == 0;
        }
    }

    public void Close(TransportError error)
    {
        lock (_gate)
        {
            _closed = error;
        }

        Current?.End(error);
        foreach (var retired in _retired)
        {
            retired.Link.End(error);
        }
    }

    /// <summary>Checks the timeouts of the links, and starts a change of protocol if one is due.</summary>
    public void Tick(long now)
    {
        foreach (var retired in _retired)
        {
            if (!retired.Tick(now))
            {
                Remove(retired);
            }
        }

        var link = Current;
        link?.Tick(now);
        if (link is not { IsPeerDual: true } || wires.Fallback is not { } tcp || !NeedsSwitch(link))
        {
            return;
        }

        lock (_gate)
        {
            if (_link != link || now < _switchAt || _retired.Length >= RetiredLink.PerPeerMax)
            {
                return;
            }

            _switchAt = long.MaxValue;
        }

        _ = SwitchAsync(
            link,
            Dialer.DialAsync(link.Wire == tcp ? wires.Preferred : tcp),
            isRace: false
        );
    }

    private bool NeedsSwitch(Link link) => link.Wire == wires.Fallback || link.IsStalled;

    private void Remove(RetiredLink retired)
    {
        lock (_gate)
        {
            _retired = Array.FindAll(_retired, other => other != retired);
        }
    }

    private async Task<LinkOrError> AttemptAsync()
    {
        var (result, quic) = await Dialer.RaceAsync();
        if (result.Link is not { } link)
        {
            return new LinkOrError(null, OnNotConnected(result));
        }

        var choice =
            link.Wire != wires.Fallback ? wires.Choice
            : link.IsPeerDual ? ProtocolChoice.Pending
            : ProtocolChoice.PeerTcpOnly;
        link.Activate();
        lock (_gate)
        {
            (_connecting, _failure) = (null, null);
            _backoff.Reset();
            _switchBackoff.Reset();
            _switchAt = quic is null ? node.Now : long.MaxValue;
            (_link, _choice) = link.IsEnded ? (null, null) : (link, choice);
        }

        node.Metrics.Connected(isAgain: Interlocked.Increment(ref _links) > 1);
        Log.Connected(node.Logger, address, choice.Protocol, choice.Text);
        if (node.IsStopped || _closed is not null)
        {
            link.End(
                _closed ?? node.Error(TransportErrorCode.Stopped, "The transport is stopped.")
            );
        }

        if (quic is not null)
        {
            _ = SwitchAsync(link, quic, isRace: true);
        }

        return new LinkOrError(link, null);
    }

    private TransportError OnNotConnected(Dial result)
    {
        var error = node.Error(result.Code, $"{address}: {result.Message}.");
        LogLevel level;
        lock (_gate)
        {
            level = NextLevel(result.MayBeRestarting);
            (_connecting, _failure, _failedAt) = (null, error, node.Now);
            _retryDelay = _backoff.Next();
        }

        node.Metrics.ConnectFailed(result.Code);
        Log.NotConnected(node.Logger, level, address, result.Code, result.Message!, _retryDelay);
        return error;
    }

    /// <summary>Replaces a link with the result of an attempt over the other protocol.</summary>
    /// <param name="old">The link to replace.</param>
    /// <param name="attempt">The attempt.</param>
    /// <param name="isRace">Whether the attempt may have begun before the other node had started.</param>
    private async Task SwitchAsync(Link old, Task<Dial> attempt, bool isRace)
    {
        var result = await attempt;
        var failure = result.Message;
        if (result.Link is { } next && Current == old && NeedsSwitch(old))
        {
            try
            {
                next.Activate();
                if (TryReplace(old, next, await next.PostLaneAsync(isHeld: true)))
                {
                    return;
                }
            }
            catch (Exception e) when (e is IOException or OperationCanceledException)
            {
                failure = e.Message;
            }
        }

        result.Discard();
        OnNotSwitched(old, isRace ? null : failure);
    }

    private bool TryReplace(Link old, Link next, PostLane posts)
    {
        var isFailover = next.Wire == wires.Fallback;
        var choice = isFailover ? ProtocolChoice.Failed : wires.Choice;
        lock (_gate)
        {
            if (
                _link != old
                || _closed is not null
                || next.IsEnded
                || !NeedsSwitch(old)
                || _retired.Length >= RetiredLink.PerPeerMax
            )
            {
                return false;
            }

            old.RedirectTo(next);
            _retired = [.. _retired, new RetiredLink(old, posts, isFailover)];
            (_link, _choice) = (next, choice);
            _switchAt = isFailover ? node.DeadlineAfter(_switchBackoff.Next()) : node.Now;
        }

        Log.ProtocolChosen(node.Logger, address, choice.Protocol, choice.Text);
        return true;
    }

    private void OnNotSwitched(Link old, string? failure)
    {
        string text;
        lock (_gate)
        {
            if (_link != old)
            {
                return;
            }

            var isOnTcp = old.Wire == wires.Fallback;
            _switchAt = node.DeadlineAfter(
                isOnTcp ? _switchBackoff.Next() : node.Limits.PingInterval
            );
            if (!isOnTcp || failure is null)
            {
                return;
            }

            var isRepeated = _choice!.IsFailure;
            text =
                $"QUIC cannot connect, and is retried: {failure}. Allow UDP to port {address.Port}.";
            _choice = ProtocolChoice.Failed with { Text = text };
            if (isRepeated)
            {
                return;
            }
        }

        Log.ProtocolChosen(node.Logger, address, old.Wire.Name, text);
    }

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
            if (_link != link)
            {
                return;
            }

            (_link, _choice) = (null, null);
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
