using Waverless.Transport.Lanes;

namespace Waverless.Transport.Peers;

/// <summary>
/// A link that was replaced by a link over the other protocol, and stays open until its requests and
/// streams have ended. Only one thread at a time may call <see cref="Tick"/>.
/// </summary>
/// <param name="link">The replaced link.</param>
/// <param name="nextPosts">The new link's one-way messages, which must not overtake earlier ones.</param>
/// <param name="isFailover">Whether the link was replaced because it had stalled.</param>
internal sealed class RetiredLink(Link link, PostLane nextPosts, bool isFailover)
{
    /// <summary>
    /// Maximum number of replaced links that still carry requests or streams. At the limit, the protocol
    /// does not change.
    /// </summary>
    public const int PerPeerMax = 4;

    private Task? _confirmation;
    private bool _hasSentGoodbye;

    public Link Link => link;

    /// <summary>Continues to close the link. Returns false if the link has ended.</summary>
    public bool Tick(long now)
    {
        if (link.IsEnded)
        {
            nextPosts.Release();
            return false;
        }

        link.Tick(now);
        if (!link.IsPosting)
        {
            _confirmation ??= link.ConfirmPostsAsync();
        }

        // Membership probes cannot wait for a stalled link. The receiver drops its late messages.
        var isConfirmed = _confirmation is { IsCompleted: true };
        if (isConfirmed || (isFailover && link.IsStalled))
        {
            nextPosts.Release();
        }

        if (isConfirmed && !link.HasRequestsOrStreams && !_hasSentGoodbye)
        {
            _hasSentGoodbye = true;
            link.SendGoodbye();
        }

        return true;
    }
}
