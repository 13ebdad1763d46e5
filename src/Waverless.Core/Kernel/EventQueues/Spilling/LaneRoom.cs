namespace Waverless.Events;

/// <summary>
/// Divides the memory of a lane among its shares, and that of a share among its ordering keys.
/// </summary>
internal sealed class LaneRoom(EventBounds bounds, FairSchedule schedule, EventMemory memory)
{
    private const int ManyShares = 64;

    /// <summary>Number of the lane's shares.</summary>
    public int ShareCount { get; set; }

    /// <summary>Number of events that each band can load, however many keys the function has.</summary>
    public int BandMin => memory.LaneEvents(PageEvents);

    /// <summary>Number of events in one read from disk.</summary>
    public int PageEvents => Math.Max(1, bounds.LaneMemoryMax / 8);

    public bool HasRoomForManyKeys =>
        schedule.ShareCount <= bounds.FairKeysMax / 4 * 3 && memory.HasRoomForKeys;

    // Interleaved shares are read together, which is efficient only if each takes several events.
    private int PerShare
    {
        get
        {
            if (ShareCount <= 1)
            {
                return memory.LaneEvents(bounds.LaneMemoryMax);
            }

            var wanted = Math.Max(
                bounds.LaneMemoryMax / ShareCount,
                Math.Min(bounds.LaneMemoryMax / 64, 4 * bounds.FairKeysMax / schedule.ShareCount)
            );
            return Math.Max(1, Math.Min(wanted, memory.LaneEvents(int.MaxValue) / ShareCount));
        }
    }

    public bool HasRoomForKey(LaneBand band) =>
        (schedule.ShareCount < bounds.FairKeysMax && !memory.IsExhausted) || band.Count < BandMin;

    public bool NeedsUnseen(LaneBand band) =>
        band.HasUnseen && (HasRoomForManyKeys || band.Count <= BandMin / 4);

    /// <summary>
    /// Returns whether a share can take an event. Blocked events use at most half of its room.
    /// </summary>
    public bool HasRoom(LaneShare share)
    {
        var room = PerShare;
        return share.ReadyCount
                + Math.Max(share.OvertakingCount, Math.Min(share.BlockedCount, room / 2))
            < room;
    }

    /// <summary>Returns whether a further event can wait in memory for an ordering key.</summary>
    public bool CanBlock(LaneShare share, KeyChain chain) =>
        !IsLong(chain) && share.BlockedCount < PerShare / 2;

    /// <summary>
    /// Returns whether the share should look past an ordering key for events that can start.
    /// </summary>
    public bool ShouldPass(LaneShare share, KeyChain chain) =>
        IsLong(chain) || share.ReadyCount < 2 * ReadyMin;

    /// <summary>Returns whether the range of an ordering key can load an event.</summary>
    public bool HasRoom(SpilledRange range, KeyChain chain) =>
        IsAwaited(range, chain)
        || (chain.Count < PerKey(range.Share) && range.Share.BlockedCount < PerShare / 4 * 3);

    /// <summary>Returns whether a range should be read. If so, it has room for its first event.</summary>
    public bool NeedsRead(SpilledRange range)
    {
        var share = range.Share;
        return !range.IsEmpty
            && (
                range.Chain is { } chain
                    ? IsAwaited(range, chain)
                        || (
                            chain.Count <= PerKey(share) / 2
                            && share.BlockedCount < PerShare / 2
                            && HasRoom(range, chain)
                        )
                    : (
                        share.ReadyCount + share.BlockedCount <= RefillAt
                        || share.ReadyCount < ReadyMin
                    ) && HasRoom(share)
            );
    }

    // A read passes the events of all shares, so many shares wait until each has room for more of them.
    private int RefillAt => PerShare / (ShareCount > ManyShares ? 8 : 2);

    private int ReadyMin => Math.Clamp(PerShare / 8, 1, 8);

    private static bool IsAwaited(SpilledRange range, KeyChain chain) =>
        !chain.IsHeld && (chain.First is not { } first || range.From <= first.Order);

    private bool IsLong(KeyChain chain) => chain.Count >= Math.Max(1, PerShare / 4);

    private int PerKey(LaneShare share) => Math.Max(1, PerShare / 2 / (share.KeyRangeCount + 1));
}
