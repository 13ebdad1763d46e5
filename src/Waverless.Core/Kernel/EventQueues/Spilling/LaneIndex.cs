namespace Waverless.Events;

/// <summary>The bands and shares of a lane, and their ranges on disk. Not thread-safe.</summary>
internal sealed class LaneIndex(
    int lane,
    FairSchedule schedule,
    EventBounds bounds,
    LaneMemory memory
)
{
    /// <summary>Estimated size of a share with its account and its range on disk.</summary>
    private const int ShareBytes = 512;

    public LaneMemory Memory => memory;

    public LaneRoom Room { get; } = new(bounds, schedule, memory.Node);

    public SpilledOrder Order => field ??= new(Ranges);

    /// <summary>The bands, highest priority first.</summary>
    public List<LaneBand> Bands { get; } = [];

    public HashSet<SpilledRange> Ranges { get; } = [];

    /// <summary>Ranges that have room for further events.</summary>
    public List<SpilledRange> Requested { get; } = [];

    /// <summary>Whether the disk can have events with priorities for which no band exists.</summary>
    public bool HasUnknownBands { get; set; }

    /// <summary>Whether the disk can have events that are not assigned to their shares.</summary>
    public bool HasUnseen => HasUnknownBands || Bands.Exists(band => band.HasUnseen);

    public LaneBand BandOf(byte priority)
    {
        var index = 0;
        while (index < Bands.Count && Bands[index].Priority < priority)
        {
            index++;
        }

        if (index == Bands.Count || Bands[index].Priority != priority)
        {
            Bands.Insert(index, new LaneBand(priority) { HasUnseen = HasUnknownBands });
        }

        return Bands[index];
    }

    public LaneShare OpenShare(PendingEvent pending)
    {
        var band = BandOf(pending.Position.Priority);
        return band.ShareOf(pending) ?? AddShare(band, pending.Record.FairnessKey);
    }

    public void RemoveIfEmpty(LaneShare share)
    {
        // The share of ordinary events stays, so that an idle lane does not create it for each event.
        if (
            share is { Count: 0, Spilled: null, KeyRangeCount: 0 }
            && share is not { Account.Key: null, Priority: EventPosition.NormalPriority }
        )
        {
            share.Band.Shares.Remove(share.Account.Key ?? "");
            Room.ShareCount--;
            memory.Add(-ShareBytes);
            schedule.Close(share);
        }
    }

    /// <summary>Schedules a read of a range if its share or ordering key is running out of events.</summary>
    public void Request(SpilledRange? range)
    {
        if (range is { IsRequested: false } && Room.NeedsRead(range))
        {
            range.IsRequested = true;
            Requested.Add(range);
        }
    }

    /// <inheritdoc cref="SpilledOrder.MayOvertake"/>
    public bool MayOvertake(PendingEvent pending)
    {
        foreach (var band in Bands)
        {
            if (band.HasUnseen && band.Seen < pending.Order)
            {
                return true;
            }
        }

        return Ranges.Count > 0 && Order.MayOvertake(pending);
    }

    public LaneShare AddShare(LaneBand band, string? key)
    {
        Room.ShareCount++;
        memory.Add(ShareBytes);
        return band.Shares[key ?? ""] = new LaneShare(lane, band, schedule.Open(key))
        {
            Priority = band.Priority,
        };
    }
}
