namespace Waverless.Events;

/// <summary>Kind of an event. The values are part of the disk and wire format.</summary>
public enum EventKind : byte
{
    /// <summary>A key was written.</summary>
    KeySet = 1,

    /// <summary>A key was deleted.</summary>
    KeyDelete = 2,

    /// <summary>A message was enqueued.</summary>
    Message = 3,

    /// <summary>A timer became due.</summary>
    Timer = 4,

    /// <summary>A key was deleted because it had expired.</summary>
    KeyExpired = 5,
}
