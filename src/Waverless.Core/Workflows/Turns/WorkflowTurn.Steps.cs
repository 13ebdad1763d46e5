using System.Text;
using Waverless.Apps;
using Waverless.Diagnostics;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Workflows;

/// <content>Runs the steps, and sends the messages of the workflow.</content>
internal sealed partial class WorkflowTurn
{
    private readonly Lock _lock = new();

    // Messages and writes of new steps, by the number of the step.
    private readonly Dictionary<long, KvBatch> _effects = [];
    private List<HistoryItem> _outcomes = [];
    private TaskCompletionSource? _signal;
    private int _running;

    /// <summary>Calls a function or starts a child workflow. The result arrives as a message.</summary>
    /// <param name="function">Address of the function, or the name of one in the same app.</param>
    /// <param name="payload">Input of the function.</param>
    /// <param name="isJson">Whether the input is JSON.</param>
    public OpenStep Call(string function, byte[] payload, bool isJson)
    {
        var target = FunctionAddress.TryParse(function, out var parsed)
            ? parsed
            : new FunctionAddress(Address.App, function);
        return _run.Begin(
            HistoryKind.Call,
            target.ToString(),
            item =>
            {
                var isWorkflow =
                    _host.Catalog.TryFind(target.App, target.Function, out var found)
                    && found.Manifest.IsWorkflow;
                var child = isWorkflow ? ChildId(item.Step) : null;
                TrySend(MessageOf(target, payload, isJson, item.Step, child), item.Step);
                return item with
                {
                    Type = child,
                    Data = payload.Length <= WorkflowLimits.ShownBytesMax ? payload : default,
                };
            }
        );
    }

    /// <summary>Adds writes and messages to the next commit.</summary>
    /// <exception cref="InvocationRefusedException">The writes are not allowed.</exception>
    public void Write(KvBatch batch)
    {
        var step = _run.Begin(
            HistoryKind.Write,
            "",
            item =>
            {
                try
                {
                    _host.Demand(batch);
                }
                catch (InvocationRefusedException refused)
                {
                    // The code must get the same exception whenever it runs again.
                    return item with { Data = Encoding.UTF8.GetBytes(refused.Message) };
                }

                var copy = new KvBatch();
                copy.Append(batch);
                _effects.Add(item.Step, copy);
                _mustSave = true;
                return item;
            }
        );
        if (!step.Item.Data.IsEmpty)
        {
            var error = Encoding.UTF8.GetString(step.Item.Data.Span);
            throw new InvocationRefusedException(InvocationStatus.PermissionDenied, error);
        }
    }

    /// <summary>
    /// Runs steps until none is left. Returns false if the workflow must continue in another invocation,
    /// because this one already takes long.
    /// </summary>
    private async ValueTask<bool> RunStepsAsync()
    {
        var isInterrupted = false;
        using var abandoned = CancellationTokenSource.CreateLinkedTokenSource(deadline);
        while (true)
        {
            var isEnding = _run.IsOver || _run.Trouble is not null;
            if (isEnding)
            {
                abandoned.Cancel();
            }

            var ready = isEnding ? [] : Ready();
            if (ready.Count > 0 && IsLate)
            {
                if (_running == 0)
                {
                    return false;
                }

                ready = [];
            }

            if (ready.Count + _running == 0)
            {
                return !isInterrupted;
            }

            while (_mustSave && !isEnding)
            {
                Save();
                await CheckpointAsync();
            }

            foreach (var step in ready)
            {
                step.IsRunning = true;
                _running++;
                _ = ExecuteAsync(step, abandoned.Token);
            }

            var outcomes = await EndedAsync();
            Failpoints.Pass(Failpoint.StepRan);
            foreach (var outcome in outcomes)
            {
                _running--;
                if (outcome.Kind == HistoryKind.Completed || !stops.IsCancellationRequested)
                {
                    _mustSave = true;
                    _run.Add(outcome);
                }
                else
                {
                    // The node has cancelled the step, which must run again after its next start.
                    isInterrupted = true;
                }
            }
        }
    }

    /// <summary>
    /// Whether further steps must begin in another invocation, because this one has taken half of its time
    /// or the node stops.
    /// </summary>
    private bool IsLate =>
        stops.IsCancellationRequested
        || _host.Time.GetElapsedTime(call.Began) > call.Function.Limits.Timeout / 2;

    private List<OpenStep> Ready() =>
        [
            .. _run.Open.Where(step =>
                step is { Item.Kind: HistoryKind.Step, IsRunning: false, IsRetrying: false }
            ),
        ];

    private async Task ExecuteAsync(OpenStep step, CancellationToken ct)
    {
        HistoryItem outcome;
        try
        {
            var result = await TurnScheduler.Apart(() => step.Code!(ct));
            outcome =
                result.Length <= WorkflowLimits.ResultBytesMax
                    ? new HistoryItem(HistoryKind.Completed, step.Number, NowMs) { Data = result }
                    : Failure(
                        step.Number,
                        $"The result has {result.Length} bytes; expected at most "
                            + $"{WorkflowLimits.ResultBytesMax}."
                    );
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            outcome = OutcomeOf(step, failure);
        }

        Ended(outcome);
    }

