using System.Buffers;
using Waverless.Apps;
using Waverless.Entities.Storing;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Runtime.Managed;

/// <summary>The entity that a trigger has received, which must not replace a newer one.</summary>
/// <param name="entity">The argument of the function.</param>
/// <param name="key">The key that has started the function.</param>
/// <param name="captured">The value that the event's commit has left. Null after a deletion.</param>
internal sealed class TriggerValue(object entity, KvKey key, ReadOnlyMemory<byte>? captured)
{
    // The last stored value that came from the event or from the function itself.
    private ReadOnlyMemory<byte>? _known = captured;

    public object Entity => entity;

    /// <summary>Whether the entity is that of the event. If false, the run has read it.</summary>
    public bool IsCaptured { get; init; }

    /// <summary>The function, if the event is a write. Null after a deletion.</summary>
    public FunctionManifest? Function { get; init; }

    /// <summary>Whether the function's own code has read or updated the current entity.</summary>
    public bool IsRead { get; set; }

    public KvKey Key => key;

    /// <summary>
    /// Whether a deletion also removes a newer value, because the function gets no event for an update.
    /// </summary>
    public bool DeletesNewer => Function?.Triggers.Any(IsOfUpdates) == false;

    /// <summary>Commits a batch, unless it would undo a later change of the entity.</summary>
    /// <exception cref="KvWriteException">A plain write was refused. Entities get a result.</exception>
    public async ValueTask<CommitResult> CommitAsync(
        IInvocationHost host,
        KvBatch batch,
        CancellationToken ct
    )
    {
        if (!TryFindWrite(batch.Commit, out var written))
        {
            return await host.CommitAsync(batch, ct);
        }

        if (written is not { } value)
        {
            return await DeleteAsync(host, batch, ct);
        }

        var into = new ArrayBufferWriter<byte>();
        var read = await host.GetAsync(key, into, ct);
        var isKnown = IsKnown(read.Found, into.WrittenSpan);
        if (
            !isKnown
            && !batch.IsUpdate
            && !StaleWrites.KeepsChanges(
                _known.GetValueOrDefault(),
                into.WrittenMemory,
                value,
                IsRead
            )
        )
        {
            var refusal = Refusal(read.Found);
            return batch.MaintainsIndexes ? refusal : throw new KvWriteException(refusal);
        }

        var result = await host.CommitAsync(batch, ct);
        IsRead |= batch.IsUpdate && result.IsCommitted;
        if (isKnown && result.IsCommitted)
        {
            _known = value;
        }

        return result;
    }

    /// <summary>Returns whether the stored value came from the event or from the function.</summary>
    public bool IsKnown(bool isFound, ReadOnlySpan<byte> stored) =>
        _known is { } known ? isFound && known.Span.SequenceEqual(stored) : !isFound;

    private async ValueTask<CommitResult> DeleteAsync(
        IInvocationHost host,
        KvBatch batch,
        CancellationToken ct
    )
    {
        if (!batch.MaintainsIndexes && Function is { ValueAtEvent: false } && DeletesNewer)
        {
            // A plain deletion of the triggering key removes only a revision that the run has read.
            await host.GetAsync(key, new ArrayBufferWriter<byte>(), ct);
        }

        var result = await host.CommitAsync(batch, ct);
        if (result.IsCommitted)
        {
            _known = null;
        }

        return result;
    }

    private bool IsOfUpdates(KeyTrigger trigger) =>
        trigger.Kind == KeyTriggerKind.Set
        && trigger.Pattern.Matches(
            QualifiedKey.TrySplit(key.Span, out _, out var own) ? own : key.Span
        );

    /// <summary>Finds the last change of the key. The value of a deletion is null.</summary>
    private bool TryFindWrite(Commit commit, out byte[]? value)
    {
        var isFound = false;
        value = null;
        for (var reader = commit.Read(); reader.TryRead(out var operation); )
        {
            if (operation.ChangesData && operation.Key.SequenceEqual(key.Span))
            {
                isFound = true;
                value = operation.Tag.IsPut() ? operation.Value.ToArray() : null;
            }
        }

        return isFound;
    }

    private CommitResult Refusal(bool isFound) =>
        CommitResult.ConditionFailed(StaleWrites.Condition) with
        {
            Reason =
                $"The {entity.GetType().Name} '{key}' was not saved, because it has been "
                + $"{(isFound ? "changed" : "deleted")} since the event that started this function. To "
                + "change the current entity, call UpdateAsync or TryUpdateAsync.",
        };
}
