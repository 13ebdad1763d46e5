namespace Waverless.Events;

/// <summary>
/// Flags that the platform sets on an event. The values are part of the disk and wire format.
/// </summary>
[Flags]
public enum EventFlags : byte
{
    /// <summary>No flags.</summary>
    None = 0,

    /// <summary>
    /// The event was triggered by a key, and its payload is the value that the key had at that time.
    /// The value may be empty.
    /// </summary>
    HasValue = 1,

    /// <summary>
    /// The event is parked: it does not run until a user replays or drops it, and later events with
    /// the same ordering key wait.
    /// </summary>
    Parked = 2,

    /// <summary>
    /// Asks the store to add the key's previous value to the event, unless the value is too long.
    /// This flag is used only in commits and is never stored.
    /// </summary>
    WantsOldValue = 4,

    /// <summary>
    /// The message payload comes from an HTTP request whose caller does not wait for a result.
    /// </summary>
    Request = 8,

    /// <summary>
    /// The media type of the HTTP request is JSON, or the message was sent as a JSON string, or as a .NET
    /// value whose members the function did not have. A key event with this flag contains its entity.
    /// </summary>
    JsonRequest = 16,

    /// <summary>
    /// The message payload starts with the query string of the HTTP request. If the function also
    /// receives a body, a line feed and the body follow.
    /// </summary>
    Query = 32,

    /// <summary>
    /// The message payload starts with a line of JSON that contains the route values, headers and
    /// user of the HTTP request.
    /// </summary>
    Values = 64,
}
