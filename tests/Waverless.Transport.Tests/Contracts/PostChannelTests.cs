using System.Net;
using Waverless.Contracts.Messaging;
using Waverless.Messaging;
using Waverless.Transport.Peers;
using Waverless.Transport.Wires;

namespace Waverless.Transport.Contracts;

/// <summary>One-way messages have a channel of their own, which can fail while requests work.</summary>
public sealed class PostChannelTests : TransportContract
{
    private volatile bool _refusesChannels;

    protected override TransportPlace CreatePlace() => new WirePlace(TransportKind.Tcp);

    [Fact]
    public async Task A_channel_that_could_not_be_opened_is_opened_for_the_next_message()
    {
        var arrived = new TaskCompletionSource<long>(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        Handler.Post = (_, message) =>
        {
            arrived.TrySetResult(Bytes.Number(message.Body));
            return ValueTask.CompletedTask;
        };
        var options = new TransportOptions
        {
            Identity = ((WirePlace)Place).Authority.Issue(WirePlace.Cluster, new(3)),
            Listen = new IPEndPoint(IPAddress.Loopback, 0),
            Limits = WirePlace.TestLimits,
        };
        await using var sender = new WireTransport(
            options,
            new WireSet(options, ProtocolChoice.OnlyTcp, own => new Wire(new TcpWire(own), this))
        );
        var message = new TransportMessage(Kind, Bytes.Of(1));
        Assert.Null((await sender.SendAsync(Two.Local, message, default)).Error);

        _refusesChannels = true;
        Assert.NotNull(await sender.PostAsync(Two.Local, message, default));
        _refusesChannels = false;
        Assert.Null(
            await sender.PostAsync(Two.Local, new TransportMessage(Kind, Bytes.Of(2)), default)
        );

        Assert.Equal(2, await Soon(arrived.Task));
    }

    private sealed class Wire(IWire inner, PostChannelTests test) : IWire
    {
        public string Name => inner.Name;

        public ValueTask<int> ListenAsync(Action<WireChannel> accept, CancellationToken ct) =>
            inner.ListenAsync(accept, ct);

        public async ValueTask<IWireLink> DialAsync(NodeAddress to, CancellationToken ct) =>
            new WireLink(await inner.DialAsync(to, ct), test);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }

    private sealed class WireLink(IWireLink inner, PostChannelTests test) : IWireLink
    {
        public ValueTask<WireChannel> OpenAsync(CancellationToken ct) =>
            test._refusesChannels ? throw new IOException("refused") : inner.OpenAsync(ct);

        public void Abort() => inner.Abort();
    }
}
