using Waverless.Apps;
using Waverless.Events;

namespace Waverless.Kv;

/// <summary>Work of a built-in engine for an erasure. The values are part of the wire format.</summary>
internal enum ErasureStep : byte
{
    /// <summary>Waits until the shared log has only the current records of earlier commits.</summary>
    Purge = 0,

    /// <summary>Deletes the deadlines of former index entries, which contain indexed values.</summary>
    Deadlines = 1,

    /// <summary>Fails like a condition while an event with the value can run or is being sent.</summary>
    Drain = 2,

    /// <summary>
    /// Removes the key's value from dead letters and parked events. Then fails like a condition if other
    /// events have the value.
    /// </summary>
    DeadLetters = 3,

    /// <summary>Removes the key's value from all events.</summary>
    Events = 4,

    /// <summary>Removes old commits from the change log.</summary>
    OldChanges = 5,

    /// <summary>Removes the deleted keys of a tenant from the deadlines, change log and objects.</summary>
    Tenant = 6,

    /// <summary>Deletes the unused objects of the key's blobs. An empty key selects all blobs.</summary>
    Objects = 7,

    /// <summary>Deletes the objects that have been unused for as long as the bucket keeps them.</summary>
    OldObjects = 8,
}

/// <summary>A request to the owner of a partition, which is routed and fenced as a commit.</summary>
/// <remarks>
/// The request is a leading <see cref="CommitTag.Forget"/> whose range starts above all revisions. Nodes of
/// earlier releases therefore accept it without any effect.
/// </remarks>
/// <param name="Step">The work to do.</param>
/// <param name="Key">The erased key.</param>
/// <param name="Until">
/// Last revision to erase. For <see cref="ErasureStep.OldChanges"/>, the last store time.
/// </param>
internal sealed record Erasure(ErasureStep Step, KvKey Key = default, ulong Until = 0)
{
    /// <summary>Replaces the errors of an event, which can quote the value.</summary>
    public const string Notice = "The value of the key was erased.";

    private const ulong FirstStep = 1UL << 62;

    public static Erasure Purge { get; } = new(ErasureStep.Purge);

    /// <summary>Returns the request of a commit. Null for an ordinary commit.</summary>
    public static Erasure? Of(Commit commit) =>
        commit.CompletionCount > 0 && commit.Encoded[Commit.HeaderBytes] == (byte)CommitTag.Forget
            ? Read(commit.Read())
            : null;

    public static EventRecord WithoutValue(EventRecord record) =>
        record with
        {
            Payload = HasValue(record) ? default : record.Payload,
            Flags = record.Flags & ~record.ValueFlags,
            LastError = Notice,
            Errors = [.. record.Errors.Select(error => error with { Text = Notice })],
            StackTrace = SensitiveNote.Of(record.StackTrace),
        };

    public Commit ToCommit()
    {
        var commit = new Commit();
        commit.EraseHistory(Key.Span, FirstStep + (ulong)Step, Until);
        return commit;
    }

    /// <summary>Returns whether an event contains an erased value, or an error that can quote it.</summary>
    public bool IsIn(EventRecord record, EventPosition position) =>
        (
            HasValue(record)
            || (
                Step != ErasureStep.Drain
                && record.Kind.IsKeyChange()
                && record.LastError is not (null or "" or Notice)
            )
        )
        && record.Key.Span.SequenceEqual(Key.Span)
        && (
            record.KeyRevision != 0
                ? record.KeyRevision
                : record.Source?.Revision ?? position.Revision
        ) <= Until;

    /// <summary>Returns whether this step removes erased values from events in a state.</summary>
    public bool Changes(EventState state, EventRecord record) =>
        Step == ErasureStep.Events
        || (
            Step == ErasureStep.DeadLetters
            && (
                !HasValue(record)
                || state == EventState.Dead
                || record.Flags.HasFlag(EventFlags.Parked)
            )
        );

    private static bool HasValue(EventRecord record) => record.ValueFlags != EventFlags.None;

    private static Erasure? Read(CommitReader reader) =>
        reader.TryRead(out var first) && first.Number >= FirstStep
            ? new(
                (ErasureStep)(first.Number - FirstStep),
                new KvKey(first.Key.ToArray()),
                first.Position.Revision
            )
            : null;
}
