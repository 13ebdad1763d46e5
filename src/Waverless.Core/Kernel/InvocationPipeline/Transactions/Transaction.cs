using System.Buffers;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Transactions;

/// <summary>
/// The transaction of one run of an atomic function. All reads see the same state, and writes are
/// buffered. The commit succeeds only if the data that was read has not changed.
/// </summary>
/// <remarks>
/// The snapshot is opened lazily, on the second read. The result of the first read is then checked
/// against the snapshot. A run that has queued for a hot key moves to a newer snapshot, if its earlier
/// reads have the same results there.
/// </remarks>
internal sealed class Transaction(InvocationRun run) : IDisposable
{
    // Null while the only read is the one in _first.
    private ReadSet? _reads;
    private bool _dependsOnFirst;

    // The reads of a run with snapshot isolation, which are needed only to move to a newer snapshot. Null if
    // they are not all recorded.
    private ReadSet? _unchecked =
        run.Function.Manifest.Isolation != IsolationMode.Serializable
        && run.Contention.Hot.Count > 0
            ? new(run)
            : null;
    private bool _hasClaims = run.Attempt.Rerun is not null;
    private UnconfirmedState? _unconfirmed;
    private IReadSnapshot? _snapshot;
    private (KvKey Key, ReadMark Mark)? _first;

    public AtomicBuffer Writes { get; } = new(run.Call, numbersWrites: run.ReadFilter is not null);

    /// <summary>Whether the commit can no longer succeed, so that the function must run again.</summary>
    public bool IsConflicted { get; private set; }

    /// <summary>Called when the run has ended, with or without a commit.</summary>
    public Action? Ended { get; set; }

    /// <summary>Whether the run has buffered writes.</summary>
    public bool HasWrites => Writes.HasWrites;

    /// <summary>Describes the run's conflict.</summary>
    public string ConflictReason =>
        run.Holds?.Missed is null
            ? $"Another commit changed data that '{run.Call.Address}' had read."
            : $"'{run.Call.Address}' did not get its turn on a contended key in time. Try "
                + "again later, or spread the writes over more keys.";

    private ReadSet Reads
    {
        get
        {
            if (_reads is null)
            {
                _reads = new(run, run.Commits.Limits.BatchBytesMax / 4);
                if (_dependsOnFirst)
                {
                    _reads.Record(_first!.Value.Key, _first.Value.Mark);
                }
            }

            return _reads;
        }
    }

    private ReadSet? Unchecked
    {
        get
        {
            if (_unchecked is { IsFull: true })
            {
                _unchecked = null;
            }

            return _unchecked;
        }
    }

    private PartitionId Home => run.Call.Home;

    private bool IsSerializable => run.Call.Function.Isolation == IsolationMode.Serializable;

    private ReadOptions MinRevisionOptions =>
        new(
            run.Call.Batch?.Pending.Max(item => item.Position.Revision)
                ?? run.Attempt.Pending?.Position.Revision
                ?? run.Attempt.Claim?.Position.Revision
                ?? 0
        )
        {
            Meter = run,
            IncludesUnconfirmed = run.Attempt.RunsEarly,
        };

    /// <summary>
    /// Reads a key of the home partition. The result reflects this transaction's buffered writes.
    /// </summary>
    public async ValueTask<KvRead> GetAsync(
        KvKey key,
        IBufferWriter<byte> into,
        CancellationToken ct
    )
    {
        if (Writes.TryRead(key, into, out var own))
        {
            return own;
        }

        await QueueAsync(new KeyScope(key), ct);
        var read = await ReadAsync(key, into, ct);
        if (IsSerializable && _snapshot is null && _reads is null)
        {
            _dependsOnFirst = NeedsCondition(key);
        }
        else if (IsSerializable)
        {
            RecordRead(key, ReadMark.OfRead(read.Found, read.Number));
        }
        else
        {
            Unchecked?.Record(key, ReadMark.OfRead(read.Found, read.Number));
        }

        return read;
    }