    private void Ended(HistoryItem outcome)
    {
        lock (_lock)
        {
            _outcomes.Add(outcome);
        }

        _signal?.TrySetResult();
    }

    /// <summary>Waits until at least one step has ended, and returns the outcomes.</summary>
    private async ValueTask<List<HistoryItem>> EndedAsync()
    {
        while (true)
        {
            Task ended;
            lock (_lock)
            {
                if (_outcomes.Count > 0)
                {
                    var outcomes = _outcomes;
                    _outcomes = [];
                    return outcomes;
                }

                _signal = new TaskCompletionSource();
                ended = _signal.Task;
            }

            await ended;
        }
    }

    private HistoryItem OutcomeOf(OpenStep step, Exception failure)
    {
        var text = $"{failure.GetType().Name}: {failure.Message}";
        if (failure is StepFailedException)
        {
            return Failure(step.Number, failure.Message);
        }

        var error =
            failure is InvocationRefusedException refused ? ErrorClasses.Of(refused.Status)
            : failure is OperationCanceledException && deadline.IsCancellationRequested
                ? ErrorClass.TimedOut
            : ErrorClass.Failed;
        var attempts = step.FailedAttempts + 1;
        if (
            attempts >= step.AttemptsMax
            || _host.Retries.After(attempts, call.Function.Retry, error) is not { } wait
        )
        {
            return Failure(step.Number, text);
        }

        return new HistoryItem(HistoryKind.Retrying, step.Number, NowMs)
        {
            Data = Encoding.UTF8.GetBytes(WorkflowLimits.Cut(text)),
            DueMs = NowMs + (long)wait.TotalMilliseconds,
        };
    }

    private HistoryItem Failure(long step, string text) =>
        new(HistoryKind.Failed, step, NowMs)
        {
            Data = Encoding.UTF8.GetBytes(WorkflowLimits.Cut(text)),
        };

    /// <summary>
    /// Adds the messages and writes of an item of the history to the commit: those that the code has
    /// requested, and the message that ends a pause, a timeout or the delay of a retry.
    /// </summary>
    private void AddEffects(HistoryItem item)
    {
        if (item.IsStep && _effects.Remove(item.Step, out var effects))
        {
            _batch.Append(effects);
        }

        if (item.DueMs != 0 && !_run.IsOver && _run.Open.Any(step => step.Number == item.Step))
        {
            // The time of the item is in the future if the clock was set back.
            SendSelf(
                new WorkflowInput(WorkflowInputKind.Timer, item.Step),
                TimeSpan.FromMilliseconds(Math.Max(1, item.DueMs - Math.Max(NowMs, item.TimeMs)))
            );
        }
    }

    private void Wake() =>
        SendSelf(new WorkflowInput(WorkflowInputKind.Wake), TimeSpan.FromMilliseconds(1));

    private void SendSelf(WorkflowInput message, TimeSpan delay) =>
        _batch.Add(
            new Message(
                Address,
                default,
                new MessageOptions
                {
                    OrderingKey = _id,
                    Delay = delay < MessageLimits.DelayMax ? delay : MessageLimits.DelayMax,
                }
            )
            {
                Home = call.Home,
                Request = message.Encode(),
                IsOfWorkflow = true,
            }
        );

    private Message MessageOf(
        FunctionAddress target,
        byte[] payload,
        bool isJson,
        long step,
        string? child
    )
    {
        var caller = new ReplyAddress(Address, call.Home.Number, _id, step);
        return child is null
            ? new Message(target, payload, MessageOptions.Default)
            {
                Home = target.App == Address.App ? call.Home : null,
                Job = new JobTag("", Caller: caller),
                IsOfWorkflow = true,

                // A string parameter gets the text without its quotation marks.
                Flags =
                    isJson && payload is [(byte)'"', ..] ? EventFlags.JsonRequest : EventFlags.None,
            }
            : new Message(target, payload, new MessageOptions { OrderingKey = child })
            {
                Request = new WorkflowInput(
                    WorkflowInputKind.Start,
                    Type: caller.ToString()
                ).Encode(),
                IsOfWorkflow = true,
            };
    }

    private string ChildId(long step)
    {
        var id = $"{_id}-child-{step}";
        return WorkflowLimits.RefuseId(id) is null ? id : _host.Records.NewKey();
    }

    private void Reply(
        ReplyAddress parent,
        WorkflowInputKind kind,
        string? type,
        ReadOnlyMemory<byte> payload
    ) =>
        _batch.Add(
            new Message(parent.Workflow, payload, new MessageOptions { OrderingKey = parent.Id })
            {
                Home = parent.Home,
                Request = new WorkflowInput(kind, parent.Step, Type: type).Encode(),
                IsOfWorkflow = true,
            }
        );

    /// <summary>Sends the message of a call. If it cannot be sent, the call fails.</summary>
    private void TrySend(Message message, long step)
    {
        var batch = new KvBatch();
        batch.Add(message);
        try
        {
            _host.Demand(batch);
            _effects.Add(step, batch);
            _mustSave = true;
        }
        catch (InvocationRefusedException refused)
        {
            _running++;
            Ended(Failure(step, refused.Message));
        }
    }
}
