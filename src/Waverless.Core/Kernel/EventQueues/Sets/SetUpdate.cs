using System.Text;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Applies one commit's changes to the records of a set, and starts the set's functions.</summary>
/// <remarks>
/// The records describe the set at the revision of the event, although the data can be newer. A large update
/// takes several commits, and can be repeated after any of them. Only the last commit starts functions.
/// The commits of different partitions have no order, so a set across partitions is compared with the present
/// data before it counts as complete. Its revisions are compared only with those of the same key.
/// </remarks>
internal sealed partial class SetUpdate(
    EventParts parts,
    SetStore store,
    PresentKeys present,
    PendingEvent pending
)
{
    private readonly SetChanges _changes = SetChanges.Decode(pending.Record.Payload);
    private SetHeader _header;
    private bool _isInLastCommit;

    private KeySet Keys => _changes.Target.Keys;

    private KvKey Anchor => new(pending.Record.Key);

    private KvKey HeaderKey => SetRecords.KeyOf(Keys, SetRecord.Header, Anchor);

    private long TimeMs => pending.Record.CreatedMs;

    private ulong Revision =>
        pending.Record.KeyRevision != 0 ? pending.Record.KeyRevision : pending.Position.Revision;

    private long NeededMembers =>
        Keys.CountKey is null ? Keys.Count ?? Keys.Patterns.Length
        : _header.Count < 0 ? long.MaxValue
        : _header.Count + 1L;

    private bool HasAllKeys => _header.Members >= NeededMembers;

    private IEnumerable<KvKey> NamedKeys => Keys.NamedKeysOf(Anchor);

    /// <param name="stamp">A value that changes whenever the trigger may have been absent.</param>
    public async ValueTask ApplyAsync(ulong stamp)
    {
        await OpenAsync();
        var hasPuts = _changes.Items.Exists(change => change.IsPut);
        if (hasPuts && _header.Stamp != stamp)
        {
            await (Keys.IsAcross ? CompareAcrossAsync() : CompareAsync());
            _header.Stamp = stamp;
        }

        await DropReplacedAsync();
        if (hasPuts && _header is { IsComplete: true, CheckMs: > 0 } && _header.CheckMs <= TimeMs)
        {
            await DropExpiredAsync();
        }

        foreach (
            var changes in _changes.Items.GroupBy(change => change.Key).OrderBy(IsUnrepeatable)
        )
        {
            _isInLastCommit = IsUnrepeatable(changes);
            await ChangeAsync(changes);
        }

        if (hasPuts && HasAllKeys && !_header.IsComplete)
        {
            await (Keys.IsAcross ? CompareAcrossAsync() : DropAbsentAsync());
            if (HasAllKeys)
            {
                _header.IsComplete = true;
                StartFunctions();
            }
        }

        _header.IsComplete &= HasAllKeys;
        SaveHeader();
        store.Complete(pending);
    }

    [LoggerMessage(
        2200,
        LogLevel.Warning,
        "The count key '{Key}' of app {App} does not contain a number, so its set of keys stays incomplete. "
            + "Write the number of parts as decimal text."
    )]
    private static partial void LogInvalidCount(ILogger logger, KvKey key, string app);

    /// <summary>
    /// Returns whether a conditional deletion follows a write. Its outcome depends on the member record that
    /// it deletes, so it must commit together with the end of the event.
    /// </summary>
    private static bool IsUnrepeatable(IGrouping<KvKey, SetChange> changes) =>
        changes.Last() is { IsPut: false, Number: not 0 } && changes.Any(change => change.IsPut);

    private async ValueTask OpenAsync()
    {
        store.Require(pending);
        _header = SetHeader.Decode(await store.GetAsync(HeaderKey, isGuard: true));
    }

    private void SaveHeader() =>
        store.Set(HeaderKey, _header.Members > 0 ? _header.Encode(Keys) : []);

    private async ValueTask ChangeAsync(IGrouping<KvKey, SetChange> changes)
    {
        var before = await FindAsync(changes.Key);
        var (after, count) = (before, _header.Count);
        foreach (var change in changes)
        {
            if (change.CanRemove && !Keys.IsAcross)
            {
                var removal = SetRecords.KeyOf(Keys, SetRecord.Removal, change.Key);
                store.Commit.DeleteIfRevision(removal.Span, Revision, KeyArea.System);
            }

            if (before?.Revision >= Revision)
            {
                continue;
            }

            if (change.IsPut)
            {
                (after, count) = (new SetMember(Revision, change.Number), change.Count);
            }
            else if (
                change.Number == 0
                || (ulong)change.Number == before?.Revision
                || (
                    (ulong)change.Number > before?.Revision
                    && after?.DeadlineMs == 0
                    && await IsGoneAsync(change.Key, Revision + 1)
                )
            )
            {
                // A higher revision than the recorded one was written while the app lacked the trigger.
                after = null;
            }
        }

        Replace(changes.Key, before, after, count);
        await FlushIfFullAsync();
    }

    /// <summary>Drops the keys that the commit changes after their expiry, but before its event.</summary>
    private async ValueTask DropReplacedAsync()
    {
        foreach (var change in _changes.Items)
        {
            var isFirst = change.Key == _changes.Items[0].Key;
            if (
                await FindAsync(change.Key) is { } member
                && member.Revision < Revision
                && (isFirst ? _changes.WasFirstAbsent : member.HasExpired(TimeMs))
            )
            {
                await CorrectAsync(change.Key, member, null);
            }
        }
    }

    private async ValueTask CompareAsync()
    {
        await AddUnrecordedAsync();
        await DropAbsentAsync();
    }

    /// <summary>Records the keys that exist now. Their earlier changes then have no effect.</summary>
    private async ValueTask CompareAcrossAsync()
    {
        var found = 0L;
        await foreach (var (key, member, count) in present.OfSetAsync(Keys, Anchor))
        {
            found++;

            // A complete set keeps its revisions, so that a deletion that is on its way still ends it.
            var known = await FindAsync(key);
            if (known is null || !_header.IsComplete)
            {
                await CorrectAsync(key, known, member, count);
            }
        }

        if (found == _header.Members)
        {
            return;
        }

        await foreach (var key in MemberKeysAsync())
        {
            if (await FindAsync(key) is { } member && !await present.ExistsAsync(key))
            {
                await CorrectAsync(key, member, null);
            }
        }
    }

    /// <summary>Adds the keys that were written while the app did not have the trigger.</summary>
    private async ValueTask AddUnrecordedAsync()
    {
        foreach (var key in NamedKeys)
        {
            if (await store.ReadAsync(key, KeyArea.Data) is { Found: true } read)
            {
                await AddAsync(
                    key,
                    new(read.Number, read.DeadlineMs),
                    KeySet.ParseCount(store.Value)
                );
            }
        }

        if (Keys.Parts is { } pattern)
        {
            var prefix = Keys.KeyOf(pattern, Anchor.Span, isPrefix: true);
            await foreach (var entry in store.ScanAsync(prefix, KeyArea.Data))
            {
                if (pattern.Equals(Keys.PatternOf(entry.Key.Span)))
                {
                    await AddAsync(entry.Key, new(entry.Number, entry.DeadlineMs), -1);
                }
            }
        }
    }

    private async ValueTask AddAsync(KvKey key, SetMember member, int count)
    {
        // A newer value has an event of its own.
        if (
            member.Revision < Revision
            && await FindAsync(key) is var known
            && known?.Revision != member.Revision
        )
        {
            await CorrectAsync(key, known, member, count);
        }
    }

    /// <summary>Drops the keys that had expired, or were deleted while the app lacked the trigger.</summary>
    private async ValueTask DropAbsentAsync()
    {
        await foreach (var key in MemberKeysAsync())
        {
            await DropIfAbsentAsync(key);
        }
    }

    /// <summary>Drops keys whose expiry has no event yet, until enough other keys are found.</summary>
    private async ValueTask DropExpiredAsync()
    {
        var (found, checkMs) = (0L, long.MaxValue);
        await foreach (var key in MemberKeysAsync())
        {
            if (await FindAsync(key) is not { } member)
            {
                continue;
            }

            if (member.HasExpired(TimeMs))
            {
                await CorrectAsync(key, member, null);
                continue;
            }

            checkMs = member.DeadlineMs == 0 ? checkMs : Math.Min(checkMs, member.DeadlineMs);
            if (++found >= NeededMembers)
            {
                _header.CheckMs = checkMs;
                return;
            }
        }
    }

    /// <summary>Returns the keys that can have a member record, beginning with the count key.</summary>
    private async IAsyncEnumerable<KvKey> MemberKeysAsync()
    {
        if (_header.Members == 0)
        {
            yield break;
        }

        foreach (var key in NamedKeys)
        {
            yield return key;
        }

        if (Keys.Parts is { } pattern)
        {
            var prefix = Keys.KeyOf(pattern, Anchor.Span, isPrefix: true);
            await foreach (var record in store.KeysAsync(MemberKeyOf(prefix)))
            {
                if (
                    SetRecords.DataKeyOf(record) is var key
                    && pattern.Matches(key.Span[Keys.TenantLength(key.Span)..])
                )
                {
                    yield return key;
                }
            }
        }
    }

    private async ValueTask DropIfAbsentAsync(KvKey key)
    {
        if (
            await FindAsync(key) is { } member
            && (
                member.HasExpired(TimeMs)
                || (
                    await IsGoneAsync(key, Revision)
                    && !member.HasExpired(parts.NowMs + StoreClock.SkewMaxMs)
                )
            )
        )
        {
            await CorrectAsync(key, member, null);
        }
    }

    /// <summary>Returns whether a key is absent, although no commit since a revision removed it.</summary>
    private async ValueTask<bool> IsGoneAsync(KvKey key, ulong since)
    {
        if (Keys.IsAcross)
        {
            return !await present.ExistsAsync(key);
        }

        // The key is read first, so that a concurrent deletion is found by the second read.
        var removal = SetRecords.KeyOf(Keys, SetRecord.Removal, key);
        return !(await store.ReadAsync(key, KeyArea.Data)).Found
            && (await store.ReadAsync(removal, KeyArea.System)).Number < since;
    }

    private async ValueTask<SetMember?> FindAsync(KvKey key) =>
        SetMember.Decode(await store.GetAsync(MemberKeyOf(key)));

    private KvKey MemberKeyOf(KvKey key) => SetRecords.MemberKeyOf(Keys, Anchor, key);

    /// <summary>Applies a change that happened before the event's commit.</summary>
    private ValueTask CorrectAsync(KvKey key, SetMember? before, SetMember? after, int count = -1)
    {
        Replace(key, before, after, count);
        _header.IsComplete &= HasAllKeys;
        return FlushIfFullAsync();
    }

    private void Replace(KvKey key, SetMember? before, SetMember? after, int count)
    {
        if (before == after)
        {
            return;
        }

        store.Set(MemberKeyOf(key), after?.Encode() ?? []);
        _header.Members += (after is null ? 0 : 1) - (before is null ? 0 : 1);
        var isCount = Keys.CountKey is not null && key == Anchor;
        if (_header.CheckMs != 0 && (after is null || (isCount && count > _header.Count)))
        {
            // The keys that the last check has found may not be enough.
            _header.CheckMs = 1;
        }
        else if (after is { DeadlineMs: > 0 and var endMs })
        {
            _header.CheckMs = _header.CheckMs == 0 ? endMs : Math.Min(_header.CheckMs, endMs);
        }

        if (isCount)
        {
            _header.Count = after is null ? -1 : count;
            if (after is not null && count < 0)
            {
                LogInvalidCount(parts.Logger, key, pending.Id.Source.App);
            }
        }
    }

    private async ValueTask FlushIfFullAsync()
    {
        if (store.IsFull && !_isInLastCommit)
        {
            store.Set(HeaderKey, _header.Encode(Keys));
            await store.FlushAsync();
            await OpenAsync();
        }
    }

    private void StartFunctions()
    {
        var cause = pending.Record;
        var isTooDeep = cause.Cascade.Depth > CascadeLimits.DepthMax;
        var record = new EventRecord
        {
            Kind = EventKind.KeySet,
            Key = cause.Key,
            KeyRevision = Revision,
            Cascade = cause.Cascade,
            Context = cause.Context,
            PartitionKey = cause.PartitionKey,
            CreatedMs = TimeMs,
            LastError = isTooDeep ? CascadeLimits.DepthExceeded : null,
        };
        foreach (var function in _changes.Target.Functions)
        {
            store.Commit.AddEvent(
                EventCondition.Always,
                default,
                null,
                Encoding.UTF8.GetBytes(function),
                isTooDeep ? EventState.Dead : EventState.Ready,
                dueMs: 0,
                cause.Context.Priority,
                record
            );
        }
    }
}
