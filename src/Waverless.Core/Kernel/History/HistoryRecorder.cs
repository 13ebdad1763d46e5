using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.History;

/// <summary>
/// Decides which invocations are stored in the history and creates their records. An invocation
/// that is not stored costs only a few comparisons and no memory allocation.
/// </summary>
internal sealed class HistoryRecorder(
    HistoryQueue queue,
    AppCatalog catalog,
    uint node,
    TimeProvider time,
    ulong bootId
)
{
    private readonly long _boot = time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <inheritdoc cref="InvocationHistory.Shared"/>
    public SharedHistory? Shared { get; init; }

    /// <summary>Whether the content of requests is stored even if a function does not ask for it.</summary>
    public bool KeepsAllRequests { get; init; }

    public required RecentErasures Erasures { get; init; }

    /// <summary>The invocations of a closed tenant are not recorded.</summary>
    public Lockouts? Lockouts { get; init; }

    /// <summary>Returns the history id of an invocation on this node.</summary>
    public HistoryId IdOf(Invocation call) => IdOf(call.Id);

    /// <summary>Returns the history id for an invocation number that appears in the log.</summary>
    public HistoryId IdOf(ulong number) => new(node, _boot, number);

    /// <summary>
    /// Creates a span for an invocation. If the invocation has no trace, also starts a new trace.
    /// </summary>
    /// <remarks>
    /// Used when tracing is disabled, because the history still needs spans to link each invocation
    /// to its cause.
    /// </remarks>
    public TraceRef TraceOf(Invocation call)
    {
        // Multiplying by an odd constant gives each invocation id a different span id.
        var span = bootId ^ (call.Id * 0x9E37_79B9_7F4A_7C15);
        return call.Trace.IsPresent
            ? call.Trace with
            {
                Span = span,
            }
            : new TraceRef(bootId, call.Id, span, Flags: 0);
    }

    /// <summary>Stores an invocation that has ended, if it is selected for the history.</summary>
    public void Ended(in InvocationEnd end, ICallRouter? router)
    {
        var function = end.Function;
        var failure = end.Call.Batch?.FirstFailure;
        if (
            function.Manifest.History == HistoryMode.Off
            || end.Call.Replay?.Preview is not null
            || (
                end.Result.Status is InvocationStatus.Completed or InvocationStatus.Throttled
                && failure is null
                && !function.Sampler.ShouldKeep(end.At, end.Ticks)
            )
        )
        {
            return;
        }

        var entry = EntryOf(end, failure, end.PlacementBy(router));
        foreach (var index in function.Plan.Of<IHistoryIndex>())
        {
            index.OnRecorded(entry, function, end.Call);
        }

        var record = HistoryCodec.Encode(entry);
        lock (Erasures.Lock)
        {
            record = Erasures.Apply(record, end.Call.Id);
            if (
                record is []
                || Lockouts?.FindRefusal(null, entry.Context.Baggage.Tenant) is not null
            )
            {
                return;
            }

            queue.Add(record);
            if (entry.Outcome is not (InvocationStatus.Completed or InvocationStatus.Throttled))
            {
                Shared?.Add(new(function.Address.App, function.App.CurrentGeneration, record));
            }
        }
    }

    private HistoryEntry EntryOf(
        in InvocationEnd end,
        InvocationResult? failure,
        PlacementReason placement
    )
    {
        var (function, call, result) = (end.Function, end.Call, end.Result);
        var micros = (long)end.Micros;
        var nowMicros =
            (time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

        // Other listeners have run since the end. Their time must not move the start behind that of a child.
        var endedMicros =
            nowMicros - (long)function.App.Time.GetElapsedTime(end.At).TotalMicroseconds;
        var isFull = function.Manifest.History == HistoryMode.Full;
        var hasContent = isFull && KeepsContentOf(function, call);
        var payload = call.LoadedInput?.Payload ?? RequestInput.PayloadOf(call);
        var sensitive = isFull
            ? SensitiveInput.FieldsOf(function.Sensitive, call.Event, catalog.Current)
            : null;
        var secrets = sensitive is null
            ? null
            : InvocationSecrets.Of(call, catalog.Current, end.Buffered?.Value);
        var isMasked = !hasContent && (payload.Reader is not null || !payload.Bytes.IsEmpty);
        var input = HistoryPayload.Of(
            payload.Bytes,
            payload.ContentType,
            call.Event?.Kind.IsKeyChange() == true ? null : sensitive,
            ref isMasked
        );
        if (payload.Reader is not null)
        {
            // A replay must not take the missing bytes of a stream for an empty body.
            input = new(default, Math.Max(1, call.StreamBytes ?? input.Length), input.ContentType);
        }

        var output = HistoryPayload.OfResponse(
            result,
            hasContent ? function.Sensitive : null,
            hasContent ? InvocationSecrets.WithHandled(secrets, call) : null
        );
        if (hasContent && function.App.Traits.Secrets is { } mask)
        {
            if (mask.Apply(input.Bytes) is { } masked)
            {
                (input, isMasked) = (input with { Bytes = new(masked) }, true);
            }

            output = mask.Apply(output.Bytes) is { } shown
                ? output with
                {
                    Bytes = new(shown),
                }
                : output;
        }

        var key = isFull && sensitive is null ? RecordedCaller.KeyOf(function, call) : null;
        var context = RecordedCaller.ContextOf(call);
        var tenant = RecordedCaller.TenantOf(function, call);
        var ended = failure ?? result;
        var cause = CauseOf(call, hasContent, sensitive ?? function.Sensitive, ref isMasked);
        return new HistoryEntry
        {
            Id = IdOf(call),
            Function = call.Address,
            Version = function.App.Version.Hash,
            Trigger = call.Trigger,
            Cause = cause,
            Partition = call.Home.Number,
            PartitionKey = key,
            LacksCaller =
                RecordedCaller.IsIncomplete(function, call, key)
                || !(hasContent || context.Baggage.IsEmpty),
            Context = hasContent
                ? context with
                {
                    Baggage = context.Baggage.With(BaggageTag.Tenant, tenant),
                }
                : RecordedCaller.OnlyTenant(tenant),
            Attempt = call.Attempt,
            StartedMicros = endedMicros - micros,
            DurationMicros = micros,
            IsCold = end.IsCold,
            Placement = placement,
            FetchedBytes = end.FetchedBytes,
            Outcome = ended.Status,
            Error = isFull ? ended.Error : null,
            StackTrace = isFull ? ended.StackTrace : null,
            Trace = end.Trace with { Span = call.Trace.Span },
            Span = end.Trace.Span,
            Input = hasContent ? input : input.Redacted(),
            Output = hasContent ? output : output.Redacted(),
            Lines = isFull ? end.Lines ?? [] : [],
            IsRedacted = !isFull,
            IsMasked = isFull && isMasked,
            Keys = isFull ? KeysOf(end) : null,
        };
    }

    private bool KeepsContentOf(DeployedFunction function, Invocation call)
    {
        if (function.Manifest.IsWorkflow)
        {
            // The type of an event, and so its sensitive members, are unknown until the code reads it.
            return false;
        }

        // A message to a function with an HTTP trigger can be a queued request.
        var isRequest =
            call.Trigger is TriggerKind.Http or TriggerKind.Rpc or TriggerKind.Host
            || (call.Trigger == TriggerKind.Message && !function.Manifest.Http.IsEmpty);
        return !isRequest
            || KeepsAllRequests
            || function.Manifest.DeclaredHistory == HistoryMode.Full;
    }

    private static UsedKeys KeysOf(in InvocationEnd end)
    {
        var keys = end.Keys;
        var batch = end.Call.Batch?.Pending.Select(EventRecord? (pending) => pending.Record);
        foreach (var record in batch ?? [end.Call.Event])
        {
            if (record?.Kind.IsKeyChange() == true)
            {
                keys.Add(record.Key.Span);
            }
        }

        // A function without keys can have received a value, or have passed one on.
        keys = keys.Low == 0 ? UsedKeys.OfWholeApp(end.Call.Address.App) : keys;
        keys.Add(end.Stores);
        return keys;
    }

    private static HistoryCause CauseOf(
        Invocation call,
        bool hasQuery,
        SensitiveFields? sensitive,
        ref bool isMasked
    )
    {
        var path = RecordedTarget.Of(call);
        if (sensitive is not null && path is not null)
        {
            var masked = RecordedTarget.Mask(path, sensitive);
            isMasked |= masked != path;
            path = masked;
        }

        if (!hasQuery && path?.Split('?', 2) is [var plain, _])
        {
            // The question mark shows a replay that the query string is missing.
            path = plain + "?";
            isMasked = true;
        }

        var cause = new HistoryCause
        {
            Method = RecordedTarget.MethodOf(call),
            Path = path,
            Caller = call.CalledBy.App is null ? null : call.CalledBy,
            ReplayOf = call.Replay?.OriginalId,
        };
        if (call.Event is not { } record)
        {
            return cause;
        }

        return cause with
        {
            Event = call.EventId,
            Key =
                call.LoadedInput?.Name
                ?? (record.Kind == EventKind.Message ? record.LocalOrderingKey : record.Key),
        };
    }
}
