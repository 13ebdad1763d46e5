using Waverless.Cluster;
using Waverless.Messaging;

namespace Waverless.Cli.Children.Cuts;

/// <summary>Drops incoming messages while the network is cut.</summary>
internal sealed class CutHandler(ITransportHandler inner, CutNetwork network) : ITransportHandler
{
    public async ValueTask<TransportReply> OnRequestAsync(
        NodeId from,
        TransportMessage message,
        CancellationToken ct
    )
    {
        if (!network.IsCut)
        {
            return await inner.OnRequestAsync(from, message, ct);
        }

        // Simulates a lost request by waiting until the sender times out.
        await Task.Delay(Timeout.Infinite, ct)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return default;
    }

    public ValueTask OnPostAsync(NodeId from, TransportMessage message) =>
        network.IsCut ? ValueTask.CompletedTask : inner.OnPostAsync(from, message);

    public async ValueTask OnStreamAsync(TransportStream stream, CancellationToken ct)
    {
        network.Register(stream);
        try
        {
            if (!network.IsCut)
            {
                await inner.OnStreamAsync(stream, ct);
            }
        }
        finally
        {
            network.Unregister(stream);
        }
    }
}