    /// <summary>
    /// Reads a page of keys from the home partition. The result does not reflect this transaction's
    /// buffered writes.
    /// </summary>
    public async ValueTask<KvPage> ScanAsync(KvRange range, CancellationToken ct)
    {
        await QueueAsync(new KeyScope(range.From, range.To), ct);
        KvPage page;
        try
        {
            var snapshot = await SnapshotAsync(ct);
            page = await snapshot.ScanAsync(range, KeyArea.Data, ct);
        }
        catch (StorageException failure) when (IsSnapshotLost(failure))
        {
            throw MarkConflicted();
        }

        // The returned page also reveals the first key of the next page. The range that is checked
        // for conflicts must therefore include that key.
        var (from, to) = page.Next switch
        {
            null => (range.From, range.To),
            { } next when range.Reverse => (next, range.To),
            { } next => (range.From, new KvKey((byte[])[.. next.Span, 0])),
        };
        if (!IsSerializable)
        {
            Unchecked?.RecordRange(from, to);
            return page;
        }

        Reads.RecordRange(from, to);
        foreach (var entry in page.Entries)
        {
            // The conflict check for a range does not detect expired values. Each key that can expire
            // therefore gets its own check.
            if (entry.DeadlineMs != 0)
            {
                RecordRead(entry.Key, new ReadMark(ReadKind.Revision, entry.Number));
            }
        }

        return page;
    }

    /// <summary>Returns a commit that contains the run's writes, with its reads as conditions.</summary>
    public async ValueTask<Commit> CompleteAsync(bool hasExternalEffects)
    {
        var commit = Writes.Complete(run.Attempt);
        var checksReads = hasExternalEffects || !Writes.IsReadOnly;
        if (_reads is null && IsSerializable)
        {
            if (checksReads && _dependsOnFirst)
            {
                _first!.Value.Mark.AppendTo(commit, _first.Value.Key);
            }
        }
        else if (checksReads)
        {
            if (
                Reads.HasOverflowed || (Reads.LacksInputs && (hasExternalEffects || !CanBackdate()))
            )
            {
                throw Reads.TooManyBytes();
            }

            await (IsSerializable && !Reads.LacksInputs ? default : RecordWrittenAsync(default));
            Reads.AppendTo(commit, _snapshot?.Number ?? 0);
        }

        if (run.Holds is { } holds)
        {
            commit.Basis = _unconfirmed;
            commit.OnApplied = holds.Release;
            commit.SharesSync = run.EarlyRead is not null && holds.HasSuccessor;
        }

        return commit;
    }

    /// <summary>Checks the reads without a commit. Returns whether this has found a conflict.</summary>
    /// <remarks>
    /// A new read would miss a commit whose rows are visible before its keys. The sequencer therefore
    /// decides, with a commit that cannot succeed.
    /// </remarks>
    public async ValueTask<bool> FindConflictAsync()
    {
        if (
            IsConflicted
            || !IsSerializable
            || (_reads is null && !_dependsOnFirst)
            || run.Call is { CanRunAgain: false } or { Replay.Preview: not null }
        )
        {
            return false;
        }

        var trial = new Commit();
        Reads.AppendTo(trial, _snapshot?.Number ?? 0);
        var reads = trial.ConditionCount;
        trial.RequireAbsent("trial"u8, KeyArea.System);
        trial.RequirePresent("trial"u8, KeyArea.System);
        try
        {
            var result = await run.Commits.CommitQuietlyAsync(Home, trial, CancellationToken.None);
            if (result.Status == CommitStatus.ConditionFailed && result.FailedCondition < reads)
            {
                RecordConflict(reads - result.FailedCondition);
                IsConflicted = true;
            }

            // The next run reads from the partition's new owner, or fails if there is none.
            IsConflicted |= result.Rejection == CommitRejection.Unavailable;
        }
        catch (StorageException failure)
        {
            IsConflicted = failure.Error == StorageError.Unavailable;
        }

        return IsConflicted;
    }

    /// <summary>Returns whether to repeat a failed commit with <see cref="Backdating"/>.</summary>
    public bool TryBackdate(in CommitResult result, int conditions)
    {
        if (
            result.Status != CommitStatus.ConditionFailed
            || result.FailedCondition >= conditions
            || Reads.LacksInputs
            || Reads.Find(conditions - result.FailedCondition) is not { } scope
            || !Reads.IsInput(scope)
            || !CanBackdate()
        )
        {
            return false;
        }

        Reads.DropInputs();
        return true;
    }

    /// <summary>Records that a condition from <see cref="CompleteAsync"/> has failed.</summary>
    /// <param name="fromEnd">Position of the condition, where 1 is the last one.</param>
    public void RecordConflict(int fromEnd)
    {
        if (Reads.Find(fromEnd) is { } scope)
        {
            run.Contention.RecordConflict(run, scope);
        }
    }

