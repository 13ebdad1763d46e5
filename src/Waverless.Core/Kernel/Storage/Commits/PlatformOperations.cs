using Waverless.Binary;

namespace Waverless.Kv;

/// <summary>Changes to a commit that only the platform makes.</summary>
internal static class PlatformOperations
{
    extension(Commit commit)
    {
        /// <summary>Sets the id that the store uses to detect duplicates of this commit.</summary>
        public void SetCommandId(CommandId commandId) => commit.Buffer.CommandId = commandId;

        /// <summary>
        /// Replaces the store time of a forwarded commit with the store time of the partition's owner.
        /// </summary>
        public void Restamp(long storeTimeMs) => commit.Buffer.StoreTimeMs = storeTimeMs;

        /// <summary>
        /// Sets the maximum number of timers and delayed messages in the partition. A commit that adds
        /// more is rejected. The limit does not count as a condition.
        /// </summary>
        /// <param name="allowed">Maximum number of timers and of delayed messages.</param>
        /// <param name="isReserve">
        /// Whether the limit includes the capacity reserved for triggered functions. If true, the
        /// rejection reason is <see cref="CommitRejection.StorageFull"/>. If false, the reason is
        /// <see cref="CommitRejection.Overloaded"/>.
        /// </param>
        public void LimitDeferred(DeferredCounts allowed, bool isReserve) =>
            commit
                .Buffer.Begin(CommitTag.DeferredMax)
                .Number((ulong)allowed.Timers)
                .Number((ulong)allowed.Messages)
                .Byte(isReserve ? (byte)1 : (byte)0);

        /// <summary>
        /// Adds the id of the invocation that makes the commit. The store writes this id to the change
        /// log. Does not count as a condition.
        /// </summary>
        /// <param name="invocation">Id of the invocation.</param>
        /// <param name="function">Address of the function in UTF-8.</param>
        public void SetWriter(in HistoryId invocation, ReadOnlySpan<byte> function)
        {
            var bytes =
                Leb128.Length(invocation.Node)
                + Leb128.Length((ulong)invocation.Boot)
                + Leb128.Length(invocation.Number)
                + function.Length;
            commit.Buffer.Begin(CommitTag.Writer).Number((ulong)bytes).Number(invocation.Node);
            commit.Buffer.Number((ulong)invocation.Boot).Number(invocation.Number).Raw(function);
        }

        /// <summary>
        /// Removes the values of a key and of its index entries from the change log.
        /// </summary>
        /// <param name="key">The key.</param>
        /// <param name="after">Start of the revision range to remove values from, exclusive.</param>
        /// <param name="until">End of the revision range to remove values from, inclusive.</param>
        public void EraseHistory(ReadOnlySpan<byte> key, ulong after, ulong until) =>
            commit.Buffer.Begin(CommitTag.Forget).Bytes(key).Number(after).Number(until);

        /// <inheritdoc cref="CommitTag.RecordQuota"/>
        public void LimitRecords(ReadOnlySpan<byte> prefix, string name, long bytes) =>
            commit
                .Buffer.Begin(CommitTag.RecordQuota)
                .Bytes(prefix)
                .Bytes(System.Text.Encoding.UTF8.GetBytes(name))
                .Number((ulong)bytes);

        /// <inheritdoc cref="CommitTag.RequireOpen"/>
        public void RequireOpen(ReadOnlySpan<byte> fence, long version) =>
            commit.Buffer.Begin(CommitTag.RequireOpen).Bytes(fence).Number((ulong)version);

        /// <summary>Whether the commit belongs to an import or an erasure, and triggers nothing.</summary>
        public bool IsOfLockout =>
            commit.Encoded[Commit.HeaderBytes..].StartsWith((byte)CommitTag.RequireOpen);

        /// <summary>Whether the first operation is <see cref="CommitTag.Relocate"/>.</summary>
        public bool IsRelocation =>
            commit.Encoded[Commit.HeaderBytes..].StartsWith((byte)CommitTag.Relocate);

        /// <summary>Whether the commit only raises the partition's revision.</summary>
        public bool IsRevisionSkip => commit is { OperationCount: 1, IsRelocation: true };

        /// <inheritdoc cref="CommitTag.Relocate"/>
        public void Relocate(ulong revision) =>
            commit.Buffer.Begin(CommitTag.Relocate).Number(revision);

        /// <summary>Adds an operation that was read from another commit.</summary>
        /// <param name="operation">The operation.</param>
        /// <param name="encoded">Encoded bytes of the operation.</param>
        public void AddEncoded(in CommitOperation operation, ReadOnlySpan<byte> encoded) =>
            commit.Buffer.Begin(operation.Tag, operation.Area, operation.When).Raw(encoded[1..]);

        /// <summary>Copies a condition or mutation from another commit to this commit.</summary>
        public void AddEncoded(in CommitOperation operation)
        {
            switch (operation.Tag)
            {
                case CommitTag.RequireRevision:
                    commit.RequireRevision(operation.Key, operation.Number, operation.Area);
                    break;
                case CommitTag.RequireAbsent:
                    commit.RequireAbsent(operation.Key, operation.Area);
                    break;
                case CommitTag.RequirePresent:
                    commit.RequirePresent(operation.Key, operation.Area);
                    break;
                case CommitTag.RequireRangeUnchanged:
                    commit.RequireRangeUnchanged(operation.Key, operation.Value, operation.Number);
                    break;
                case CommitTag.Put:
                    commit.Put(operation.Key, operation.Value, operation.Area);
                    break;
                case CommitTag.Delete:
                    commit.Delete(operation.Key, operation.Area);
                    break;
                case CommitTag.DeleteIfRevision:
                    commit.DeleteIfRevision(operation.Key, operation.Number, operation.Area);
                    break;
                case CommitTag.PutUntil:
                    commit.PutUntil(
                        operation.Key,
                        operation.Value,
                        operation.DeadlineMs,
                        operation.Area
                    );
                    break;
                case CommitTag.PutFor:
                    commit.PutFor(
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
}
