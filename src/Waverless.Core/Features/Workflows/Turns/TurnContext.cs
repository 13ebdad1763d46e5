using System.Text;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Kv.Messages;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.Workflows;

/// <summary>The invocation in which a turn runs: its message, its host and its services.</summary>
internal sealed class TurnContext
{
    private List<StepScope>? _scopes;
    private List<(string Request, long Step)>? _signals;

    // The run that the last scope belongs to.
    private object? _lastRun;

    public TurnContext(FunctionContext context, WorkflowInput input)
    {
        (Function, Input) = (context, input);
        Host =
            (context.Host as INodeHost)?.Workflows
            ?? throw new NotSupportedException("This host does not support workflows.");
        Id = Encoding.UTF8.GetString(Event.OrderingKey.Span);
        Cause = Call.EventId.ToString();
        Address = Host.Target;
        Outbox = new(Address, Call.Home, Id) { StartKey = Call.PartitionKey };
    }

    public FunctionContext Function { get; }

    public WorkflowInput Input { get; }

    /// <summary>Type of the workflow's input. Null if the input is bytes.</summary>
    public JsonTypeInfo? InputType { get; init; }

    public required WorkflowSettings Settings { get; init; }

    public IWorkflowHost Host { get; }

    public WorkflowOutbox Outbox { get; }

    /// <summary>Stored id of the workflow.</summary>
    public string Id { get; }

    /// <summary>The id that users see.</summary>
    public string LocalId => WorkflowIds.Local(Id);

    /// <summary>Id of the message, which the history records with the items of this turn.</summary>
    public string Cause { get; }

    /// <summary>Whether the workflow's own code has a service that ends with its scope.</summary>
    public bool UsesScope { get; private set; }

    /// <summary>Limit groups for which steps wait after the turn. Null if the code has not run.</summary>
    public string[]? HeldGroups { get; set; }

    public Invocation Call => Function.Call;

    /// <summary>The same object for all invocations of the turn's message on its owner.</summary>
    public object Identity => (object?)Host.Source?.Event ?? Call;

    public EventRecord Event => Call.Event!;

    /// <summary>Name under which the workflow is stored.</summary>
    public FunctionAddress Address { get; }

    /// <summary>Whether the workflow's app, function or fairness key is paused.</summary>
    public bool IsPaused =>
        (IsUrgent && Host.Source?.Lane.AreTriggersPaused == true)
        || (
            Host.Rules.PauseCount > 0
            && (
                Host.Rules.IsPaused(Address)
                || (Call.FairnessKey is { } key && Host.Rules.IsPaused(Address, key))
            )
        );

    /// <summary>Whether the message is a cancellation or termination, or one waits behind it.</summary>
    public bool IsUrgent => Host.Source?.Event.Chain?.Stops > 0;

    /// <summary>Whether the message is a termination, or one waits behind it.</summary>
    public bool IsTerminating => Host.Source?.Event.Chain?.Terminations > 0;

    public RunningSteps Running => field ??= new();

    /// <summary>Whether an earlier attempt for the message may have started steps.</summary>
    public bool MayHaveRun =>
        Host.Source is var (lane, pending)
        && (
            pending
                is { MayHaveDuplicate: true }
                    or { Record.Attempt: > 0 }
                    or { Progress: not null }
            || Input == WorkflowMessage.Repeat
            || (
                pending.Position.Revision < lane.Partition.FirstLiveRevision
                && !Host.Rules.IsPausedSince(Address, Event.CreatedMs)
            )
        );

    /// <summary>Returns the first item of a history.</summary>
    public HistoryItem StartWith(ReadOnlyMemory<byte> input) =>
        HistoryItem.Start(
            NowMs,
            InputType is null ? input : KeyCopies.FillInput(Function, InputType, input)
        );

    public long NowMs => Now.ToUnixTimeMilliseconds();

    public DateTimeOffset Now => Host.Time.GetUtcNow();

