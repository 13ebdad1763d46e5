using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv.Messages;
using Waverless.Scheduling.Warming;

namespace Waverless.Kv;

/// <summary>Stores the events of triggers with <see cref="TriggerTarget.IsHeld"/>.</summary>
internal interface ITriggerHold : IPlugin
{
    /// <summary>Converts a ready event, and returns the place at which the event waits.</summary>
    (EventState State, long DueMs, byte Priority) Hold(
        TriggerTarget target,
        ref EventRecord record
    );
}

/// <summary>
/// Adds the events that a commit triggers: one event for each changed key and triggered function.
/// If the commit changes a key several times, only the last change triggers functions, because the
/// earlier changes are never visible.
/// </summary>
internal readonly ref struct EventMatcher(
    CommitPipeline pipeline,
    KeyPatternIndex triggers,
    PartitionId partition,
    Commit commit,
    ICompletionSource completions,
    CommitOrigin origin,
    long nowMs
)
{
    /// <summary>
    /// Maximum number of mutations for a linear search. In small commits, the matcher finds repeated
    /// keys by scanning the later mutations. In larger commits, the matcher uses a dictionary.
    /// </summary>
    private const int LookAheadMax = 16;

    /// <summary>
    /// Maximum length of a function name in bytes. Manifests allow only shorter names.
    /// </summary>
    private const int NameBytesMax = 512;

    /// <summary>Adds the events. Returns the rejection by a backlog quota, or null.</summary>
    public CommitResult? Run(ref int held)
    {
        var lastOfKey = commit.MutationCount > LookAheadMax ? LastMutations() : null;
        var reader = commit.Read();
        var count = commit.OperationCount;
        for (var index = 0; index < count && reader.TryRead(out var operation); index++)
        {
            if (!operation.ChangesData)
            {
                continue;
            }

            foreach (var target in triggers.Find(operation.Key))
            {
                if (!IsTriggered(target, operation))
                {
                    continue;
                }

                if (IsRepeated(reader, operation.Key, index, lastOfKey))
                {
                    break;
                }

                var key = Append(target, operation).FairnessKey;
                held += target.IsHeld ? 1 : 0;
                if (
                    !origin.Context.FollowsEvent
                    && pipeline.Quotas.Check(target.Function, key) is { } refusal
                )
                {
                    return refusal;
                }
            }
        }

        return null;
    }

    private bool IsLikelyToCommit => commit.ConditionCount == 0 || origin.IsTransaction;

    /// <summary>Returns the context of a key's events, which have the tenant of the key.</summary>
    public static WorkContext ContextOf(
        DeployedApp? owner,
        in CommitOrigin origin,
        ReadOnlySpan<byte> key
    )
    {
        var context = origin.ContextOf(key);
        return owner?.Manifest.HasTenants != true
            ? context
            : context.InTenant(WorkKeys.InDataKey(owner.Declared, key));
    }

    private static bool IsTriggered(TriggerTarget target, in CommitOperation operation) =>
        operation.Tag.IsPut() != (target.Trigger.Kind == KeyTriggerKind.Delete);

    private static bool IsRepeated(
        CommitReader rest,
        ReadOnlySpan<byte> key,
        int index,
        Dictionary<KvKey, int>? lastOfKey
    )
    {
        if (lastOfKey is not null)
        {
            return lastOfKey[new KvKey(key.ToArray())] != index;
        }

        while (rest.TryRead(out var later) && later.Tag.HasArea())
        {
            if (later.ChangesData && later.Key.SequenceEqual(key))
            {
                return true;
            }
        }

        return false;
    }

    private Dictionary<KvKey, int> LastMutations()
    {
        var last = new Dictionary<KvKey, int>(commit.MutationCount);
        var reader = commit.Read();
        for (var index = 0; reader.TryRead(out var operation); index++)
        {
            if (operation.ChangesData)
            {
                last[new KvKey(operation.Key.ToArray())] = index;
            }
        }

        return last;
    }

    private EventRecord Append(TriggerTarget target, in CommitOperation operation)
    {
        var function = target.Function;
        origin.Function?.Profile?.RecordTrigger(target.Hash, target.AppHash, origin.AfterMicros);
        origin.Function?.Relations?.Record(target.Hash, function, WarmReason.Trigger);
        var isLocal = function.App == partition.App;
        Span<byte> name = stackalloc byte[NameBytesMax];
        var nameBytes = System.Text.Encoding.UTF8.GetBytes(function.Function, name);
        var depth = origin.Cascade.Depth + 1;
        var payload = default(ReadOnlyMemory<byte>);
        var flags = EventFlags.None;
        if (CarriesValue(target, operation))
        {
            payload = commit.Buffer.MemoryOf(operation.Value);
            flags = target.ValueAtEvent ? EventFlags.HasValue : EventRecord.EntityFlag;
        }
        else if (target.ValueAtEvent)
        {
            payload = EventRecordCodec.WholeValue;
            flags = operation.Tag.IsPut() ? EventFlags.None : EventFlags.WantsOldValue;
        }

        var withTenants = pipeline.Contexts.TenantSource is null
            ? null
            : pipeline.Catalog.Apps.GetValueOrDefault(partition.App);
        var record = new EventRecord
        {
            Kind = operation.Tag switch
            {
                var tag when tag.IsPut() => EventKind.KeySet,
                CommitTag.Expire => EventKind.KeyExpired,
                _ => EventKind.KeyDelete,
            },
            Key = isLocal ? commit.Buffer.MemoryOf(operation.Key) : Qualified(operation.Key),
            Cascade = origin.Cascade with { Depth = depth },
            Context = ContextOf(withTenants, origin, operation.Key),
            CreatedMs = nowMs,
            Payload = payload,
            Flags = flags,
            LastError = depth > CascadeLimits.DepthMax ? CascadeLimits.DepthExceeded : null,
        };
        if (pipeline.Catalog.TryFind(function.App, function.Function, out var deployed))
        {
            record = record.WithPartitionKey(WorkKeys.Of(deployed, record));
        }

        var when = target.Trigger.Kind switch
        {
            KeyTriggerKind.New => EventCondition.KeyWasAbsent,
            KeyTriggerKind.Delete when operation.Tag == CommitTag.Expire =>
                EventCondition.KeyExpired,
            KeyTriggerKind.Delete when operation.Tag == CommitTag.DeleteIfRevision =>
                EventCondition.KeyHadRevision,
            KeyTriggerKind.Delete => EventCondition.KeyWasPresent,
            _ => EventCondition.Always,
        };
        var state = depth > CascadeLimits.DepthMax ? EventState.Dead : EventState.Ready;
        var dueMs = 0L;
        var priority = record.Context.Priority;
        if (target.IsHeld && state == EventState.Ready)
        {
            (state, dueMs, priority) = pipeline
                .Catalog.Plugins.Find<ITriggerHold>()!
                .Hold(target, ref record);
        }
        else if (isLocal && commit.EventCount == 0 && IsLikelyToCommit)
        {
            completions.WakeAhead(partition, name[..nameBytes]);
        }

        commit.AddEvent(
            when,
            when == EventCondition.Always ? default : operation.Key,
            isLocal ? null : new PartitionId(function.App, 0),
            name[..nameBytes],
            state,
            dueMs,
            priority,
            record,
            operation.Number
        );
        return record;
    }

    private static bool CarriesValue(TriggerTarget target, in CommitOperation operation) =>
        target.CapturesWrites && operation.Tag.IsPut();

    /// <summary>
    /// Returns the key in the form <c>@app/key</c>, which functions of other apps use to read it.
    /// </summary>
    private byte[] Qualified(ReadOnlySpan<byte> key) =>
        [(byte)'@', .. System.Text.Encoding.UTF8.GetBytes(partition.App), (byte)'/', .. key];
}
