namespace Waverless.Events;

/// <summary>The place of an event among all events of its partition, whatever its priority.</summary>
internal readonly record struct CommitOrder(ulong Revision, int Ordinal) : IComparable<CommitOrder>
{
    public CommitOrder Next => new(Revision, Ordinal + 1);

    public static CommitOrder Of(in EventPosition position) =>
        new(position.Revision, position.Ordinal);

    /// <summary>Returns the position after which a read begins with an event in any state.</summary>
    public static EventPosition Before(in EventPosition position) =>
        Of(position).Before(position.Priority) with
        {
            DueMs = position.DueMs,
        };

    public static CommitOrder Min(CommitOrder a, CommitOrder b) => a < b ? a : b;

    public static CommitOrder Max(CommitOrder a, CommitOrder b) => a > b ? a : b;

    public static bool operator <(CommitOrder a, CommitOrder b) => a.CompareTo(b) < 0;

    public static bool operator >(CommitOrder a, CommitOrder b) => a.CompareTo(b) > 0;

    public static bool operator <=(CommitOrder a, CommitOrder b) => a.CompareTo(b) <= 0;

    public static bool operator >=(CommitOrder a, CommitOrder b) => a.CompareTo(b) >= 0;

    public int CompareTo(CommitOrder other) =>
        Revision == other.Revision
            ? Ordinal.CompareTo(other.Ordinal)
            : Revision.CompareTo(other.Revision);

    /// <summary>Returns the position after which a read of ready events begins with this place.</summary>
    public EventPosition Before(byte priority) =>
        Ordinal > 0
            ? new(0, priority, Revision, Ordinal - 1)
            : new(0, priority, Revision - 1, int.MaxValue);
}
