using Waverless.Events;

namespace Waverless.Kv;

/// <summary>
/// Priority of a message. Messages with a higher priority run first. Work that a function
/// starts inherits its priority. The values are part of the disk format.
/// </summary>
public enum MessagePriority : byte
{
    /// <summary>Runs before events with normal priority.</summary>
    High = 64,

    /// <summary>Default priority.</summary>
    Normal = EventPosition.NormalPriority,

    /// <summary>Runs when no event with a higher priority is ready.</summary>
    Low = 192,
}
