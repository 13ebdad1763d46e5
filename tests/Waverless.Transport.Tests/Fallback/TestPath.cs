using System.Collections.Concurrent;
using System.Net;
using Waverless.Cluster;
using Waverless.Messaging;
using Waverless.Transport.Wires;

namespace Waverless.Transport.Fallback;

/// <summary>
/// One protocol of a network, whose packets a test can drop or reject. Without libmsquic, TCP on another
/// port takes the place of QUIC.
/// </summary>
internal sealed class TestPath(string name)
{
    private readonly ConcurrentDictionary<int, int> _ports = new();
    private volatile TaskCompletionSource? _dropping;
    private int _dials;
    private int _links;

    public bool IsRejecting { get; set; }

    /// <summary>Number of further attempts to listen that fail.</summary>
    public int PortsInUse { get; set; }

    public int Dials => Volatile.Read(ref _dials);

    public int OpenLinks => Volatile.Read(ref _links);

    /// <summary>Delays all data until <see cref="Restore"/>, as retransmission does.</summary>
    public void Drop() => _dropping = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Restore() => _dropping?.TrySetResult();

    public IWire Create(TransportOptions options)
    {
        var isSubstitute = name == "quic" && Contracts.QuicSupport.Missing is not null;
        var own = options with
        {
            Kind = name == "quic" && !isSubstitute ? TransportKind.Quic : TransportKind.Tcp,
            Listen = isSubstitute ? new(IPAddress.Loopback, 0) : options.Listen,
        };
        return new Wire(this, name, TransportSelection.Choose(own).Preferred, options.Listen.Port);
    }

    private Task PassAsync(CancellationToken ct) =>
        _dropping?.Task.WaitAsync(ct) ?? Task.CompletedTask;

    private sealed class Wire(TestPath path, string name, IWire inner, int port) : IWire
    {
        public string Name => name;

        public async ValueTask<int> ListenAsync(Action<WireChannel> accept, CancellationToken ct)
        {
            if (path.PortsInUse > 0)
            {
                path.PortsInUse--;
                throw new IOException("The port is in use.");
            }

            var actual = await inner.ListenAsync(accept, ct);
            var visible = port == 0 ? actual : port;
            path._ports[visible] = actual;
            return visible;
        }

        public async ValueTask<IWireLink> DialAsync(NodeAddress to, CancellationToken ct)
        {
            Interlocked.Increment(ref path._dials);
            await path.PassAsync(ct);
            if (path.IsRejecting || !path._ports.TryGetValue(to.Port, out var actual))
            {
                throw new WireException(TransportErrorCode.Unreachable, $"{name} was refused");
            }

            var link = await inner.DialAsync(to with { Port = actual }, ct);
            Interlocked.Increment(ref path._links);
            return new WireLink(path, link);
        }

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }

    private sealed class WireLink(TestPath path, IWireLink inner) : IWireLink
    {
        public async ValueTask<WireChannel> OpenAsync(CancellationToken ct) =>
            new Channel(path, await inner.OpenAsync(ct));

        public void Abort()
        {
            inner.Abort();
            Interlocked.Decrement(ref path._links);
        }
    }

    private sealed class Channel(TestPath path, WireChannel inner) : WireChannel
    {
        public override NodeId Peer => inner.Peer;

        public override bool CanHalfClose => inner.CanHalfClose;

        public override ValueTask<int> ReadAsync(Memory<byte> into, CancellationToken ct) =>
            inner.ReadAsync(into, ct);

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken ct)
        {
            await path.PassAsync(ct);
            await inner.WriteAsync(bytes, ct);
        }

        public override ValueTask EndWritesAsync() => inner.EndWritesAsync();

        public override void Abort(TransportErrorCode code) => inner.Abort(code);

        public override void Close(bool hasRead, bool hasWritten, TimeSpan patience) =>
            inner.Close(hasRead, hasWritten, patience);
    }
}
