using System.ComponentModel;
using Waverless.Events;

namespace Waverless.Kv;

/// <summary>
/// One decoded operation of a commit. <see cref="Tag"/> determines which properties are used. All
/// others have their default value. The spans refer to the bytes of the commit.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public ref struct CommitOperation
{
    /// <summary>Kind of the operation.</summary>
    public CommitTag Tag { get; internal set; }

    /// <summary>Area that contains the key.</summary>
    public KeyArea Area { get; internal set; }

    /// <summary>
    /// Key of a condition or mutation, or first key of a range. For an event, this is the key of its
    /// condition or of its idempotency record.
    /// </summary>
    public ReadOnlySpan<byte> Key { get; internal set; }

    /// <summary>
    /// Value of a put, end of a range (exclusive), or encoded record of an event.
    /// </summary>
    public ReadOnlySpan<byte> Value { get; internal set; }

    /// <summary>Revision number that a condition requires.</summary>
    public ulong Number { get; internal set; }

    /// <summary>Whether the operation changes a key of the app.</summary>
    internal readonly bool ChangesData => Tag.IsMutation() && Area == KeyArea.Data;

    /// <summary>Whether the operation refers to a key of the app.</summary>
    internal readonly bool HasDataKey => Tag.HasArea() && Area == KeyArea.Data;

    /// <summary>
    /// Expiry time of a value, in Unix milliseconds on the store's clock. <c>PutFor</c> and
    /// idempotency records use this property for a lifetime in milliseconds instead.
    /// </summary>
    public long DeadlineMs { get; internal set; }

    /// <summary>
    /// Fingerprint of an event's content. The store writes the fingerprint to the event's idempotency
    /// record, followed by the event's revision and ordinal.
    /// </summary>
    public ReadOnlySpan<byte> Fingerprint { get; internal set; }

    /// <summary>Condition under which an event is stored.</summary>
    public EventCondition When { get; internal set; }

    /// <summary>
    /// State of a new event, or current state of the event that a completion refers to.
    /// </summary>
    public EventState State { get; internal set; }

    /// <summary>Name of the event's function in UTF-8, without the app.</summary>
    public ReadOnlySpan<byte> Function { get; internal set; }

    /// <summary>
    /// App name in UTF-8: the destination app for an outgoing event, or the source app for an event
    /// from another partition. Empty if a new event stays in this partition.
    /// </summary>
    public ReadOnlySpan<byte> PeerApp { get; internal set; }

    /// <summary>
    /// Partition number: the destination for an outgoing event, or the source for an event from
    /// another partition.
    /// </summary>
    public int PeerPartition { get; internal set; }

    /// <summary>
    /// Position of an event. A new event has only a due time and a priority. An event from another
    /// partition also has its original revision and ordinal. An operation that completes an event
    /// contains the event's current position.
    /// </summary>
    public EventPosition Position { get; internal set; }

    /// <summary>New due time of a rescheduled event in Unix milliseconds.</summary>
    public long NewDueMs { get; internal set; }
}
