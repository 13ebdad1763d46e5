using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Workflows;

/// <content>Collects the messages and writes of the workflow.</content>
internal sealed partial class WorkflowTurn
{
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
    /// Sends the cancellation to the child workflows. They can get it again if the node stops now.
    /// </summary>
    private async ValueTask CancelChildrenAsync(HistoryItem cancellation)
    {
        foreach (var step in _run.Open)
        {
            if (step.Item is not { Kind: HistoryKind.Call, Type: { } child })
            {
                continue;
            }

            _batch.Add(
                new Message(
                    FunctionAddress.Parse(step.Item.Name),
                    cancellation.Data,
                    new MessageOptions { OrderingKey = child }
                )
                {
                    Request = new WorkflowInput(WorkflowInputKind.Cancel).Encode(),
                    IsOfWorkflow = true,
                }
            );
            if (_batch.Messages.Count >= WorkflowLimits.MessagesPerCommit)
            {
                // The records are not written, because they lack the inputs that are still to be delivered.
                await _host.CheckpointAsync(_batch, transaction: null);
                _batch.Clear();
            }
        }
    }

    /// <summary>Sends the message that ends a pause, a timeout or the delay of a retry.</summary>
    private void EndPause(HistoryItem item)
    {
        // The time of the item is in the future if the clock was set back.
        var leftMs = item.DueMs - Math.Max(NowMs, item.TimeMs);
        SendSelf(
            new WorkflowInput(WorkflowInputKind.Timer, item.Step),
            TimeSpan.FromMilliseconds(Math.Max(1, leftMs))
        );
    }

    private void Wake() => SendSelf(new WorkflowInput(WorkflowInputKind.Wake), OneMillisecond);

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
                Home = _call.Home,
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
        var caller = new ReplyAddress(Address, _call.Home.Number, _id, step);
        return child is null
            ? new Message(target, payload, MessageOptions.Default)
            {
                Home = target.App == Address.App ? _call.Home : null,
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
            Ended(new StepEnd(Failure(step, refused.Message)));
        }
    }
}
