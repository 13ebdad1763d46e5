using System.ComponentModel;

namespace Waverless.Events;

/// <summary>
/// Position of an event record among the records of its function. Events run in the order of their
/// positions. The revision and the ordinal identify the event within its partition and do not
/// change when the event is retried.
/// </summary>
/// <param name="DueMs">Due time in Unix milliseconds. 0 if the event has no due time.</param>
/// <param name="Priority">Priority of the event. 0 runs first, 128 is normal.</param>
/// <param name="Revision">Revision number of the commit that created the event.</param>
/// <param name="Ordinal">Zero-based index of the event in that commit.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct EventPosition(long DueMs, byte Priority, ulong Revision, int Ordinal)
{
    /// <summary>Lowest due time that no clock reaches. Such a delayed event is not in its lane.</summary>
    internal const long HeldMs = 1L << 47;

    /// <summary>Priority of events that do not specify one.</summary>
    public const byte NormalPriority = 128;
}
