using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Runtime;
using Waverless.Serialization;

namespace Waverless.Workflows;

/// <summary>Implements the operations of <see cref="WorkflowContext"/> during one turn.</summary>
internal sealed class WorkflowOperations(TurnContext turn, WorkflowJournal journal, WorkflowRun run)
{
    private StepScope? _scope;

    public WorkflowRun Run => run;

    public WorkflowJournal Journal => journal;

    public TurnContext Context => turn;

    public Invocation Invocation => turn.Call;

    /// <summary>Whether the workflow's code is repeating what it has done before.</summary>
    public bool IsReplaying { get; set; }

    /// <summary>Services of the running step. Null outside a step.</summary>
    public IServiceProvider? StepServices =>
        run.IsCurrent ? null : StepScope.Of(turn.Function)?.Services;

    /// <inheritdoc cref="WorkflowContext.IdempotencyKey"/>
    public Guid ReadIdempotencyKey()
    {
        if (run.IsCurrent || StepScope.Of(turn.Function) is not { Number: > 0 } step)
        {
            throw new InvalidOperationException(
                $"The code of '{turn.Address}' read IdempotencyKey outside of a step. Read it inside the "
                    + "step, or pass an id from NewGuid to a call."
            );
        }

        step.HasReadKey = true;
        return GuidOf(step.Key.ToString());
    }

    /// <summary>Whether the code of a workflow without a tenant has selected a tenant.</summary>
    private bool HasScope =>
        turn.Call.Tenant is null && turn.Host.TenantContext.Baggage.Tenant is not null;

    /// <summary>Returns the operations for a further run of the same code, which has no effects.</summary>
    public WorkflowOperations For(WorkflowRun other) =>
        new(turn, journal, other) { IsReplaying = true };

    /// <summary>Changes the published values. A step that follows begins after they are stored.</summary>
    public void Publish(Func<PublishedValues, PublishedValues> change)
    {
        run.EnsureCurrent();
        run.Published = change(run.Published ?? new(default, null, []));
        if (!IsReplaying)
        {
            journal.MustSave = journal.IsStatusOutdated = true;
        }
    }

    /// <inheritdoc cref="TurnContext.ScopeOf"/>
    public IServiceProvider ScopeOf(Type? type) =>
        turn.ScopeOf(type, _scope ??= turn.OpenScope(run));

    /// <summary>
    /// Returns the bytes from which an id or random numbers are derived. The seed is different for
    /// each workflow, changes with <c>ContinueAsNew</c>, and is stored before the first step runs.
    /// </summary>
    public byte[] Seed(string purpose)
    {
        var createdMs = journal.Status.CreatedAt.ToUnixTimeMilliseconds();
        var seed = $"{turn.Address}/{turn.Id}/{createdMs}/{journal.Status.Continuations}/{purpose}";
        return SHA256.HashData(Encoding.UTF8.GetBytes(seed));
    }

    public Guid GuidOf(string purpose)
    {
        var bytes = Seed(purpose).AsSpan(0, 16);
        bytes[6] = (byte)((bytes[6] & 0x0F) | 0x80);
        bytes[8] = (byte)((bytes[8] & 0x3F) | 0x80);
        return new Guid(bytes, bigEndian: true);
    }

    /// <summary>Reports a member that has no effect under the rules with which the run began.</summary>
    public void ReportIneffective(string member)
    {
        if (!IsReplaying && !turn.Call.IsDryRun)
        {
            turn.Host.Reports.ReportIneffective(turn.Address, member);
        }
    }

    public Task<HistoryItem?> BeginStep(
        string name,
        Delegate declaration,
        StepCode code,
        StepOptions? options
    )
    {
        EnsureValidName(name, nameof(name));
        RefuseScope("a step");
        LateSteps.Validate(name, options);
        return run.Begin(
            HistoryKind.Step,
            name,
            open: item => new OpenStep(item)
            {
                Code = code,
                Key = run.LastKey,
                Declaration = declaration,
                AttemptsMax = options?.Attempts,
                Timeout = options?.Timeout,
                MustEndInTime =
                    declaration is Func<CancellationToken, Task>
                    && options?.AcceptPartialWork != true,
                IsInterruptible = options?.Interruptible == true,
                Limits = options?.Limits ?? [],
            }
        ).Ended;
    }

