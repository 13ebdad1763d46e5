namespace Waverless.Events;

/// <summary>Times of an event that its position in the store does not contain.</summary>
internal abstract record EventTiming
{
    public virtual EventTraits Traits => EventTraits.None;
}

/// <summary>The due time of a delayed message that was stored again as a ready one.</summary>
internal sealed record DueTiming(long DueMs) : EventTiming;

/// <summary>The time from which the first attempt of a message no longer starts.</summary>
internal sealed record ExpiryTiming(long ExpiresMs) : EventTiming;

/// <summary>The priority and times of a debounced event. All are 0 once it is in its lane.</summary>
internal sealed record DebounceTiming(byte Priority, uint QuietMs, uint DelayMaxMs) : EventTiming
{
    public static DebounceTiming Released { get; } = new(0, 0, 0);

    /// <summary>Whether the record had no tagged fields, so that its slot lacks the tenant.</summary>
    public bool IsUntagged { get; init; }

    public override EventTraits Traits => EventTraits.Merged;
}
