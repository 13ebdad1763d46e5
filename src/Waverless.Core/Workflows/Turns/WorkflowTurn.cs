using System.Text;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Workflows;

/// <summary>
/// Continues a workflow because of one message. Runs its code until all of it waits for later messages.
/// Then, one commit contains the new history, the messages and writes of the workflow, and the completion
/// of the message.
/// </summary>
/// <param name="call">The invocation that the message has started.</param>
/// <param name="host">Host of the invocation.</param>
/// <param name="input">The message.</param>
/// <param name="code">Code of the workflow.</param>
/// <param name="services">Returns the services of the invocation.</param>
/// <param name="deadline">Cancelled when the time of the invocation has passed.</param>
/// <param name="stops">Cancelled when the node stops.</param>
internal sealed partial class WorkflowTurn(
    Invocation call,
    IInvocationHost host,
    WorkflowInput input,
    WorkflowCode code,
    Func<IServiceProvider> services,
    CancellationToken deadline,
    CancellationToken stops
)
{
    /// <summary>Milliseconds by which a pause may end early, because clocks differ.</summary>
    private const int EarlyMsMax = 1_000;

    private readonly IWorkflowHost _host =
        host as IWorkflowHost
        ?? throw new NotSupportedException("This host does not support workflows.");
    private readonly string _id = Encoding.UTF8.GetString(call.Event!.OrderingKey.Span);
    private readonly string _cause = call.EventId.ToString();
    private readonly List<HistoryItem> _history = [];
    private KvBatch _batch = new();
    private bool _isCut;
    private Workflow? _status;
    private WorkflowRecords _records = null!;
    private WorkflowRun _run = null!;

    // Number of items of the history that are stored.
    private int _saved;

    // Whether there are results or effects that must be stored before a further step begins.
    private bool _mustSave;

    public FunctionAddress Address => call.Address;

    public string Id => _id;

    public WorkflowRun Run => _run;

    public IServiceProvider Services => services();

    private long NowMs => _host.Time.GetUtcNow().ToUnixTimeMilliseconds();

    private DateTimeOffset Now => _host.Time.GetUtcNow();

    /// <summary>Continues the workflow.</summary>
    /// <exception cref="InvocationRefusedException">
    /// The store has rejected the progress. The message must be processed again.
    /// </exception>
    public async ValueTask<InvocationResult> RunAsync()
    {
        _records = new WorkflowRecords(Address.Function, _id);
        await _records.LoadAsync(prefix => _host.ReadRecordsAsync(prefix, stops));
        _status = await ReadStatusAsync();
        if (input.Kind == WorkflowInputKind.Start && !await MayStartAsync())
        {
            return InvocationResult.Completed();
        }

        var isLate = _status is { HasEnded: true } && input.Kind != WorkflowInputKind.Rewind;
        if (_status is null || isLate)
        {
            return InvocationResult.Completed();
        }

        _history.AddRange(_records.History);
        _saved = _history.Count;
        var inputs = _records.Waiting;
        if (
            _history.Find(item => item.IsStep && item.Step == input.Step) is { } timed
            && IsEarly(timed)
        )
        {
            // A pause can be longer than the delay of a message.
            SendSelf(input, TimeSpan.FromMilliseconds(timed.DueMs - NowMs));
            return await CommitAsync();
        }

        if (!_records.HasRecorded(_cause))
        {
            inputs.AddRange(Received());
        }

        if (input.Kind == WorkflowInputKind.Terminate)
        {
            End(WorkflowState.Terminated, Encoding.UTF8.GetString(call.Event!.Payload.Span), null);
            return await CommitAsync();
        }

        if (input.Kind == WorkflowInputKind.Rewind)
        {
            inputs = Rewind(inputs);
        }

        return await RunAsync(inputs);
    }

    private async ValueTask<InvocationResult> RunAsync(List<HistoryItem> inputs)
    {
        var last = _history.Concat(inputs).Select(item => item.Step).DefaultIfEmpty().Max();
        var context = new WorkflowContext(this);
        using var run = new WorkflowRun(_history, Math.Max(last, _status!.LastStep))
        {
            Code = payload => code(context, payload),
        };
        _run = run;
        _run.Advance();
        if (_run.DivergedAt is { } at && input.Kind == WorkflowInputKind.Cancel)
        {
            CutForCancel(at);
            return await RunAsync(inputs);
        }

        if (_run.Trouble is not null)
        {
            _effects.Clear();
            Stop(inputs);
            return await CommitAsync();
        }

        if (_isCut)
        {
            // The steps that the code has begun instead of the recorded ones must have no effects.
            _effects.Clear();
            _records.RemoveAll(_batch.Commit);
        }

        _records.RemoveWaiting(_batch.Commit);
        foreach (var item in inputs)
        {
            if (item.Kind == HistoryKind.Cancelled)
            {
                await CancelChildrenAsync(item);
            }

            if (item.Step == 0 || _run.Open.Any(step => step.Number == item.Step))
            {
                _run.Add(item);
            }
        }

        var isPaused = !await RunStepsAsync();
        while (!Save())
        {
            await CheckpointAsync();
        }

        Conclude(isPaused);
        return await CommitAsync();
    }

    /// <summary>
    /// Returns whether the message has covered only a part of a long pause. The message of a shorter pause
    /// is on time, also if the clock was set back.
    /// </summary>
    private bool IsEarly(HistoryItem step) =>
        input.Kind == WorkflowInputKind.Timer
        && step.DueMs - step.TimeMs > MessageLimits.DelayMax.TotalMilliseconds
        && step.DueMs > NowMs + EarlyMsMax;

    /// <summary>Adds the state in which the workflow is now.</summary>
    private void Conclude(bool isPaused)
    {
        if (!_run.IsOver)
        {
            if (isPaused)
            {
                Wake();
            }

            Put(
                _status! with
                {
                    State = _run.Trouble is null
                        ? WorkflowState.Running
                        : WorkflowState.NeedsAttention,
                    Error = _run.Trouble,
                    EndedAt = null,
                    Result = null,
                    WaitsFor = [.. _run.Open.Take(10).Select(step => step.ToString())],
                }
            );
        }
        else if (_run.Result is not { } result)
        {
            End(
                _run.IsCancelled ? WorkflowState.Cancelled : WorkflowState.Failed,
                _run.Error,
                null
            );
        }
        else if (_run.Next is { } next)
        {
            ContinueAsNew(next);
        }
        else
        {
            End(WorkflowState.Succeeded, null, result);
        }
    }

    /// <summary>
    /// Removes the part of the history that does not match the code, so that the compensations of the steps
    /// before can run.
    /// </summary>
    private void CutForCancel(int at)
    {
        _history.RemoveRange(at, _history.Count - at);
        _saved = 0;
        _isCut = true;
    }

    /// <summary>
    /// Sends the cancellation to the child workflows. They can get it again if the node stops now.
    /// </summary>
    private async ValueTask CancelChildrenAsync(HistoryItem item)
    {
        foreach (
            var step in _run.Open.Where(step =>
                step.Item is { Kind: HistoryKind.Call, Type: not null }
            )
        )
        {
            _batch.Add(
                new Message(
                    FunctionAddress.Parse(step.Item.Name),
                    item.Data,
                    new MessageOptions { OrderingKey = step.Item.Type }
                )
                {
                    Request = new WorkflowInput(WorkflowInputKind.Cancel).Encode(),
                    IsOfWorkflow = true,
                }
            );
            if (_batch.Messages.Count >= WorkflowLimits.MessagesPerCommit)
            {
                await CheckpointAsync();
            }
        }
    }

    private async ValueTask<Workflow?> ReadStatusAsync()
    {
        var key = WorkflowRecords.KeyOf(Address.Function, _id);
        var found = await _host.ReadRecordsAsync(key, stops);
        return found is [var entry] ? WorkflowJson.Read(Address, _id, entry.Value) : null;
    }

    /// <summary>
    /// Creates the status of a new workflow. Returns false if there is a workflow with the same id.
    /// </summary>
    private async ValueTask<bool> MayStartAsync()
    {
        var parent = input.Type is { } text
            ? ReplyAddress.Decode(Encoding.UTF8.GetBytes(text))
            : null;
        if (_records.History.Count == 0 || _records.HasRecorded(_cause))
        {
            _status ??= new Workflow
            {
                Id = _id,
                Function = Address,
                CreatedAt = DateTimeOffset.FromUnixTimeMilliseconds(call.Event!.CreatedMs),
                Parent = parent,
            };
            return true;
        }

        if (parent is not null)
        {
            var error = $"There is already a workflow '{_id}' of '{Address}'.";
            Reply(parent, WorkflowInputKind.Failure, null, Encoding.UTF8.GetBytes(error));
            await host.CommitAsync(_batch, CancellationToken.None);
        }

        return false;
    }

    /// <summary>Converts the message to an item of the history.</summary>
    private IEnumerable<HistoryItem> Received()
    {
        HistoryKind? kind = input.Kind switch
        {
            WorkflowInputKind.Start => HistoryKind.Started,
            WorkflowInputKind.Result => HistoryKind.Completed,
            WorkflowInputKind.Failure => HistoryKind.Failed,
            WorkflowInputKind.Event => HistoryKind.Raised,
            WorkflowInputKind.Timer => HistoryKind.Fired,
            WorkflowInputKind.Cancel => HistoryKind.Cancelled,
            _ => null,
        };
        if (kind is { } known)
        {
            yield return new HistoryItem(known, input.Step, NowMs)
            {
                Name = input.Name,
                Type = known == HistoryKind.Completed ? input.Type : null,
                Data = call.Event!.Payload,
            };
        }
    }

    /// <summary>
    /// Keeps the inputs for later, because the code does not match the history. The steps are unchanged.
    /// </summary>
    private void Stop(List<HistoryItem> inputs)
    {
        _records.RemoveWaiting(_batch.Commit);
        if (inputs.Count > 0)
        {
            _records.Append(_batch.Commit, new HistoryChunk(_cause, IsWaiting: true, inputs));
        }

        Put(
            _status! with
            {
                State = WorkflowState.NeedsAttention,
                Error = _run.Trouble,
                EndedAt = null,
                Result = null,
                WaitsFor = [],
            }
        );
    }

    private void End(WorkflowState state, string? error, InvocationResult? result)
    {
        _status = _status! with
        {
            State = state,
            Error = string.IsNullOrEmpty(error) ? null : WorkflowLimits.Cut(error),
            Result = result,
            WaitsFor = [],
            EndedAt = Now,
        };
        Put(_status);
        _records.Expire(_batch.Commit, _host.Records.Retention);
        if (_status.Parent is { } parent)
        {
            if (result is { } answer)
            {
                var type = ResponseHead.Join(answer.ContentType, answer.Head);
                Reply(parent, WorkflowInputKind.Result, type, answer.Body);
            }
            else
            {
                var text = _status.Error ?? $"The workflow '{_id}' was ended: {state}.";
                Reply(parent, WorkflowInputKind.Failure, null, Encoding.UTF8.GetBytes(text));
            }
        }
    }

    private void ContinueAsNew(ReadOnlyMemory<byte> next)
    {
        var unread = _run.Unread.ToList();
        var lastStep = _history.Max(item => item.Step);
        _records.RemoveAll(_batch.Commit);
        var first = new HistoryItem(HistoryKind.Started, 0, NowMs) { Data = next };
        _records.Append(
            _batch.Commit,
            new HistoryChunk(_cause, IsWaiting: true, [first, .. unread])
        );
        Wake();
        Put(
            _status! with
            {
                State = WorkflowState.Running,
                Continuations = _status!.Continuations + 1,
                LastStep = lastStep,
                WaitsFor = [],
            }
        );
    }

    /// <summary>
    /// Removes a step and all later ones from the history, so that the code runs again from there. Returns
    /// the inputs that the remaining steps have received later.
    /// </summary>
    private List<HistoryItem> Rewind(List<HistoryItem> waiting)
    {
        var cut =
            input.Step == 0
                ? -1
                : _history.FindIndex(item => item.IsStep && item.Step == input.Step);
        if (cut < 0 && input.Step != 0)
        {
            return waiting;
        }

        cut = cut < 0 ? 1 : cut;
        var kept = _history.Take(cut).ToList();
        var steps = kept.Where(item => item.IsStep).Select(item => item.Step).ToHashSet();
        var later = _history
            .Skip(cut)
            .Where(item =>
                item.Kind == HistoryKind.Raised || (!item.IsStep && steps.Contains(item.Step))
            )
            .ToList();
        if (!call.Event!.Payload.IsEmpty && kept.Count > 0)
        {
            kept[0] = kept[0] with { Data = call.Event.Payload };
        }

        _status = _status! with
        {
            State = WorkflowState.Running,
            LastStep = Math.Max(_status!.LastStep, _history.Max(item => item.Step)),
        };
        _records.RemoveAll(_batch.Commit);
        _history.Clear();
        _history.AddRange(kept);
        _saved = 0;
        _mustSave = true;
        return [.. later, .. waiting];
    }
}
