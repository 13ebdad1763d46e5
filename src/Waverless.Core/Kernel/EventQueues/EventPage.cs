namespace Waverless.Events;

/// <summary>One page of events that were read from the store.</summary>
/// <param name="Events">The events that could be decoded, in the order in which they run.</param>
/// <param name="Last">
/// Position of the last record, even if that record could not be decoded. The next read starts
/// after this position.
/// </param>
/// <param name="IsLast">Whether this is the last page.</param>
internal readonly record struct EventPage(
    List<PendingEvent> Events,
    EventPosition Last,
    bool IsLast
);
