namespace Waverless.Messaging.Memory;

/// <summary>
/// One direction of the connection between two nodes. The caller must hold the network's lock.
/// </summary>
internal sealed class MemoryLink
{
    private TimeSpan _freeAt;
    private TimeSpan _lastPost;

    /// <summary>Simulated faults of this link. Null to use the network's default faults.</summary>
    public LinkFaults? Faults { get; set; }

    /// <summary>Whether this one-way link is cut, regardless of <see cref="Faults"/>.</summary>
    public bool IsCut { get; set; }

    /// <summary>
    /// Number of connection resets. Messages that were sent before a reset do not arrive.
    /// </summary>
    public int Resets { get; set; }

    public static bool Happens(double chance, Random random) =>
        chance > 0 && random.NextDouble() < chance;

    public bool ShouldDrop(LinkFaults faults, Random random) =>
        IsCut || faults.IsCut || Happens(faults.Drop, random);

    /// <summary>Returns the arrival time of a message that is sent now.</summary>
    public TimeSpan Arrival(LinkFaults faults, TimeSpan now, int bytes, Random random)
    {
        if (faults.BytesPerSecond > 0)
        {
            _freeAt =
                (_freeAt > now ? _freeAt : now)
                + TimeSpan.FromSeconds(bytes / faults.BytesPerSecond);
            now = _freeAt;
        }

        var delay = faults.MinDelay;
        if (faults.MaxDelay > faults.MinDelay)
        {
            delay += (faults.MaxDelay - faults.MinDelay) * random.NextDouble();
        }

        return now + delay + (Happens(faults.StallChance, random) ? faults.Stall : default);
    }

    /// <summary>
    /// Delays the arrival of a one-way message if necessary, so that one-way messages stay in
    /// order.
    /// </summary>
    public TimeSpan OrderAfterPosts(TimeSpan arrival) =>
        _lastPost = arrival > _lastPost ? arrival : _lastPost;
}