    /// <summary>Cancelled when the node stops.</summary>
    public CancellationToken StoppingToken => Function.Resources.CallerToken;

    /// <summary>Starts the workflow's code. Cached code keeps its tenant after the turn has ended.</summary>
    public static Task<InvocationResult> Start(
        WorkflowCode code,
        WorkflowContext flow,
        ReadOnlyMemory<byte> input
    )
    {
        if (AmbientContext.Current is not { } outer || outer.Tenant == default)
        {
            return code(flow, input);
        }

        AmbientContext.Enter(outer.Inherited);
        try
        {
            return code(flow, input);
        }
        finally
        {
            outer.Restore();
        }
    }

    /// <summary>Replaces the context of the message with that of its workflow.</summary>
    public void SetContextOf(Workflow status) =>
        Host.SetContext(
            status.Key is { } key
            && WorkKeys.PredatesKeyChange(
                Host.Function.App,
                status.CreatedAt.ToUnixTimeMilliseconds()
            )
                ? FormerKeys.Mark(status.Context, key)
                : status.Context
        );

    /// <summary>Returns the scope of one run of the code. A trial must not change real services.</summary>
    public StepScope OpenScope(object run)
    {
        if (_lastRun != run)
        {
            (_scopes ??= []).Add(new(Function, isOfStep: false));
            _lastRun = run;
        }

        return _scopes![^1];
    }

    /// <inheritdoc cref="ScopeReuse.StepsChanged"/>
    public void OnSteps(StepMoment moment)
    {
        for (var index = 0; index < _scopes?.Count; index++)
        {
            _scopes[index].OnSteps(moment);
        }
    }

    /// <summary>Takes the scope that a run has from an earlier turn.</summary>
    public void AdoptScope(object run, StepScope scope) =>
        (_scopes, _lastRun, UsesScope) = ([scope], run, true);

    /// <summary>Lets the scope of a run outlast this turn. Null if the scope must end.</summary>
    public StepScope? TryPassScope(object run, KeptScopes owner)
    {
        var scope = OpenScope(run);
        return scope.TryReset() && owner.TryKeep(scope) && _scopes!.Remove(scope) ? scope : null;
    }

    /// <summary>Returns the scope from which the workflow's own code gets a service.</summary>
    /// <param name="type">Type of the service. Null for a keyed service.</param>
    /// <param name="scope">The scope of the run.</param>
    public IServiceProvider ScopeOf(Type? type, StepScope scope)
    {
        var services = scope.Services;
        Function.Resources.RestoreCarried(services);
        UsesScope |= type is null || services.GetService<SingletonTypes>()?.Contains(type) != true;
        return services;
    }

    public async ValueTask ReleaseAsync()
    {
        for (var index = 0; index < _scopes?.Count; index++)
        {
            await _scopes[index].ReleaseAsync();
        }
    }

    /// <summary>Commits the outbox without completing the message.</summary>
    public async ValueTask CommitBatchAsync(StepScope? step)
    {
        using var use = Function.UseHost();
        await Host.CheckpointAsync(Outbox.Batch, step?.ChangedRows, step?.Store);
        Outbox.Batch.Clear();
        SignalCallers();
    }

    /// <summary>Resumes a request's callers after the commit of a step, or with 0 of the turn.</summary>
    public void SignalAfterCommit(string request, long step = 0)
    {
        if (_signals is null)
        {
            Host.OnCommitted(() => SignalCallers(isFinal: true));
        }

        (_signals ??= []).Add((request, step));
    }

    private void SignalCallers(bool isFinal = false) =>
        _signals?.RemoveAll(signal =>
        {
            var isDue = isFinal || (signal.Step != 0 && !Outbox.Holds(signal.Step));
            if (isDue)
            {
                var id = RequestOutcome.SignalOf(Id, signal.Request);
                Host.Signal(WorkflowInput.SignalOf(Address.Function, id, Call.Home));
            }

            return isDue;
        });
}