    /// <summary>
    /// Waits until the state that the run has read under a key hold is durable. Returns false if it was lost.
    /// </summary>
    public ValueTask<bool> IsDurableAsync() =>
        _unconfirmed is { } state ? new(state.Task) : new(true);

    /// <summary>Waits until the state that the run has read under a key hold is durable.</summary>
    /// <exception cref="InvocationRefusedException">The state was lost.</exception>
    public async ValueTask ConfirmAsync()
    {
        if (!await IsDurableAsync())
        {
            throw new InvocationRefusedException(
                InvocationStatus.Unavailable,
                UnconfirmedState.DescribeLoss(Home)
            );
        }
    }

    /// <summary>
    /// Marks the run as conflicted, because data that it read has changed, and returns the
    /// exception to throw.
    /// </summary>
    public InvocationRefusedException MarkConflicted()
    {
        IsConflicted = true;
        return new InvocationRefusedException(InvocationStatus.Conflict, ConflictReason);
    }

    public void Dispose()
    {
        _snapshot?.Dispose();
        _snapshot = null;
        Ended?.Invoke();
    }

    /// <summary>
    /// Adds a commit condition for each written key, so that only the first of two writers commits.
    /// </summary>
    private async ValueTask RecordWrittenAsync(CancellationToken ct)
    {
        if (_snapshot is null)
        {
            if (_first is { } first && Writes.Wrote(first.Key) is not null)
            {
                Reads.RecordWritten(first.Key, first.Mark);
            }

            return;
        }

        foreach (var key in Writes.WrittenKeys.Where(NeedsCondition))
        {
            var read = await ReadAsync(key, new DiscardingBufferWriter(), ct);
            Reads.RecordWritten(key, ReadMark.OfRead(read.Found, read.Number));
        }
    }

    /// <summary>Decides a condition of a batch, and records the read for the commit.</summary>
    public async ValueTask<bool> IsSatisfiedAsync(BatchStep step, CancellationToken ct)
    {
        if (Writes.Wrote(step.Key) is { } isPresent)
        {
            return step.Holds(isPresent, Writes.NumberFor(step.Key, step.Number));
        }

        await QueueAsync(new KeyScope(step.Key), ct);

        // A failure needs a read, because the recorded state is outdated after a conflict.
        var read =
            _snapshot is not null
            && _reads?.FindExact(step.Key) is { } known
            && step.Holds(known.Kind == ReadKind.Revision, known.Revision)
                ? new KvRead(known.Kind == ReadKind.Revision, known.Revision, 0)
                : await ReadAsync(step.Key, new DiscardingBufferWriter(), ct);
        var mark = ReadMark.OfRead(read.Found, read.Number);
        Unchecked?.Record(step.Key, mark);
        var holds = step.Holds(read.Found, read.Number);
        if (holds || IsSerializable)
        {
            var isOfPresence = step.Tag is CommitTag.RequirePresent or CommitTag.RequireAbsent;
            mark = isOfPresence && read.Found ? new ReadMark(ReadKind.Present, 0) : mark;
            RecordRead(step.Key, mark, isRequired: true);
        }

        return holds;
    }

    /// <summary>Waits for the run's hold before it reads a hot key or range.</summary>
    public ValueTask QueueAsync(KeyScope scope, CancellationToken ct)
    {
        if (_hasClaims)
        {
            return ClaimAndQueueAsync(scope, ct);
        }

        return run.Contention.Find(run, scope) is { } hot ? TakeHoldAsync(hot, ct) : default;
    }

    /// <summary>Takes the locks and the hold that earlier runs have got too late.</summary>
    private async ValueTask ClaimAndQueueAsync(KeyScope scope, CancellationToken ct)
    {
        _hasClaims = false;
        if (run is { IsNested: false, Call.FirstClaims: { PrecedeStart: false } claims })
        {
            await run.EnsureLocks().ClaimAsync(claims, run, ct);
            run.ThrowIfEnded();
        }

        await (run.Attempt.Rerun!.Contested is { } contested ? QueueAsync(contested, ct) : default);
        await QueueAsync(scope, ct);
    }

