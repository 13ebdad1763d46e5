using System.Security.Cryptography;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Waverless.Cluster;
using Waverless.Messaging;
using Waverless.Transport.Diagnostics;
using Waverless.Transport.Lanes;

namespace Waverless.Transport;

/// <summary>Settings and state that all parts of a node's transport share.</summary>
internal sealed class TransportNode
{
    /// <summary>Interval at which timeouts are checked.</summary>
    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(25);

    private const int BootIdBytes = 16;

    private ulong _generation;

    public TransportNode(TransportOptions options)
    {
        Options = options;
        Id = options.Identity.Current.Node;
        Cluster = options.Identity.Current.Cluster;
        Sent = new InFlight(options.Limits.RequestsMax);
        Received = new InFlight(options.Limits.RequestsMax);
        Metrics = new TransportMetrics(options.Meters);
        Metrics.Observe(Sent, Received, Traffic);
    }

    public TransportOptions Options { get; }

    public TransportLimits Limits => Options.Limits;

    public ILogger Logger => Options.Logger;

    public NodeId Id { get; }

    public string Cluster { get; }

    /// <summary>Random id of this run of the node. It changes with each start.</summary>
    public ByteString BootId { get; } =
        ByteString.CopyFrom(RandomNumberGenerator.GetBytes(BootIdBytes));

    /// <summary>Requests that this node has sent and that wait for a reply.</summary>
    public InFlight Sent { get; }

    /// <summary>Requests from other nodes that this node has not answered yet.</summary>
    public InFlight Received { get; }

    public Traffic Traffic { get; } = new();

    public TransportMetrics Metrics { get; }

    public bool IsStopped { get; set; }

    public long Now => Options.Time.GetTimestamp();

    public long DeadlineAfter(TimeSpan timeout)
    {
        var ticks = timeout.TotalSeconds * Options.Time.TimestampFrequency;
        var now = Now;
        return ticks >= long.MaxValue - now ? long.MaxValue : now + (long)ticks;
    }

    /// <summary>Returns a number that is higher than that of all links that were used earlier.</summary>
    public ulong NextGeneration() => Interlocked.Increment(ref _generation);

    public TimeSpan Since(long timestamp) => Options.Time.GetElapsedTime(timestamp);

    /// <summary>Creates an error that was detected on this node.</summary>
    public TransportError Error(TransportErrorCode code, string message) => new(code, Id, message);
}
