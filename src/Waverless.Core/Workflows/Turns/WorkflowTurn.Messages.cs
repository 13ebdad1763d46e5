using System.Security.Cryptography;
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
        var target = TargetOf(function);
        return _run.Begin(
            HistoryKind.Call,
            target.ToString(),
            item =>
            {
                var isWorkflow =
                    _host.Catalog.TryFind(target.App, target.Function, out var found)
                    && found.Manifest.IsWorkflow;
                var child = isWorkflow ? ChildId(item.Step) : null;
                var batch = new KvBatch();
                batch.Add(MessageOf(target, payload, isJson, item.Step, child));
                if (AddEffects(item.Step, batch) is { } error)
                {
                    return item with { Type = HistoryItem.Rejected, Data = error };
                }

                return item with
                {
                    Type = child,
                    Data = payload.Length <= WorkflowLimits.CallInputBytesMax ? payload : default,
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
                var copy = new KvBatch();
                copy.Append(batch);
                return AddEffects(item.Step, copy) is { } error ? item with { Data = error } : item;
            }
        );
        if (!step.Item.Data.IsEmpty)
        {
            var error = Encoding.UTF8.GetString(step.Item.Data.Span);
            throw new InvocationRefusedException(InvocationStatus.PermissionDenied, error);
        }
    }

    /// <summary>Starts a workflow that is not a child of this workflow.</summary>
    public void Start(string function, string id, byte[] payload)
    {
        var target = TargetOf(function);
        var batch = new KvBatch();
        batch.Add(
            WorkflowMessage.Start(target.ToString(), id, payload) with
            {
                IsFromWorkflow = true,
            }
        );
        Write(batch);
    }

    private FunctionAddress TargetOf(string function) =>
        FunctionAddress.TryParse(function, out var parsed)
            ? parsed
            : new FunctionAddress(Address.App, function);

    /// <summary>
    /// Cancels or terminates each child workflow. A child may receive the message twice if the node stops
    /// during this method.
    /// </summary>
    private async ValueTask SignalChildrenAsync(
        WorkflowInputKind kind,
        ReadOnlyMemory<byte> reason,
        long firstStep = 0
    )
    {
        var ended = _history.Where(item => !item.IsStep).Select(item => item.Step).ToHashSet();
        foreach (
            var call in _history.Where(call =>
                call.Child is not null && call.Step >= firstStep && !ended.Contains(call.Step)
            )
        )
        {
            SignalChild(call, kind, reason);
            if (_batch.Messages.Count >= WorkflowLimits.MessagesPerCommit)
            {
                // The batch has reached the message limit for one commit, so commit it now. Do not
                // save the history, because it does not contain this turn's inputs yet.
                await CommitBatchAsync(transaction: null);
            }
        }
    }

    // If the message that starts the child has not been sent yet, the signal joins the same batch, so
    // that it arrives after the start.
    private void SignalChild(
        HistoryItem call,
        WorkflowInputKind kind,
        ReadOnlyMemory<byte> reason
    ) =>
        _effects
            .GetValueOrDefault(call.Step, _batch)
            .Add(
                new Message(
                    FunctionAddress.Parse(call.Name),
                    reason,
                    new MessageOptions { OrderingKey = call.Child }
                )
                {
                    Request = new WorkflowInput(kind).Encode(),
                    IsFromWorkflow = true,
                }
            );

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
                LeavesCascade = true,
                IsFromWorkflow = true,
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
                IsFromWorkflow = true,

                // The flag marks a JSON string, so that a string parameter of the called function
                // receives the decoded text without quotation marks.
                Flags =
                    isJson && payload is [(byte)'"', ..] ? EventFlags.JsonRequest : EventFlags.None,
            }
            : new Message(target, payload, new MessageOptions { OrderingKey = child })
            {
                Request = new WorkflowInput(
                    WorkflowInputKind.Start,
                    Type: caller.ToString()
                ).Encode(),
                IsFromWorkflow = true,
            };
    }

    private string ChildId(long step)
    {
        // The child's id includes a hash of the parent's address. Otherwise, parent workflows with
        // the same id but different functions would create the same child id.
        var parent = SHA256.HashData(Encoding.UTF8.GetBytes(Address.ToString())).AsSpan(0, 3);
        var id = $"{_id}-child-{step}-{Convert.ToHexStringLower(parent)}";
        return WorkflowLimits.ValidateId(id) is null ? id : _host.Records.NewKey();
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
                IsReply = true,
                Request = new WorkflowInput(kind, parent.Step, Type: type).Encode(),
                IsFromWorkflow = true,
            }
        );

    /// <summary>Buffers the messages and writes of a new step until the step is saved.</summary>
    /// <returns>
    /// Null on success, or an error if a message or write is not allowed. The caller must record
    /// the error so that every replay gets the same result.
    /// </returns>
    private byte[]? AddEffects(long step, KvBatch batch)
    {
        try
        {
            using var use = context.UseHost();
            _host.DemandAccess(batch);
        }
        catch (InvocationRefusedException refused)
        {
            return Encoding.UTF8.GetBytes(WorkflowLimits.Truncate(refused.Message));
        }

        _effects.Add(step, batch);
        _mustSave = true;
        return null;
    }
}
