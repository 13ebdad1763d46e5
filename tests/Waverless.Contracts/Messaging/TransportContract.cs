using System.Buffers;
using Waverless.Cluster;
using Waverless.Messaging;

namespace Waverless.Contracts.Messaging;

/// <summary>Base class for the tests of a transport, with two connected nodes.</summary>
public abstract class TransportContract : IAsyncLifetime
{
    /// <summary>Timeout far above the duration of any operation on a busy machine.</summary>
    protected static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly List<ITransport> _made = [];
    private TransportPlace? _place;

    /// <summary>Default kind of the requests.</summary>
    protected const ushort Kind = 7;

    protected TransportPlace Place => _place!;

    internal TestHandler Handler { get; } = new();

    /// <summary>Node that sends the requests.</summary>
    internal ITransport One { get; private set; } = null!;

    /// <summary>Node that processes the requests with <see cref="Handler"/>.</summary>
    internal ITransport Two { get; private set; } = null!;

    /// <summary>Limits of both nodes.</summary>
    protected virtual TransportPlaceLimits Limits => new();

    /// <summary>Reason why this machine does not support the transport. Null if it does.</summary>
    protected virtual string? Unsupported => null;

    protected abstract TransportPlace CreatePlace();

    public async ValueTask InitializeAsync()
    {
        Assert.SkipWhen(Unsupported is not null, Unsupported ?? string.Empty);
        _place = CreatePlace();
        One = await StartAsync(1, new TestHandler());
        Two = await StartAsync(2, Handler);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var transport in _made)
        {
            await transport.DisposeAsync();
        }

        if (_place is not null)
        {
            await _place.DisposeAsync();
        }

        GC.SuppressFinalize(this);
    }

    internal async Task<ITransport> StartAsync(
        uint node,
        ITransportHandler handler,
        int port = 0,
        TimeSpan skew = default
    )
    {
        var transport = Place.Make(new NodeId(node), Limits, port, skew);
        _made.Add(transport);
        await transport.ListenAsync(handler, default);
        return transport;
    }

    internal ValueTask<TransportReply> AskAsync(long number, CancellationToken ct = default) =>
        One.SendAsync(Two.Local, new TransportMessage(Kind, Bytes.Of(number)), ct);

    /// <summary>Returns the error of a reply. Fails if there is none.</summary>
    internal static TransportError Error(in TransportReply reply)
    {
        Assert.NotNull(reply.Error);
        return reply.Error;
    }

    /// <summary>Waits for a task with the default timeout.</summary>
    protected static Task Soon(Task task) => task.WaitAsync(Patience);

    /// <summary>Waits for a task with the default timeout.</summary>
    protected static Task<T> Soon<T>(Task<T> task) => task.WaitAsync(Patience);

    /// <summary>Repeats a request until it succeeds, for example after a restart.</summary>
    internal async Task<long> SendUntilRespondingAsync(NodeAddress to, long number)
    {
        using var patience = new CancellationTokenSource(Patience);
        var echoed = await Eventually.ReadAsync(
            async () =>
            {
                using var reply = await One.SendAsync(
                    to,
                    new TransportMessage(Kind, Bytes.Of(number)),
                    patience.Token
                );
                Assert.NotEqual(TransportErrorCode.Cancelled, reply.Error?.Code);
                return reply.Error is null ? Bytes.Number(reply.Body) : default(long?);
            },
            result => result is not null
        );
        return echoed!.Value;
    }

    internal static TransportMessage Message(byte[] body, ushort kind = Kind) =>
        new(kind, new ReadOnlySequence<byte>(body));
}
