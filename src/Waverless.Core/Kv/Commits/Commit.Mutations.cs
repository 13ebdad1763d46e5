namespace Waverless.Kv;

public sealed partial class Commit
{
    /// <summary>
    /// Writes a value. If the commit changes a key several times, the last change takes effect.
    /// </summary>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, KeyArea area = KeyArea.Data)
    {
        Begin(CommitTag.Put, area, key.Length + value.Length + 16);
        AppendBytes(key);
        AppendBytes(value);
        MutationCount++;
    }

    /// <summary>
    /// Writes a value that expires at the given store time. If the commit changes a key several
    /// times, the last change takes effect.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value. Can be empty.</param>
    /// <param name="deadlineMs">Expiry time in Unix milliseconds, at least 1.</param>
    /// <param name="area">Area that contains the key.</param>
    public void PutUntil(
        ReadOnlySpan<byte> key,
        ReadOnlySpan<byte> value,
        long deadlineMs,
        KeyArea area = KeyArea.Data
    ) => PutExpiring(CommitTag.PutUntil, key, value, deadlineMs, area);

    /// <summary>
    /// Writes a value that expires after a time span. The span starts at the store time of this
    /// commit. If the commit changes a key several times, the last change takes effect.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value. Can be empty.</param>
    /// <param name="lifetimeMs">Time span in milliseconds, at least 1.</param>
    /// <param name="area">Area that contains the key.</param>
    public void PutFor(
        ReadOnlySpan<byte> key,
        ReadOnlySpan<byte> value,
        long lifetimeMs,
        KeyArea area = KeyArea.Data
    ) => PutExpiring(CommitTag.PutFor, key, value, lifetimeMs, area);

    /// <summary>Deletes a key. Has no effect if the key is absent.</summary>
    public void Delete(ReadOnlySpan<byte> key, KeyArea area = KeyArea.Data)
    {
        Begin(CommitTag.Delete, area, key.Length + 8);
        AppendBytes(key);
        MutationCount++;
        ReadsBeforeWrite |= area == KeyArea.System;
    }

    /// <summary>
    /// Deletes a key only if its value was written by the commit with revision
    /// <paramref name="number"/>.
    /// </summary>
    public void DeleteIfRevision(ReadOnlySpan<byte> key, ulong number, KeyArea area = KeyArea.Data)
    {
        Begin(CommitTag.DeleteIfRevision, area, key.Length + 16);
        AppendBytes(key);
        AppendNumber(number);
        MutationCount++;
        ReadsBeforeWrite = true;
    }

    /// <summary>
    /// Permanently deletes an expired key. Has no effect if the key was written again.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="number">Revision number of the expired value.</param>
    /// <param name="deadlineMs">
    /// Expiry time of the value, as stored in the list of expiring keys.
    /// </param>
    /// <param name="area">Area that contains the key.</param>
    public void Expire(ReadOnlySpan<byte> key, ulong number, long deadlineMs, KeyArea area)
    {
        Begin(CommitTag.Expire, area, key.Length + 32);
        AppendBytes(key);
        AppendNumber(number);
        AppendNumber((ulong)deadlineMs);
        MutationCount++;
        ReadsBeforeWrite = true;
    }

    private void PutExpiring(
        CommitTag tag,
        ReadOnlySpan<byte> key,
        ReadOnlySpan<byte> value,
        long ms,
        KeyArea area
    )
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(ms, 1);
        Begin(tag, area, key.Length + value.Length + 32);
        AppendBytes(key);
        AppendBytes(value);
        AppendNumber((ulong)ms);
        MutationCount++;
        HasDeadlines = true;
    }

    /// <summary>Adds an operation that was read from another commit.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="encoded">Encoded bytes of the operation.</param>
    internal void AddEncoded(in CommitOperation operation, ReadOnlySpan<byte> encoded)
    {
        Reserve(encoded.Length);
        encoded.CopyTo(_buffer.AsSpan(_length));
        _length += encoded.Length;
        Count(operation);
        WriteCount();
    }

    /// <summary>Copies a condition or mutation from another commit to this commit.</summary>
    internal void AddEncoded(in CommitOperation operation)
    {
        switch (operation.Tag)
        {
            case CommitTag.RequireRevision:
                RequireRevision(operation.Key, operation.Number, operation.Area);
                break;
            case CommitTag.RequireAbsent:
                RequireAbsent(operation.Key, operation.Area);
                break;
            case CommitTag.RequirePresent:
                RequirePresent(operation.Key, operation.Area);
                break;
            case CommitTag.RequireRangeUnchanged:
                RequireRangeUnchanged(operation.Key, operation.Value, operation.Number);
                break;
            case CommitTag.Put:
                Put(operation.Key, operation.Value, operation.Area);
                break;
            case CommitTag.Delete:
                Delete(operation.Key, operation.Area);
                break;
            case CommitTag.DeleteIfRevision:
                DeleteIfRevision(operation.Key, operation.Number, operation.Area);
                break;
            case CommitTag.PutUntil or CommitTag.PutFor:
                PutExpiring(
                    operation.Tag,
                    operation.Key,
                    operation.Value,
                    operation.DeadlineMs,
                    operation.Area
                );
                break;
            default:
                throw new ArgumentException(
                    $"Operation {operation.Tag} cannot be copied; expected a condition or mutation.",
                    nameof(operation)
                );
        }
    }
}
