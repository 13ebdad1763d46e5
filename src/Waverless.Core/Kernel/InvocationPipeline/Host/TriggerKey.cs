using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>
/// The key that triggered an invocation, or the key of the current event in a batch. The function can
/// always read this key. Deleting the key removes only the revision that the function has read, so an
/// unprocessed newer value is not lost.
/// </summary>
internal struct TriggerKey(EventRecord? cause, EventId id, KeySet? set)
{
    // A newer value of a key in a complete set has no event of its own, so a deletion must remove it.
    private readonly bool _isOfSet =
        set is not null
        && cause is { Kind: EventKind.KeySet }
        && set.PatternOf(cause.Key.Span) is not null;

    private ulong _number = NumberOf(cause, id);

    // Whether the function has already written the triggering key in its uncommitted transaction.
    private bool _isWritten;

    private readonly EventRecord? _change = cause?.Kind.IsKeyChange() == true ? cause : null;

    /// <summary>Index of the key's event in a batch.</summary>
    public int Index { get; init; } = EventBatch.AllEvents;

    public readonly ReadOnlyMemory<byte> Key => _change?.Key ?? default;

    /// <summary>The revision of the event, or the last one that the function has read or written.</summary>
    public readonly ulong Number => _number;

    public readonly bool Is(ReadOnlySpan<byte> key) => !Key.IsEmpty && key.SequenceEqual(Key.Span);

    /// <summary>
    /// Records the revision that the function has read, if <paramref name="key"/> is the key that
    /// triggered the function.
    /// </summary>
    public void RecordRead(ReadOnlySpan<byte> key, ulong number)
    {
        if (Is(key) && OwnRevision.Stored(number) != 0)
        {
            _number = number;
        }
    }

    /// <summary>
    /// Records the new revision of the triggering key if the function's commit has written that key.
    /// </summary>
    public void RecordCommit(Commit commit, ulong number)
    {
        if (Key.IsEmpty)
        {
            return;
        }

        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            if (operation.Tag.IsPut() && Is(operation.Key))
            {
                _number = number;
            }
        }
    }

    /// <summary>
    /// Makes each delete of the triggering key conditional on the key's revision. Returns the commit
    /// unchanged if it does not delete the key.
    /// </summary>
    /// <remarks>
    /// A delete gets no condition if the function has already written the key in the same commit.
    /// Such a delete removes only the function's own value.
    /// </remarks>
    /// <param name="commit">A batch of writes that the function has submitted.</param>
    /// <param name="isOneCommit">
    /// Whether all batches of the function are part of one commit.
    /// </param>
    public Commit Guard(Commit commit, bool isOneCommit)
    {
        if (Key.IsEmpty || _isOfSet)
        {
            return commit;
        }

        var deletes = DeletesOwnKey(commit);
        var guarded = deletes ? new Commit() : commit;
        var written = _isWritten;
        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            var isOwn = Is(operation.Key);
            written |= isOwn && operation.Tag.IsPut();
            if (isOwn && operation.Tag == CommitTag.Delete && !written)
            {
                guarded.DeleteIfRevision(operation.Key, _number);
            }
            else if (deletes)
            {
                guarded.AddEncoded(operation);
            }
        }

        _isWritten = isOneCommit && written;
        return guarded;
    }

    private readonly bool DeletesOwnKey(Commit commit)
    {
        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            if (operation.Tag == CommitTag.Delete && Is(operation.Key))
            {
                return true;
            }
        }

        return false;
    }

    private static ulong NumberOf(EventRecord? cause, EventId id) =>
        cause switch
        {
            null => 0,
            { KeyRevision: 0 } => id.Revision,
            { KeyRevision: var revision } => revision,
        };
}
