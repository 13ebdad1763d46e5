using System.Data.Common;
using System.Text;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Runtime;
using Waverless.Sql;

namespace Waverless.Workflows;

/// <summary>The injected <see cref="IWorkflows"/>.</summary>
internal sealed class JoinedWorkflows(
    Func<NodeWorkflows> workflows,
    INodeSource node,
    IWorkOutbox? outbox
) : JoinedService(node, outbox), IWorkflows
{
    public IWorkflows OutsideTransaction() => (IWorkflows)With(null);

    public IWorkflows InTransaction(DbTransaction transaction) => (IWorkflows)Within(transaction);

    public async ValueTask<string> StartAsync(
        string function,
        ReadOnlyMemory<byte> input = default,
        WorkflowOptions? options = null,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        if (!Joins(out var run))
        {
            return await InScope(workflows()).StartAsync(function, input, options, ct);
        }

        var (address, batch) = (NodeWorkflows.AddressOf(function), new KvBatch());
        if (run is null)
        {
            batch.Add(await workflows().Starter.CreateAsync(function, input, options ?? new(), ct));
            await SendAsync(null, address.App, batch, ct);
            return WorkflowIds.Local(batch.Messages[0].Options.OrderingKey!);
        }

        WorkflowMessage.EnsureDeployed(Commits.Catalog, address);
        var id = await new WorkflowSender(run.Host, run.Call).AddStartAsync(
            batch,
            function,
            input.ToArray(),
            options,
            () => run.NodeToken
        );
        await SendAsync(run, address.App, batch, ct);
        return id;
    }

    public async ValueTask StartOrRaiseAsync(
        string function,
        string id,
        ReadOnlyMemory<byte> input,
        string name,
        ReadOnlyMemory<byte> data = default,
        WorkflowOptions? options = null,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        if (!Joins(out var run))
        {
            await InScope(workflows())
                .StartOrRaiseAsync(function, id, input, name, data, options, ct);
            return;
        }

        var (address, batch) = (NodeWorkflows.AddressOf(function), new KvBatch());
        var raised = WorkflowMessage.Event(function, id, name, data.ToArray());
        if (run is null)
        {
            options = StartingEvents.OptionsOf(id, options);
            var restart = await workflows().Starter.CreateAsync(function, input, options, ct);
            batch.Add(StartingEvents.Combine(restart, raised));
        }
        else
        {
            WorkflowMessage.EnsureDeployed(Commits.Catalog, address);
            batch.Add(
                await new WorkflowSender(run.Host, run.Call).CombineAsync(
                    function,
                    input.ToArray(),
                    raised,
                    options,
                    () => run.NodeToken
                )
            );
        }

        await SendAsync(run, address.App, batch, ct);
    }

    public ValueTask<bool> TryStartAsync(
        string function,
        ReadOnlyMemory<byte> input,
        WorkflowOptions options,
        CancellationToken ct = default
    )
    {
        RefuseIfJoined("use TryStartAsync instead of StartAsync", isSend: true);
        return InScope(workflows()).TryStartAsync(function, input, options, ct);
    }

    public async ValueTask<Workflow?> FindAsync(
        string function,
        string id,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        var address = NodeWorkflows.AddressOf(function);
        id = await workflows().StoredIdOfAsync(address, id, ct);
        await DemandCommittedAsync(address, id, orInputs: false);
        return await workflows().FindStoredAsync(address, id, ct);
    }

    public async ValueTask<Workflow?> WaitAsync(
        string function,
        string id,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        var address = NodeWorkflows.AddressOf(function);
        var stored = await workflows().StoredIdOfAsync(address, id, ct);
        await DemandCommittedAsync(address, stored, orInputs: true);
        return await workflows().WaitAsync(function, id, ct);
    }

    public ValueTask<IReadOnlyList<WorkflowStep>?> ReadHistoryAsync(
        string function,
        string id,
        CancellationToken ct = default
    ) => workflows().ReadHistoryAsync(function, id, ct);

    public ValueTask<WorkflowPage> ListAsync(
        WorkflowQuery? query = null,
        CancellationToken ct = default
    ) => workflows().ListAsync(query, ct);

    public ValueTask<bool> RaiseEventAsync(
        string function,
        string id,
        string name,
        ReadOnlyMemory<byte> data = default,
        CancellationToken ct = default
    ) =>
        Joins(out var run)
            ? SignalAsync(run, WorkflowMessage.Event(function, id, name, data.ToArray()), ct)
            : InScope(workflows()).RaiseEventAsync(function, id, name, data, ct);

    public ValueTask<bool> CancelAsync(
        string function,
        string id,
        CancellationToken ct = default
    ) =>
        Joins(out var run)
            ? SignalAsync(run, WorkflowMessage.Control(function, id, WorkflowInputKind.Cancel), ct)
            : InScope(workflows()).CancelAsync(function, id, ct);

    public ValueTask<ReadOnlyMemory<byte>> RequestReplyAsync(
        string function,
        string id,
        string name,
        ReadOnlyMemory<byte> data = default,
        string? requestId = null,
        CancellationToken ct = default
    )
    {
        RefuseIfJoined("wait for the reply of a workflow");
        return InScope(workflows()).RequestReplyAsync(function, id, name, data, requestId, ct);
    }

    public ValueTask<bool> TerminateAsync(
        string function,
        string id,
        string? reason = null,
        CancellationToken ct = default
    )
    {
        if (!Joins(out var run))
        {
            return InScope(workflows()).TerminateAsync(function, id, reason, ct);
        }

        var text = Encoding.UTF8.GetBytes(WorkflowLimits.Truncate(reason ?? ""));
        return SignalAsync(
            run,
            WorkflowMessage.Control(function, id, WorkflowInputKind.Terminate, 0, text),
            ct
        );
    }

    public ValueTask<bool> RetryAsync(
        string function,
        string id,
        long? step = null,
        ReadOnlyMemory<byte>? input = null,
        CancellationToken ct = default
    )
    {
        RefuseIfJoined("retry a workflow");
        return InScope(workflows()).RetryAsync(function, id, step, input, ct);
    }

    public ValueTask<bool> RetryUndoneAsync(
        string function,
        string id,
        IReadOnlyCollection<long> undone,
        long? step = null,
        ReadOnlyMemory<byte>? input = null,
        CancellationToken ct = default
    )
    {
        RefuseIfJoined("retry a workflow");
        return InScope(workflows()).RetryUndoneAsync(function, id, undone, step, input, ct);
    }

    private async ValueTask<bool> SignalAsync(
        FunctionContext? run,
        Message message,
        CancellationToken ct
    )
    {
        CallerContext.Leave();
        var function = NodeWorkflows.AddressOf($"{message.Target}");
        var id = await workflows().StoredIdOfAsync(function, message.Options.OrderingKey!, ct);
        message = message.WithId(id);
        var batch = new KvBatch();
        var workflow = await workflows().FindStoredAsync(function, id, ct);
        if (
            run is null
            && await FindRestartAsync(function, id) is { } restart
            && StartingEvents.CanCombine(restart, message)
        )
        {
            // The outbox delivers a start in a commit of its own, so the commit cannot combine the pair.
            message = StartingEvents.Combine(restart, message);
        }
        else if (workflow is { HasEnded: false })
        {
            message = WorkflowMessage.InFlowOf(
                workflow,
                WorkflowMessage.AddressedTo(workflow, message)
            );
        }
        else if (!await HasPendingAsync(function, id, orInputs: false))
        {
            return false;
        }

        batch.Add(
            run is null
                ? message
                : await new WorkflowSender(run.Host, run.Call).AddressAsync(
                    message,
                    () => run.NodeToken,
                    workflow
                )
        );
        await SendAsync(run, message.Target.App, batch, ct);
        return true;
    }

    /// <summary>Returns the restart in the outbox that covers the next event to an id, or null.</summary>
    private async ValueTask<Message?> FindRestartAsync(FunctionAddress address, string id) =>
        (await ReadOutboxAsync(OutboxEntry.OrderOf(address, id)))
            .Select(one => one.Message)
            .Where(one => one.Options.OrderingKey == id && one.Target == address)
            .Aggregate(default(Message), StartingEvents.Follow);

    private ValueTask<bool> HasPendingAsync(FunctionAddress address, string id, bool orInputs)
    {
        var app = Reader?.Address.App ?? "";
        return HasPendingAsync(
            OutboxEntry.OrderOf(address, id),
            message =>
                message.Options.OrderingKey == id
                && message.Resolve(app) == address
                && (orInputs || WorkflowInput.IsStartIn(message.Request.Span))
        );
    }

    private async ValueTask DemandCommittedAsync(FunctionAddress function, string id, bool orInputs)
    {
        if (await HasPendingAsync(function, id, orInputs))
        {
            throw new InvalidOperationException(
                $"The workflow '{WorkflowIds.Local(id)}' receives nothing from this transaction until it "
                    + "commits. Return the id, or start and signal the workflow with OutsideTransaction()."
            );
        }
    }
}