    private async ValueTask TakeHoldAsync(HotKey hot, CancellationToken ct)
    {
        var holds = run.EnsureHolds();
        try
        {
            if (_first is not null)
            {
                await SnapshotAsync(ct);
            }

            var hasQueued = await holds.EnterReadAsync(hot, ct);
            run.ThrowIfEnded();
            if (holds.Missed is not null)
            {
                run.Attempt.Cancellation.ThrowIfCancellationRequested();
                throw MarkConflicted();
            }

            if (holds.MustGiveWay)
            {
                throw MarkConflicted();
            }

            if (!hasQueued)
            {
                // Without a snapshot, a hot key would probably change before the run's second read.
                await SnapshotAsync(ct);
            }
            else if (!await TryAdvanceAsync(ct))
            {
                holds.Release();
            }
        }
        catch (StorageException failure) when (IsSnapshotLost(failure))
        {
            throw MarkConflicted();
        }
    }

    /// <summary>
    /// Moves to a snapshot of all applied commits, durable or not. Returns false and keeps the current
    /// snapshot if an earlier read may have another result in the new one.
    /// </summary>
    private async ValueTask<bool> TryAdvanceAsync(CancellationToken ct)
    {
        var options = MinRevisionOptions with
        {
            IncludesUnconfirmed = true,
            IncludesUnsynced = true,
        };
        var other = await run.Commits.Engine.SnapshotAsync(Home, options, ct);
        try
        {
            var unconfirmed = (other as IEarlySnapshot)?.Unconfirmed;
            if (unconfirmed?.Copy != _unconfirmed?.Copy)
            {
                await ConfirmAsync();
            }

            var reads = IsSerializable ? Reads : _unchecked;
            if (
                _snapshot is { } old
                && (reads is null || !await reads.MatchesAsync(old, other, ct))
            )
            {
                return false;
            }

            (_snapshot, other) = (other, _snapshot);

            // The barrier pairs with Forbid, so that either this read or a concurrent request waits.
            Interlocked.Exchange(ref _unconfirmed, unconfirmed);
            if (run.EarlyRead is { IsForbidden: false } early)
            {
                early.Set(unconfirmed);
            }
            else
            {
                await ConfirmAsync();
            }

            return true;
        }
        finally
        {
            other?.Dispose();
        }
    }

    private async ValueTask<KvRead> ReadAsync(
        KvKey key,
        IBufferWriter<byte> into,
        CancellationToken ct
    )
    {
        if (_snapshot is not null || _first is not null)
        {
            try
            {
                var snapshot = await SnapshotAsync(ct);
                return await snapshot.GetAsync(key, KeyArea.Data, into, ct);
            }
            catch (StorageException failure) when (IsSnapshotLost(failure))
            {
                throw MarkConflicted();
            }
        }

        var copy = new KvKey(key.Span.ToArray());
        var read =
            run.Attempt.Claim?.Value?.Take(copy, into)
            ?? await run.Commits.Engine.GetAsync(Home, copy, MinRevisionOptions, into, ct);
        _first = (copy, ReadMark.OfRead(read.Found, read.Number));
        return read;
    }

    /// <summary>
    /// Returns whether the open snapshot has become unreadable, usually because its partition has moved.
    /// The next run reads from the new owner, or fails if there is none.
    /// </summary>
    private bool IsSnapshotLost(StorageException failure) =>
        _snapshot is not null && failure.Error == StorageError.Unavailable;

    private async ValueTask<IReadSnapshot> SnapshotAsync(CancellationToken ct)
    {
        if (_snapshot is { } present)
        {
            return present;
        }

        _snapshot = await run.Commits.Engine.SnapshotAsync(Home, MinRevisionOptions, ct);
        if (_first is { } first)
        {
            var discarded = new DiscardingBufferWriter();
            var again = await _snapshot.GetAsync(first.Key, KeyArea.Data, discarded, ct);
            if (ReadMark.OfRead(again.Found, again.Number) != first.Mark)
            {
                run.Contention.RecordEarlyConflict(run, first.Key);
                throw MarkConflicted();
            }
        }

        return _snapshot;
    }

    private bool CanBackdate() =>
        run.CommitsOnce
        && (Reads.LacksInputs || run.IsNested || run.KeepsResult || run.IsLong)
        && Reads.HasBulkInput
        && Backdating.Allows(run.Function, run.Catalog, Writes);

    private void RecordRead(KvKey key, ReadMark mark, bool isRequired = false)
    {
        if (NeedsCondition(key))
        {
            Reads.Record(key, mark, isRequired);
        }
    }

    // A key of an invalid length can never be written. Many unique values share a guard, and the condition
    // on the scanned range already finds a duplicate.
    private bool NeedsCondition(KvKey key) =>
        (uint)(key.Span.Length - 1) < run.Commits.Limits.KeyBytesMax
        && (!IsSerializable || !DerivedKeys.IsGuard(key.Span));
}
