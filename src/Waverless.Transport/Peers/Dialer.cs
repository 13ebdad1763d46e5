using Waverless.Messaging;
using Waverless.Transport.Wires;

namespace Waverless.Transport.Peers;

/// <summary>Opens links to one node, over the protocol that connects first. Thread-safe.</summary>
internal sealed class Dialer(TransportNode node, WireSet wires, NodeAddress to, Action<Link> ended)
{
    /// <summary>
    /// Head start of QUIC. A TCP handshake must fit into the rest of the 500 ms for which callers wait.
    /// </summary>
    private static readonly TimeSpan FallbackDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>Delay before a failed protocol is retried while the other one has no result.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Time that the other protocol gets after a rejection, which can come from another program with the
    /// same port number. It is short, so that callers get the rejection instead of a timeout.
    /// </summary>
    private static readonly TimeSpan RejectionDelay = TimeSpan.FromMilliseconds(200);

    /// <summary>Closes the link of an attempt when the attempt completes.</summary>
    public static async Task DiscardAsync(Task<Dial> attempt) => (await attempt).Discard();

    /// <summary>Connects over one protocol. Never throws.</summary>
    public Task<Dial> DialAsync(IWire wire) =>
        Task.Run(async () =>
        {
            try
            {
                return new Dial(
                    await Link.ConnectAsync(node, wire, to, ended, CancellationToken.None),
                    null
                );
            }
            catch (Exception e)
            {
                return new Dial(null, e);
            }
        });

    /// <summary>Connects over any protocol. Never throws.</summary>
    /// <returns>
    /// The result and, if TCP connected first, the QUIC attempt, which the caller must use or discard.
    /// </returns>
    public async Task<(Dial Result, Task<Dial>? Quic)> RaceAsync()
    {
        var (preferred, fallback) = (wires.Preferred, wires.Fallback);
        var firstQuic = DialAsync(preferred);
        if (
            fallback is null
            || (
                await CompletesAsync(firstQuic, FallbackDelay) && (await firstQuic).Link is not null
            )
        )
        {
            return (await firstQuic, null);
        }

        var firstTcp = DialAsync(fallback);
        var quic = RetryAsync(preferred, firstQuic, firstTcp);
        var tcp = RetryAsync(fallback, firstTcp, firstQuic);
        var first = await Task.WhenAny(quic, tcp);
        var (result, other) = (await first, first == quic ? tcp : quic);
        if (
            result.Link is null
            && (!result.IsRejected || await CompletesAsync(other, RejectionDelay))
        )
        {
            (result, other) = (await other, first);
            if (result.Link is null)
            {
                return (Combine(await quic, await tcp), null);
            }
        }

        if (result.Link is { IsPeerDual: true } && other == quic)
        {
            return (result, quic);
        }

        _ = DiscardAsync(other);
        return (result, null);
    }

    /// <summary>Returns the more specific of two failures, or both if neither is a rejection.</summary>
    private static Dial Combine(Dial quic, Dial tcp) =>
        !tcp.MayBeRestarting ? tcp
        : quic.IsRejected ? quic
        : tcp.IsRejected ? tcp
        : new(null, new WireException(tcp.Code, $"{tcp.Message} (TCP); {quic.Message} (QUIC)"));

    /// <summary>
    /// Repeats a failed attempt until the other protocol has a result. Otherwise, a node that has just
    /// started would be unreachable until the handshake of a blocked protocol times out.
    /// </summary>
    private async Task<Dial> RetryAsync(IWire wire, Task<Dial> attempt, Task other)
    {
        var result = await attempt;
        while (
            result is { Link: null, IsRejected: false }
            && !await CompletesAsync(other, RetryDelay)
            && !node.IsStopped
        )
        {
            result = await DialAsync(wire);
        }

        return result;
    }

    private async Task<bool> CompletesAsync(Task task, TimeSpan timeout)
    {
        await task.WaitAsync(timeout, node.Options.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return task.IsCompleted;
    }
}
