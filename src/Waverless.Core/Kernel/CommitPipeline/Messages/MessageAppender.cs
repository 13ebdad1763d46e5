using System.Text;
using Waverless.Apps;
using Waverless.Binary;
using Waverless.Events;
using Waverless.Scheduling.Characters;
using Waverless.Scheduling.Warming;

namespace Waverless.Kv.Messages;

/// <summary>Converts messages to events and adds the events to a commit.</summary>
internal readonly ref struct MessageAppender(
    CatalogSnapshot catalog,
    string app,
    PartitionId partition,
    Commit commit,
    EventQueues completions,
    CommitOrigin origin,
    long nowMs
)
{
    /// <summary>Adds one event for each message.</summary>
    /// <returns>Number of delayed messages.</returns>
    public int Append(IReadOnlyList<Message> messages)
    {
        var batchBytes = 0L;
        for (var index = 0; index < messages.Count; index++)
        {
            batchBytes += messages[index].IsLarge ? 0 : messages[index].Payload.Length;
        }

        var delayed = 0;
        for (var index = 0; index < messages.Count; index++)
        {
            var message = messages[index];
            delayed += message.Options.IsDeferred ? 1 : 0;
            Append(message, batchBytes);
        }

        return delayed;
    }

    private void RecordRelation(FunctionAddress target, PartitionId home, bool isDelayed)
    {
        if (origin.Function is not { } sender)
        {
            return;
        }

        var hash = FunctionStatisticsTable.HashOf(target);
        sender.Profile?.RecordTrigger(hash, FrozenHash.Of(target.App), origin.AfterMicros);

        // The receiver of a delayed message is warmed by the due time.
        if (
            !isDelayed
            && sender.Relations?.Record(hash, target, WarmReason.Message)
                is { Layout: { } layout } relation
        )
        {
            relation.RecordPartition(home.Number, layout.IdOfValue(origin.InheritedKey) == home);
        }
    }

    private void Append(Message message, long batchBytes)
    {
        var options = message.Options;
        var target = message.Resolve(app);
        var deployed = catalog.Apps[target.App];
        var layout = deployed.Partitions;
        var home = layout.IdOf(message.PartitionIn(deployed, layout));
        var delayMs =
            options.DueMs == 0
                ? (long)Math.Ceiling(options.Delay.TotalMilliseconds)
                : Math.Max(0, options.DueMs - nowMs);
        var isDelayed = options.HasDelay;
        RecordRelation(target, home, isDelayed);
        var isRoot = isDelayed || message.LeavesCascade;
        var step = message switch
        {
            { IsReply: true } => -1,
            { ForwardedFromMs: null } => 1,
            _ => 0,
        };
        var depth = isRoot ? 0 : Math.Max(0, origin.Cascade.Depth + message.SenderDepth + step);
        var isTooDeep = depth > CascadeLimits.DepthMax;
        var state = isDelayed ? EventState.Delayed : EventState.Ready;
        if (isTooDeep || message.Error is not null)
        {
            state = EventState.Dead;
        }

        var partitionKey =
            message.PartitionKey
            ?? (message.TakesKey ? null : EventHeaders.ScopeOf(options.OrderingKey!))
            ?? (
                layout.Count > 1 || deployed.Declared.Count > 1 || options.IsMerged
                    ? options.PartitionKey
                    : null
            );
        var inherited = message.ContextWith(catalog, app, origin.Context);
        var priority = (byte?)options.NamedPriority ?? inherited.Priority;
        var sender = message.HasFinalKey ? inherited with { FairnessKey = null } : inherited;
        var context = sender
            .Named(options.FairnessKey)
            .OrImplied(message.PartitionKey ?? options.PartitionKey) with
        {
            Priority = priority,
        };
        var record = new EventRecord
        {
            Kind = EventKind.Message,
            Key = message.Tag?.ToKey(message.Request.Span, context.Baggage) ?? message.Request,
            Payload = message.Payload,
            Stored = options.Content?.ReferenceIn(context),
            OrderingKey = options.OrderingKey is { } key ? Encoding.UTF8.GetBytes(key) : default,
            Cascade = isRoot ? default : origin.Cascade with { Depth = depth },
            Context = context.For(partitionKey).WithLongKey(message.LongKey),
            CreatedMs = message.ForwardedFromMs ?? nowMs,
            PartitionKey = partitionKey,
            LastError = isTooDeep ? CascadeLimits.DepthExceeded : null,
            Flags = message.Flags,
            Timing = message.Expiry,
        };
        if (message.Error is { } error)
        {
            record = record with
            {
                LastError = error,
                Errors = [new(0, nowMs, ErrorClass.BadPayload, error)],
            };
        }

        var draft = new MessageEvent
        {
            Message = message,
            SenderApp = app,
            Inherited = inherited,
            App = deployed,
            Layout = layout,
            IsLocal = home == partition,
            Call = origin.Call,
            Writer = origin.Writer,
            BatchBytes = batchBytes,
            Target = new(home, target.Function, state, isDelayed ? nowMs + delayMs : 0, priority),
            Record = record,
        };
        foreach (var stage in catalog.Plugins.Of<IMessageStage>())
        {
            stage.Prepare(ref draft, commit);
        }

        Store(draft);
    }

    private void Store(in MessageEvent draft)
    {
        var (home, name, state, dueMs, priority) = draft.Target;
        var function = Encoding.UTF8.GetBytes(name);
        var record = CarryPayload(draft.Message, draft.Record);
        PartitionId? elsewhere = draft.IsLocal ? null : home;
        if (draft.Once is { } once)
        {
            commit.AddEventOnce(once, elsewhere, function, state, dueMs, priority, record);
            return;
        }

        if (state == EventState.Ready && draft.IsLocal && IsFirst)
        {
            completions.WakeAhead(partition, function);
        }

        commit.AddEvent(
            EventCondition.Always,
            default,
            elsewhere,
            function,
            state,
            dueMs,
            priority,
            record
        );
    }

    private EventRecord CarryPayload(Message message, EventRecord record)
    {
        if (message.Options.Content is { } content)
        {
            commit.Carry(new(record.Stored!) { Content = content });
            return record;
        }

        // Only a dead letter can be large despite an obstacle.
        if (!message.IsLarge || PayloadLimits.Of(catalog).Obstacle is not null)
        {
            return record;
        }

        var isAccepted =
            message.ForwardedFromMs is not null || (message.Error is not null && !origin.IsRoot);
        return commit.Detach(record, isAccepted);
    }

    private bool IsFirst => commit.EventCount == 0 && commit.ConditionCount == 0;
}
