using System.Security.Cryptography;
using System.Text;
using Waverless.Apps;
using Waverless.Binary;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Invocations.Idempotency;
using Waverless.Jobs;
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
    long nowMs,
    TimeSpan retention,
    JobRecords jobs
)
{
    /// <summary>Adds one event for each message.</summary>
    /// <returns>Number of delayed messages.</returns>
    public int Append(IReadOnlyList<Message> messages)
    {
        var delayed = 0;
        foreach (var message in messages)
        {
            delayed += message.Options.IsDeferred ? 1 : 0;
            Append(message);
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

    private void Append(Message message)
    {
        var options = message.Options;
        var target = message.Resolve(app);
        var deployed = catalog.Apps[target.App];
        var layout = deployed.Partitions;
        var home = layout.IdOf(message.PartitionIn(deployed, layout));
        PartitionId? elsewhere = home == partition ? null : home;
        var function = Encoding.UTF8.GetBytes(target.Function);
        var delayMs = (long)Math.Ceiling(options.Delay.TotalMilliseconds);
        var isDelayed = delayMs > 0 || options.Debounce?.Quiet > TimeSpan.Zero;
        RecordRelation(target, home, isDelayed);
        var isRoot = isDelayed || message.LeavesCascade;
        var step =
            message.IsReply ? -1
            : message.ForwardedFromMs is null ? 1
            : 0;
        var depth = isRoot ? 0 : Math.Max(0, origin.Cascade.Depth + step);
        var isTooDeep = depth > CascadeLimits.DepthMax;
        var state =
            isTooDeep || message.Error is not null ? EventState.Dead
            : isDelayed ? EventState.Delayed
            : EventState.Ready;
        var partitionKey =
            message.PartitionKey
            ?? (message.TakesKey ? null : WorkflowIds.TenantOf(options.OrderingKey!))
            ?? (
                layout.Count > 1 || deployed.Declared.Count > 1 || options.Debounce is not null
                    ? options.PartitionKey
                    : null
            );
        var inherited = message.ContextWith(catalog, app, origin.Context);
        var priority = (byte?)options.NamedPriority ?? inherited.Priority;
        var sender = message.HasFinalKey ? inherited with { FairnessKey = null } : inherited;
        var passesPriority =
            jobs.Behaviors.InheritPriority
            || priority == inherited.Priority
            || options.FairnessKey is not null
            || sender.HasNamedKey
            || deployed.Manifest.IsKeyed;
        var context = sender
            .Named(options.FairnessKey)
            .OrImplied(message.PartitionKey ?? options.PartitionKey) with
        {
            Priority = passesPriority ? priority : EventPosition.NormalPriority,
        };
        var job = message.Job?.OwnedBy(context.Baggage);
        var record = new EventRecord
        {
            Kind = EventKind.Message,
            Key = job?.Encode(message.Request.Span) ?? message.Request,
            Payload = message.Payload,
            OrderingKey = options.OrderingKey is { } key ? Encoding.UTF8.GetBytes(key) : default,
            Cascade = isRoot ? default : origin.Cascade with { Depth = depth },
            Context = context
                .For(partitionKey)
                .WithLongKey(context.PrefersTags ? message.LongKey : null),
            CreatedMs = message.ForwardedFromMs ?? nowMs,
            PartitionKey = partitionKey,
            LastError = isTooDeep ? CascadeLimits.DepthExceeded : null,
            Flags = message.Flags,
        };
        if (message.Error is { } error)
        {
            record = record with
            {
                LastError = error,
                Errors = [new(0, nowMs, ErrorClass.BadPayload, error)],
            };
        }

        var dueMs = isDelayed ? nowMs + delayMs : 0;
        if (options.Debounce is { } debounce && !isTooDeep)
        {
            record = HeldEvent.Arriving(record, debounce.Times, priority);
            (state, dueMs, priority) = HeldEvent.Arrival;
        }

        if (job is not null && elsewhere is null)
        {
            jobs.Enqueued(commit, home, target.Function, record, job, dueMs);
        }

        // A start with a partition already has a status.
        if (elsewhere is null && message.Home is null)
        {
            completions.Starts.Add(
                commit,
                new(home, target.Function, state, dueMs, priority),
                record
            );
        }

        if (options.IdempotencyKey is not null)
        {
            var once = new EventOnce(
                IdempotencyScope.OfMessage(
                    message,
                    app,
                    RecordScope.In(layout, message.PartitionKey, message.KeyCompartment)
                ),
                (long)retention.TotalMilliseconds,
                FingerprintOf(message)
            );
            commit.AddEventOnce(once, elsewhere, function, state, dueMs, priority, record);
            return;
        }

        if (state == EventState.Ready && home == partition && IsFirst)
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

    /// <summary>
    /// Returns a hash of a message's payload. If the message represents an asynchronous call, the
    /// hash ignores JSON formatting, as it does for synchronous calls.
    /// </summary>
    private static byte[] FingerprintOf(Message message) =>
        message.Principal is null
            ? SHA256.HashData(ScriptMarks.IdentityOf(message.Payload))
            : PayloadFingerprint
                .Of(RequestInput.IdentityOf(message.Flags, message.Payload))
                .With(message.RequestLine)
                .Normalized;

    /// <summary>
    /// Returns whether a message has the same payload as an earlier one with the same idempotency key.
    /// </summary>
    /// <param name="message">The message.</param>
    /// <param name="earlier">Stored hash of the earlier payload.</param>
    public static bool HasFingerprint(Message message, ReadOnlySpan<byte> earlier) =>
        message.Principal is null
            ? FingerprintOf(message).AsSpan().SequenceEqual(earlier)
            : PayloadFingerprint
                .Of(RequestInput.IdentityOf(message.Flags, message.Payload))
                .With(message.RequestLine)
                .Matches(earlier);

    private bool IsFirst => commit.EventCount == 0 && commit.ConditionCount == 0;
}
