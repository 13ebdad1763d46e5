using System.Runtime.InteropServices;
using System.Text;
using Waverless.Apps;
using Waverless.Events;

namespace Waverless.Kv;

/// <summary>Adds one event to a commit for each set of keys that the commit changes.</summary>
/// <remarks>The commit gets no conditions, so the writers of a set do not conflict.</remarks>
internal sealed class SetMatcher(
    DeployedApp app,
    Commit commit,
    CommitOrigin origin,
    KvLimits limits,
    long nowMs
)
{
    private static readonly byte[] Lane = Encoding.UTF8.GetBytes(KeySet.Lane);

    /// <summary>Returns a matcher for a commit. Null if the commit cannot change a set.</summary>
    public static SetMatcher? For(
        CatalogSnapshot catalog,
        string app,
        Commit commit,
        in CommitOrigin origin,
        KvLimits limits,
        long nowMs
    ) =>
        catalog.FindWithKeySets(app) is { } found
        && commit.MutationCount > 0
        && !commit.IsRelocation
        && !commit.IsOfLockout
            ? new(found, commit, origin, limits, nowMs)
            : null;

    /// <summary>Like <see cref="Run"/>, for the commit of a node that may lack some triggers.</summary>
    public static CommitResult? AddMissing(
        CatalogSnapshot catalog,
        string app,
        Commit commit,
        KvLimits limits
    ) => For(catalog, app, commit, default, limits, commit.StoreTimeMs)?.RunForwarded();

    /// <summary>Returns a rejection for an invalid count or a full backlog, otherwise null.</summary>
    public CommitResult? Run(Backlog backlog, BacklogQuotas quotas)
    {
        var before = commit.EventCount;
        foreach (var target in app.KeySets)
        {
            if (Match(target, origin.Context.FollowsEvent ? null : quotas) is { } refused)
            {
                return refused;
            }
        }

        return commit.EventCount == before
            ? null
            : backlog.GetRejection(app.Manifest.Name, origin.IsRoot);
    }

    private CommitResult? RunForwarded()
    {
        var known = new HashSet<string>(StringComparer.Ordinal);
        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            if (
                operation is { Tag: CommitTag.Event, When: not EventCondition.KeyWasPresent }
                && operation.Function.SequenceEqual(Lane)
                && EventRecord.Decode(operation.Value) is { } record
            )
            {
                known.Add(SetChanges.Decode(record.Payload).Target.Keys.Text);
            }
        }

        foreach (var target in app.KeySets)
        {
            if (!known.Contains(target.Keys.Text) && Match(target, quotas: null) is { } refused)
            {
                return refused;
            }
        }

        return null;
    }

    private CommitResult? Match(KeySetTarget target, BacklogQuotas? quotas)
    {
        var keys = target.Keys;
        Dictionary<KvKey, List<SetChange>>? sets = null;
        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            if (
                !operation.ChangesData
                || operation is { Tag: CommitTag.DeleteIfRevision, Number: 0 }
                || keys.PatternOf(operation.Key) is not { } pattern
                || (!app.Manifest.HasTenants && keys.TenantLength(operation.Key) > 0)
            )
            {
                continue;
            }

            var key = new KvKey(operation.Key.ToArray());
            var isCount = operation.Tag.IsPut() && pattern.Equals(keys.CountKey);
            var count = isCount ? KeySet.ParseCount(operation.Value) : -1;
            if (isCount && count < 0)
            {
                return CommitResult.Rejected(
                    CommitRejection.Malformed,
                    $"The key '{key}' must contain the number of parts for which '{target.Functions[0]}' "
                        + $"waits; expected decimal text from 0 to {int.MaxValue}."
                );
            }

            // A set whose anchor cannot exist is never complete.
            var anchor = keys.KeyOf(keys.Patterns[0], key.Span);
            if (anchor.Span.Length > limits.KeyBytesMax || keys.PatternOf(anchor.Span) is null)
            {
                continue;
            }

            var change = new SetChange(key, operation.Tag.IsPut(), NumberOf(operation), count);
            if (operation.Tag == CommitTag.Expire)
            {
                // Only the store knows whether the entry in its list of deadlines is outdated.
                AddEvent(
                    EventCondition.KeyExpired,
                    anchor,
                    new(target, [change], false),
                    operation.Number
                );
            }
            else
            {
                sets ??= [];
                (CollectionsMarshal.GetValueRefOrAddDefault(sets, anchor, out _) ??= []).Add(
                    change
                );
            }
        }

        if (sets is not null)
        {
            foreach (var (anchor, changes) in sets)
            {
                var all = new SetChanges(target, changes, WasFirstAbsent: false);
                var key = Append(anchor, all).FairnessKey;
                if (quotas?.Check(app.Manifest.Name, all, key) is { } refusal)
                {
                    return refusal;
                }
            }
        }

        return null;
    }

    private long NumberOf(in CommitOperation operation) =>
        operation.Tag switch
        {
            CommitTag.PutUntil => operation.DeadlineMs,
            CommitTag.PutFor => nowMs + Math.Min(operation.DeadlineMs, long.MaxValue - nowMs),
            CommitTag.DeleteIfRevision => (long)operation.Number,
            _ => 0,
        };

    private EventRecord Append(KvKey anchor, SetChanges changes)
    {
        var removals = changes.Items.Where(change => change.CanRemove);
        foreach (var change in changes.Target.Keys.IsAcross ? [] : removals)
        {
            var removal = SetRecords.KeyOf(changes.Target.Keys, SetRecord.Removal, change.Key);
            commit.Put(removal.Span, [], KeyArea.System);
        }

        // The store keeps exactly one of the two events.
        AddEvent(EventCondition.KeyWasAbsent, anchor, changes with { WasFirstAbsent = true });
        return AddEvent(EventCondition.KeyWasPresent, anchor, changes);
    }

    private EventRecord AddEvent(
        EventCondition when,
        KvKey anchor,
        SetChanges changes,
        ulong number = 0
    )
    {
        // An upload counts the events of depth 1, and cannot know whether its key completes a set.
        var cascade = origin.Cascade with
        {
            Depth = origin.Cascade.Depth + 1,
        };
        var value = app.Declared.ValueIn(anchor.Span);
        var partitionKey = value.IsEmpty ? null : Encoding.UTF8.GetString(value);
        var record = new EventRecord
        {
            Kind = EventKind.KeySet,
            Key = anchor.Utf8,
            Payload = changes.Encode(),
            Cascade = cascade.WantsResponse ? cascade with { Depth = 2 } : cascade,
            Context = EventMatcher
                .ContextOf(app, origin, changes.Items[^1].Key.Span)
                .For(partitionKey),
            PartitionKey = partitionKey,
            CreatedMs = nowMs,
        };
        var first = changes.Items[0].Key;
        var home = app.Partitions.IdOf(anchor.Span);
        commit.AddEvent(
            when,
            first.Span,
            home == app.Partitions.IdOf(first.Span) ? null : home,
            Lane,
            EventState.Ready,
            dueMs: 0,
            EventPosition.NormalPriority,
            record,
            number
        );
        return record;
    }
}