    public Task<HistoryItem?> BeginWait(string name, TimeSpan? timeout, EventCheck? refuse)
    {
        EnsureValidName(name, nameof(name));
        return run.Begin(
            HistoryKind.Wait,
            name,
            item => timeout is { } time ? WithDueTime(item, time) : item,
            item => new OpenStep(item) { Validator = refuse }
        ).Ended;
    }

    public static HistoryItem WithDueTime(HistoryItem item, TimeSpan time) =>
        time == Timeout.InfiniteTimeSpan
            ? item
            : item with
            {
                DueMs = Math.Min(
                    item.TimeMs + (long)Math.Ceiling(Math.Max(0, time.TotalMilliseconds)),
                    DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
                ),
            };

    /// <summary>Calls a function with a value that is serialized by its run-time type.</summary>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public Task<InvocationResult> CallUntyped(
        string function,
        object? input,
        JsonTypeInfo? output
    ) => Call(function, WriteInput(function, input), new(input, WebJson.TypeOf(input)), output);

    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public byte[] WriteInput(string function, object? input)
    {
        var json = run.Serializer.Write(input);
        if (
            FunctionAddress.TryParse(function, out var target)
            || FunctionAddress.TryParse($"{turn.Address.App}/{function}", out target)
        )
        {
            run.Serializer.Losses.Report(
                ITypedApp.Of(turn.Host.Catalog, target)?.FindLoss(target, input)
            );
        }

        return json;
    }

    public Task<InvocationResult> Call(
        string function,
        byte[] json,
        TypedValue input,
        JsonTypeInfo? output
    )
    {
        var peer = string.IsNullOrEmpty(function)
            ? default
            : ScriptPeer.Of(turn.Host.Catalog, TargetOf(function));
        return Call(
            function,
            peer.Write(json, input.Value, input.Type, output),
            isJson: true,
            input
        );
    }

    public async Task<InvocationResult> Call(
        string function,
        ReadOnlyMemory<byte> payload,
        bool isJson,
        TypedValue? source = null
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(function);
        var ended = await TurnScheduler.ContinueInline(
            BeginCall(function, payload.ToArray(), isJson, source).Ended
        );
        return ResponseOf(function, ended!);
    }

    public static InvocationResult ResponseOf(string function, HistoryItem ended)
    {
        var result = WorkflowJson.ResultOf(ended.Data, ended.Type);
        if (
            result.ContentType == WebJson.MediaType
            && result.Body.Span.EndsWith(ScriptMarks.Computed)
        )
        {
            result = result with
            {
                Body = ScriptMarks.Remove(result.Body),
                IsFromTypedScript = true,
            };
        }

        return result.HttpStatus < 400
            ? result
            : throw new StepFailedException(
                function,
                $"'{function}' responded with status {result.HttpStatus}: "
                    + WorkflowLimits.Truncate(result.Text)
            )
            {
                Number = ended.Step,
            };
    }

    /// <summary>Sets the input of the next run, which has the same partition key.</summary>
    public void ContinueAsNew(ReadOnlyMemory<byte> input)
    {
        if (
            journal.Status.Key is { } key
            && turn.Call.Function.PartitionBy is { } source
            && source.Find(default, input.Span) is var found
            && turn.Call.App?.Manifest is { } app
            && (
                found.Error is not null || app.StandardKey(found.Key ?? key) != app.StandardKey(key)
            )
        )
        {
            throw new ArgumentException(
                $"'{turn.Address}' has the partition key '{journal.Status.PartitionKey}', but the key of "
                    + $"its next input {found.Error ?? $"is '{found.Text}'"}. Start another workflow.",
                nameof(input)
            );
        }

        Run.ContinueAsNew(input);
    }

    /// <summary>
    /// Serializes the result of a step. A failure throws <see cref="StepFailedException"/>, so that
    /// the step, which has already run, is not retried.
    /// </summary>
    public static byte[] SerializeResult<T>(
        WorkflowSerializer json,
        string step,
        T result,
        JsonTypeInfo<T> type
    )
    {
        try
        {
            return json.Write(result, type);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw new StepFailedException(
                $"The step '{step}' ran, but its result cannot be stored as JSON: {failure.Message}"
            )
            {
                HasRun = true,
            };
        }
    }

    public static void EnsureValidName(string name, string parameter)
    {
        ArgumentNullException.ThrowIfNull(name, parameter);
        if (WorkflowLimits.ValidateName(name) is { } reason)
        {
            throw new ArgumentException($"The name '{name}' {reason}.", parameter);
        }
    }

    /// <summary>Adds writes and messages to the next commit.</summary>
    /// <exception cref="InvocationRefusedException">The writes are not allowed.</exception>
    public void Write(KvBatch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        if (batch.Commit.ReadsBeforeWrite || batch.Records is { Count: > 0 })
        {
            throw new ArgumentException(
                "A workflow cannot write a batch with conditions or timers. Call a function instead.",
                nameof(batch)
            );
        }

        RefuseScope("Write");
        run.Serializer.Losses.Report(batch.Loss);
        Write(batch, start: null);
    }

    /// <summary>Adds the outcome of a request to the next commit.</summary>
    public void Reply(
        RequestEvent request,
        Func<Workflow, RequestOutcome> outcome,
        bool refusesData
    ) =>
        run.Begin(
            HistoryKind.Write,
            request.Name + RequestEvent.ReplySuffix,
            item =>
            {
                var (batch, id) = (new KvBatch(), request.Id);
                outcome(journal.Status)
                    .WriteTo(batch.Commit, journal.Status, id, turn.Host.Records.Retention);
                turn.Outbox.Hold(item.Step, batch);
                turn.SignalAfterCommit(id, item.Step);
                journal.MustSave = true;
                return item with { Type = id, RefusesData = refusesData };
            }
        );

    /// <summary>Sends a message to a child, as a write with a name.</summary>
    public void SignalChild(HistoryItem call, string name, WorkflowInput input, byte[] data)
    {
        var batch = new KvBatch();
        if (call.Child is not null)
        {
            batch.Add(WorkflowOutbox.ToChild(call, input, data));
        }

        Write(batch, start: name, name);
    }

    private void Write(
        KvBatch batch,
        string? start,
        string name = "",
        SentInput? input = null,
        Func<byte[]?>? refuse = null
    )
    {
        var known = run.History.Count;
        var step = run.Begin(
            HistoryKind.Write,
            name,
            item =>
            {
                var copy = new KvBatch();
                copy.Append(batch);
                if ((refuse?.Invoke() ?? AddEffects(item.Step, copy)) is { } error)
                {
                    return item with { Data = error };
                }

                return input is { } sent ? run.ChangedInputs.WithDigest(item, sent) : item;
            },
            start: start
        );
        if (run.History.Count == known)
        {
            run.ChangedInputs.CheckStart(step.Item, input);
        }

        if (!step.Item.Data.IsEmpty)
        {
            var error = Encoding.UTF8.GetString(step.Item.Data.Span);
            throw new InvocationRefusedException(InvocationStatus.PermissionDenied, error);
        }
    }

    /// <summary>Starts a workflow that is not a child of this workflow.</summary>
    public void Start(string function, string id, byte[] payload, TypedValue source)
    {
        var target = TargetOf(function);
        var batch = new KvBatch();
        batch.Add(
            WithScope(ForTenant(WorkflowMessage.Start(target.ToString(), id, payload))) with
            {
                IsUndeclared = true,
            }
        );
        Write(
            batch,
            start: $"{target}/{Convert.ToHexString(SHA256.HashData(payload))}",
            input: new(payload, source.Type),
            refuse: () => Refuse(target, source, payload)
        );
    }

    /// <summary>Calls a function or starts a child workflow. The result arrives as a message.</summary>
    /// <param name="function">Address of the function, or the name of one in the same app.</param>
    /// <param name="payload">Input of the function.</param>
    /// <param name="isJson">Whether the input is JSON.</param>
    /// <param name="source">The value in the input. Null for bytes.</param>
    /// <param name="needsChild">Whether the call fails unless the function is a workflow.</param>
    public OpenStep BeginCall(
        string function,
        byte[] payload,
        bool isJson,
        TypedValue? source,
        bool needsChild = false
    )
    {
        var target = TargetOf(function);
        var known = run.History.Count;
        var input = new SentInput(payload, source?.Type);
        var call = run.Begin(
            HistoryKind.Call,
            target.ToString(),
            item =>
            {
                var isWorkflow =
                    turn.Host.Catalog.TryFind(target.App, target.Function, out var found)
                    && found.Manifest.IsWorkflow;
                if (needsChild && !isWorkflow && found is not null)
                {
                    var text = $"'{target}' is not a workflow. Use Call instead of StartChild.";
                    return item with
                    {
                        Type = HistoryItem.Rejected,
                        Data = Encoding.UTF8.GetBytes(text),
                    };
                }

                if (Refuse(target, source, payload) is { } mismatch)
                {
                    return item with { Type = HistoryItem.Rejected, Data = mismatch };
                }

                var child = isWorkflow ? ChildId(item.Step) : null;
                var batch = new KvBatch();
                var message = turn.Outbox.MessageOf(target, payload, isJson, item.Step, child);
                batch.Add(WithScope(isWorkflow ? ForTenant(message) : message));
                if (AddEffects(item.Step, batch) is { } error)
                {
                    return item with { Type = HistoryItem.Rejected, Data = error };
                }

                var sent = item with { Type = batch.Messages[0].Options.OrderingKey };
                return payload.Length <= WorkflowLimits.CallInputBytesMax
                    ? sent with
                    {
                        Data = payload,
                    }
                    : run.ChangedInputs.WithDigest(sent, input);
            },
            isAlias: recorded =>
                turn.Host.Catalog.CurrentOf(TargetOf(recorded))
                == turn.Host.Catalog.CurrentOf(target)
        );
        run.ChangedInputs.Check(call.Item, input, isNew: run.History.Count > known);
        return call;
    }

    /// <summary>Returns the error of a new step, which the history keeps for every replay, or null.</summary>
    private byte[]? Refuse(FunctionAddress target, TypedValue? source, byte[] payload) =>
        source is { } sent
        && PayloadReceiver.Of(turn.Host.Catalog, target).FindMismatch(sent, payload) is { } mismatch
            ? Encoding.UTF8.GetBytes(WorkflowLimits.Truncate(mismatch))
            : null;

    private FunctionAddress TargetOf(string function) =>
        FunctionAddress.TryParse(function, out var parsed)
            ? parsed
            : new FunctionAddress(turn.Address.App, function);

    // The commit takes place after the scope has ended.
    private Message WithScope(Message message) =>
        HasScope ? message with { SenderBaggage = turn.Host.TenantContext.Baggage } : message;

    private void RefuseScope(string operation)
    {
        if (HasScope)
        {
            throw new InvalidOperationException(
                $"A TenantScope in the code of '{turn.Address}' does not apply to {operation}. Begin the "
                    + "scope inside a step, or call a function."
            );
        }
    }

    /// <summary>Gives the start of a new workflow its stored id.</summary>
    private Message ForTenant(Message start) =>
        turn.Host.Catalog.Apps.GetValueOrDefault(start.Target.App)?.Manifest.Tenancy is null
            ? start
            : WorkflowMessage.Bind(
                start,
                null,
                turn.Host.Catalog,
                turn.Host.Records,
                turn.Call,
                turn.Host.TenantContext
            );

    private string ChildId(long step)
    {
        // The child's id includes a hash of the parent's address. Otherwise, parent workflows with
        // the same id but different functions would create the same child id. So would the parents
        // of two tenants, for a child without a tenant.
        var tenant = WorkflowIds.TenantOf(turn.Id);
        var name = Encoding.UTF8.GetBytes(WorkflowIds.Stored(tenant, turn.Address.ToString()));
        var parent = SHA256.HashData(name).AsSpan(0, tenant is null ? 3 : 12);
        var id = $"{turn.LocalId}-child-{step}-{Convert.ToHexStringLower(parent)}";
        return WorkflowLimits.ValidateId(id) is null ? id : turn.Host.Records.NewKey();
    }

    /// <summary>Buffers the messages and writes of a new step until the step is saved.</summary>
    /// <returns>
    /// Null on success, or an error if a message or write is not allowed. The caller must record
    /// the error so that every replay gets the same result.
    /// </returns>
    private byte[]? AddEffects(long step, KvBatch batch)
    {
        try
        {
            using var use = turn.Function.UseHost();
            turn.Host.DemandAccess(batch);
        }
        catch (InvocationRefusedException refused)
        {
            return Encoding.UTF8.GetBytes(WorkflowLimits.Truncate(refused.Message));
        }

        turn.Outbox.Hold(step, batch);
        journal.MustSave = true;
        return null;
    }
}
