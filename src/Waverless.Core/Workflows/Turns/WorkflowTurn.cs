using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.Workflows;

/// <summary>
/// Continues a workflow in response to one message. Runs the workflow's code until all branches are
/// waiting for later messages. A single commit then stores the new history, applies the workflow's
/// writes, sends its messages, and completes the incoming message.
/// </summary>
/// <param name="context">The invocation that the message started.</param>
/// <param name="input">The message.</param>
/// <param name="definition">Code of the workflow.</param>
internal sealed partial class WorkflowTurn(
    FunctionContext context,
    WorkflowInput input,
    WorkflowDefinition definition
)
{
    /// <summary>
    /// Tolerance for clock skew in milliseconds. A workflow's pause counts as over if no more than
    /// this time remains.
    /// </summary>
    private const int ClockSkewMsMax = 1_000;

    private readonly IWorkflowHost _host =
        (context.Host as INodeHost)?.Workflows
        ?? throw new NotSupportedException("This host does not support workflows.");
    private readonly Invocation _call = context.Call;
    private readonly string _id = Encoding.UTF8.GetString(context.Call.Event!.OrderingKey.Span);
    private readonly string _cause = context.Call.EventId.ToString();
    private readonly KvBatch _batch = new();
    private List<HistoryItem> _history = null!;
    private WorkflowRecords _records = null!;
    private Workflow _status = null!;
    private WorkflowRun _run = null!;
    private StepScope? _ownScope;
    private bool _usesScope;

    // Error of the workflow before this turn, which was already logged.
    private string? _earlierError;

    public FunctionAddress Address => _call.Address;

    public string Id => _id;

    public WorkflowRun Run => _run;

    /// <summary>
    /// String from which the workflow's ids and random numbers are derived. The seed is different for
    /// each workflow, changes with <c>ContinueAsNew</c>, and is stored before the first step runs.
    /// </summary>
    public string Seed =>
        $"{Address}/{_id}/{_status.CreatedAt.ToUnixTimeMilliseconds()}/{_status.Continuations}";

    /// <summary>Whether the workflow's code is repeating what it has done before.</summary>
    public bool IsReplaying { get; private set; }

    /// <summary>Services of the running step. Null outside a step.</summary>
    public IServiceProvider? StepServices =>
        _run.IsCurrent ? null : StepScope.Of(context)?.Services;

    private long NowMs => Now.ToUnixTimeMilliseconds();

    private DateTimeOffset Now => _host.Time.GetUtcNow();

    /// <summary>Cancelled when the node stops.</summary>
    private CancellationToken StoppingToken => context.CallerToken;

    /// <summary>Returns the scope from which the workflow's own code gets a service.</summary>
    /// <param name="type">Type of the service. Null for a keyed service.</param>
    public IServiceProvider ScopeOf(Type? type)
    {
        var services = (_ownScope ??= new StepScope(context, isOfStep: false)).Services;
        _usesScope |= type is null || services.GetService<SingletonTypes>()?.Contains(type) != true;
        return services;
    }

    /// <summary>Continues the workflow.</summary>
    /// <exception cref="InvocationRefusedException">
    /// The store failed or rejected the commit. The message must be processed again.
    /// </exception>
    public async ValueTask<InvocationResult> RunAsync()
    {
        try
        {
            return await ReceiveAsync();
        }
        catch (StorageException failure)
        {
            throw _host.ToException(failure);
        }
        finally
        {
            if (_ownScope is not null)
            {
                await _ownScope.ReleaseAsync();
            }

            // The host masks only the values in this turn's message. An abandoned step can still log, so
            // stop collecting lines first.
            LoggerCapture.End();
            _host.MaskLines(Secrets);
        }
    }

    private async ValueTask<InvocationResult> ReceiveAsync()
    {
        if (_host.Source is { Event.IsConsumed: true })
        {
            return InvocationResult.Completed();
        }

        var store = new RecordReader(_host.Engine, _call.Home, _host.EventRevision);
        var stored = await store.ReadRecordAsync(
            WorkflowRecords.KeyOf(Address.Function, _id),
            StoppingToken
        );
        var status = stored is { } json ? WorkflowJson.Read(Address, _id, json) : null;
        if (!CanAffect(status))
        {
            return InvocationResult.Completed();
        }

        _status = status ?? NewStatus();
        _earlierError = _status.Error;
        var loaded = await LoadAsync(store);
        if (
            _status.WaitsFor is [WorkflowRecords.Restarting]
            || (_status.HasEnded && input == WorkflowMessage.Restart)
        )
        {
            loaded = null;
            Reset();
        }

        if (input.Kind == WorkflowInputKind.Terminate)
        {
            await TerminateAsync(Payload);
            return await CommitAsync(null);
        }

        if (
            input.Kind == WorkflowInputKind.Rewind
            && !_records.HasRecorded(_cause)
            && _history.Exists(item => item.Step == input.Step)
        )
        {
            await SignalChildrenAsync(
                WorkflowInputKind.Terminate,
                "The parent workflow was retried."u8.ToArray(),
                firstStep: input.Step
            );
        }

        if (!Receive(out var inputs))
        {
            return await CommitAsync(loaded);
        }

        loaded = Resume(loaded);
        if (_run.DivergedAt is { } at && input.Kind == WorkflowInputKind.Cancel)
        {
            loaded = await AbandonAsync(at);
        }

        if (_run.BlockedReason is not null)
        {
            Stop(inputs);
            return await CommitAsync(null);
        }

        if (MayOvertake())
        {
            // Changed code may have begun steps, which only the next turn saves.
            SendSelf(input, TimeSpan.Zero);
            return await CommitAsync(_saved == _history.Count ? loaded : null);
        }

        await EndOverdueWaitsAsync();
        _records.RemoveWaiting();
        foreach (var item in inputs)
        {
            await DeliverAsync(item);
        }

        await RestoreProgressAsync();
        var isPaused = !await RunStepsAsync();
        await SaveAllAsync();
        if (_termination is { } reason)
        {
            await TerminateAsync(reason);
            return await CommitAsync(null);
        }

        await DeleteTimeoutsAsync();
        Conclude(isPaused);
        return await CommitAsync(isPaused ? null : loaded);
    }

    /// <summary>
    /// Returns whether the incoming message can change a workflow with the given status.
    /// </summary>
    private bool CanAffect(Workflow? status) =>
        input.Kind switch
        {
            WorkflowInputKind.Start => !IsOutdatedStart(status),
            WorkflowInputKind.Announce => status is null,
            WorkflowInputKind.Recheck => status?.State == WorkflowState.NeedsAttention,
            WorkflowInputKind.Rewind or WorkflowInputKind.Result or WorkflowInputKind.Failure =>
                status is not null,
            _ => status is { HasEnded: false },
        };

    /// <summary>
    /// Returns whether a delayed start belongs to a workflow that was ended during the delay, and whose
    /// status has expired or was replaced.
    /// </summary>
    private bool IsOutdatedStart(Workflow? status)
    {
        var createdMs = status?.CreatedAt.ToUnixTimeMilliseconds();
        if (input.Name != WorkflowMessage.Announced)
        {
            return input.Step != 0 && input.Step != createdMs;
        }

        // An earlier release creates the status with the time of the message.
        var sentMs = Math.Max(input.Step, _call.Event!.CreatedMs);
        return status is null
            ? NowMs - sentMs > _host.Records.Retention.TotalMilliseconds
            : createdMs > sentMs;
    }

    /// <summary>
    /// Loads the workflow's history into this turn, from the cache or from the store. Returns the
    /// cached workflow, or null if the history came from the store.
    /// </summary>
    private async ValueTask<LoadedWorkflow?> LoadAsync(RecordReader store)
    {
        var loaded = definition.Cache.Take(_id);
        if (
            loaded is not null
            && input.Kind != WorkflowInputKind.Rewind
            && await loaded.Records.AreStoredAsync(store, StoppingToken)
        )
        {
            (_records, _history) = (loaded.Records, loaded.Run.History);
        }
        else
        {
            loaded = null;
            _records = new WorkflowRecords(Address.Function, _id);
            _history = await _records.LoadAsync(store, StoppingToken);
        }

        _saved = _history.Count;
        return loaded;
    }

    /// <summary>
    /// Runs the workflow's code up to the end of its history. A cached workflow needs no replay.
    /// </summary>
    private LoadedWorkflow Resume(LoadedWorkflow? loaded)
    {
        if (loaded is null)
        {
            var flow = new WorkflowContext(Address, _id);
            var code = definition.Code;
            var run = new WorkflowRun(_history, _status.LastStep, payload => code(flow, payload));
            loaded = new LoadedWorkflow(_records, run, flow);
        }

        loaded.Context.Turn = this;
        _run = loaded.Run;
        _run.EarliestMs = input.Kind == WorkflowInputKind.Rewind ? NowMs : 0;
        IsReplaying = true;
        _run.Advance();
        IsReplaying = false;
        _run.Closed.Clear();
        return loaded;
    }

    /// <summary>
    /// Cancels a workflow because its code does not match the recorded history. Truncates the history
    /// at the first mismatch, so that the compensations of the earlier steps can run.
    /// </summary>
    private async ValueTask<LoadedWorkflow> AbandonAsync(int at)
    {
        await SignalChildrenAsync(WorkflowInputKind.Cancel, default);
        _status = _status with { LastStep = _run.LastStep };
        _history = [.. _history.Take(at), new HistoryItem(HistoryKind.Abandoned, 0, NowMs)];
        var loaded = Resume(null);
        if (_run.BlockedReason is null)
        {
            _records.RemoveAll();
            _saved = 0;
            _mustSave = _isStatusOutdated = true;
        }

        return loaded;
    }

    /// <summary>
    /// Caches a workflow in memory if a later turn can resume the workflow without a replay.
    /// </summary>
    private void CacheIfReusable(LoadedWorkflow? loaded)
    {
        // A workflow is not cached if its code has resolved scoped services outside a step. They are
        // disposed when the turn ends, so the code must be replayed to resolve them again.
        if (
            loaded is { Run: { HasEnded: false, BlockedReason: null }, Records.Waiting: [] }
            && !_usesScope
            && !_status.HasEnded
        )
        {
            loaded.Context.Turn = null;
            definition.Cache.Put(_id, loaded);
        }
    }

    /// <summary>
    /// Passes an input to the workflow's code, unless the input belongs to a step that has already
    /// ended.
    /// </summary>
    private async ValueTask DeliverAsync(HistoryItem item)
    {
        if (item.Kind == HistoryKind.Cancelled && _run.CanBeCancelled)
        {
            await SignalChildrenAsync(WorkflowInputKind.Cancel, default);
        }

        if (item.Step == 0 || _run.IsOpen(item.Step))
        {
            Add(item);
        }
    }

    /// <summary>
    /// Passes an input to the workflow's code, and stops what the code no longer waits for.
    /// </summary>
    private void Add(HistoryItem item)
    {
        _run.Add(item);
        foreach (var step in _run.Closed.ToArray())
        {
            Abandon(step.Number);
            if (step.IsDropped && step.Item.Child is not null)
            {
                SignalChild(step.Item, WorkflowInputKind.Cancel, default);
            }

            if (step.Item.DueMs != 0)
            {
                _endedPauses.Add((step.Number, step.Item.DueMs));
            }
        }

        _run.Closed.Clear();
    }

    /// <summary>
    /// Adds the workflow's new status to the turn's commit. The workflow may be unfinished, ended, or
    /// about to restart with <c>ContinueAsNew</c>.
    /// </summary>
    private void Conclude(bool isPaused)
    {
        _status = _status with { Steps = _run.Steps, Undone = _run.Undone };
        if (!_run.HasEnded)
        {
            if (isPaused)
            {
                Wake();
            }

            PutUnfinished();
        }
        else if (_run.Result is not { } result)
        {
            var state = _run.IsCancelled ? WorkflowState.Cancelled : WorkflowState.Failed;
            End(state, _run.Error, null, _run.StackTrace is { } trace ? ToStored(trace) : null);
        }
        else if (_run.NextInput is { } next)
        {
            ContinueAsNew(next);
        }
        else
        {
            End(WorkflowState.Succeeded, null, result);
        }
    }

    /// <summary>
    /// Called when the workflow's code cannot continue. Stores new inputs for later delivery, and
    /// leaves the recorded steps unchanged.
    /// </summary>
    private void Stop(List<HistoryItem> inputs)
    {
        foreach (var item in inputs.Skip(_records.Waiting.Count))
        {
            _records.AppendWaiting(_cause, item);
        }

        // If the code does not match the history, check again later. Matching code can become
        // available after a deployment, or after the partition moves to another node.
        var isRecheck = input.Kind == WorkflowInputKind.Recheck;
        var wasStopped = _status.State == WorkflowState.NeedsAttention;
        if (_run.DivergedAt is not null && (isRecheck || !wasStopped))
        {
            var checks = isRecheck ? input.Step + 1 : 0;
            SendSelf(
                new WorkflowInput(WorkflowInputKind.Recheck, checks),
                WorkflowLimits.RecheckDelay(checks)
            );
        }

        if (!isRecheck || _status.Error != _run.BlockedReason)
        {
            PutUnfinished();
        }
    }
}
