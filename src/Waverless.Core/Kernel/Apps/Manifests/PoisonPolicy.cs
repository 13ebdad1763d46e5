namespace Waverless.Apps;

/// <summary>Determines what happens to an event after its last failed attempt.</summary>
/// <remarks>A message with an ordering key is always parked.</remarks>
public enum PoisonPolicy
{
    /// <summary>The event becomes a dead letter. The events after it are processed.</summary>
    DeadLetter,

    /// <summary>
    /// The event and all later events with the same ordering key are held, in order, until an
    /// operator replays or drops the event. An event without an ordering key becomes a dead letter.
    /// </summary>
    Park,
}
