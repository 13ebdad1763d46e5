using System.Diagnostics;
using System.Text;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Workflows;

/// <summary>Gives host code access to the workflows of the whole cluster.</summary>
internal sealed class NodeWorkflows(CommitPipeline commits, JobRuns runs, NodeReadiness ready)
    : IWorkflows
{
    private static readonly TimeSpan MaxPollInterval = TimeSpan.FromSeconds(1);

    /// <summary>Limits each wait for the end of a workflow. Null outside of tests.</summary>
    public Func<
        Func<CancellationToken, ValueTask<Workflow?>>,
        Func<ValueTask<Workflow?>>,
        CancellationToken,
        ValueTask<Workflow?>
    >? LimitWait { get; set; }

    public async ValueTask<string> StartAsync(
        string function,
        ReadOnlyMemory<byte> input = default,
        WorkflowOptions? options = null,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        await ready.EnsureOpen().OrCancelledAsync(ct);
        var id = options?.Id ?? commits.Jobs.NewKey();
        await TryStartAsync(function, input, (options ?? new()) with { Id = id }, ct);
        return id;
    }

    public async ValueTask<bool> TryStartAsync(
        string function,
        ReadOnlyMemory<byte> input,
        WorkflowOptions options,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(options);
        var id =
            options.Id ?? throw new ArgumentException("The options have no id.", nameof(options));
        var address = AddressOf(function);
        await ready.EnsureOpen().OrCancelledAsync(ct);
        WorkflowMessage.EnsureDeployed(commits.Catalog, address);
        var message = WorkflowMessage.Start(function, id, input.ToArray(), options.Delay);
        var key = WorkflowRecords.KeyOf(address.Function, id);
        var commit = new Commit();
        var createdAt = commits.Jobs.Now;
        if (
            options.RestartIfEnded
            && await ReaderOf(address, id).ReadRecordsAsync(key, ct) is [var entry]
            && WorkflowJson.Read(address, id, entry.Value) is { HasEnded: true } ended
        )
        {
            commit.RequireRevision(key, entry.Number, KeyArea.System);
            var restarted = ended.Restarted(createdAt);
            createdAt = restarted.CreatedAt;
            commit.Put(key, WorkflowJson.Write(restarted), KeyArea.System);
        }
        else
        {
            commit.RequireAbsent(key, KeyArea.System);
            WorkflowRecords.PutStarting(commit, address, id, createdAt);
        }

        if (options.Delay > TimeSpan.Zero)
        {
            message = message with { Request = WorkflowMessage.StartOf(createdAt).Encode() };
        }

        var result = await CommitAsync(message, commit, ct);
        return result.IsCommitted || result.Status == CommitStatus.ConditionFailed
            ? result.IsCommitted
            : throw new KvWriteException(result);
    }

    public async ValueTask<Workflow?> FindAsync(
        string function,
        string id,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        var address = AddressOf(function);
        await ready.EnsureOpen().OrCancelledAsync(ct);
        var key = WorkflowRecords.KeyOf(address.Function, id);
        var stored = await ReaderOf(address, id).ReadRecordAsync(key, ct);
        return stored is { } json ? WorkflowJson.Read(address, id, json) : null;
    }

    public async ValueTask<Workflow?> WaitAsync(
        string function,
        string id,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        var address = AddressOf(function);
        await ready.EnsureOpen().OrCancelledAsync(ct);
        var signal = WorkflowInput.SignalOf(address.Function, id, HomeOf(address, id));
        ValueTask<Workflow?> Find() => FindAsync(function, id, ct);
        ValueTask<Workflow?> Wait(CancellationToken token) =>
            runs.WaitAsync(
                signal,
                Find,
                static workflow => workflow.HasEnded,
                MaxPollInterval,
                token
            );
        return await (LimitWait?.Invoke(Wait, Find, ct) ?? Wait(ct));
    }

    public async ValueTask<IReadOnlyList<WorkflowStep>?> ReadHistoryAsync(
        string function,
        string id,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        return await FindAsync(function, id, ct) is { } workflow
            ? await ReadStepsAsync(workflow, ct)
            : null;
    }

    public async ValueTask<WorkflowPage> ListAsync(
        WorkflowQuery? query = null,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        var wanted = query ?? new WorkflowQuery();
        ArgumentOutOfRangeException.ThrowIfLessThan(wanted.Limit, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(wanted.Limit, WorkflowQuery.PageMax);
        await ready.EnsureOpen().OrCancelledAsync(ct);
        return await new WorkflowScan(commits.Engine, wanted).ReadAsync(commits.Catalog, ct);
    }

    public ValueTask<bool> RaiseEventAsync(
        string function,
        string id,
        string name,
        ReadOnlyMemory<byte> data = default,
        CancellationToken ct = default
    )
    {
        using var outside = CallerContext.Suspend();
        return SendAsync(WorkflowMessage.Event(function, id, name, data.ToArray()), ct);
    }

    public ValueTask<bool> CancelAsync(string function, string id, CancellationToken ct = default)
    {
        using var outside = CallerContext.Suspend();
        return SendAsync(ControlMessage(function, id, WorkflowInputKind.Cancel), ct);
    }

    public ValueTask<bool> TerminateAsync(
        string function,
        string id,
        string? reason = null,
        CancellationToken ct = default
    )
    {
        using var outside = CallerContext.Suspend();
        var text = Encoding.UTF8.GetBytes(WorkflowLimits.Truncate(reason ?? ""));
        return SendAsync(ControlMessage(function, id, WorkflowInputKind.Terminate, 0, text), ct);
    }

    public async ValueTask<bool> RetryAsync(
        string function,
        string id,
        long? step = null,
        ReadOnlyMemory<byte>? input = null,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        if (step is not { } number)
        {
            if (input is not null)
            {
                throw new ArgumentException(
                    "A retry with new input needs a step to restart from; use step 0 for the beginning.",
                    nameof(input)
                );
            }

            return await SendAsync(ControlMessage(function, id, WorkflowInputKind.Wake), ct);
        }

        if (await FindAsync(function, id, ct) is not { } workflow)
        {
            return false;
        }

        var steps = await ReadStepsAsync(workflow, ct);
        if (steps is [] || (number != 0 && steps.All(known => known.Number != number)))
        {
            return false;
        }

        if (workflow.Undone is { } undone)
        {
            var first = steps
                .FirstOrDefault(known => known.Number >= Math.Max(1, undone.First))
                ?.Number;
            if (number > first && number <= undone.Last)
            {
                throw new ArgumentException(
                    $"The workflow '{id}' cannot run again from step {number}, because compensations have "
                        + $"undone earlier steps. Retry from step {first} or an earlier one."
                );
            }
        }

        var payload = input?.ToArray() ?? default(ReadOnlyMemory<byte>);
        var message = ControlMessage(function, id, WorkflowInputKind.Rewind, number, payload);
        return await RestartAsync(message, ct);
    }

    /// <summary>
    /// Sends a message that runs a workflow again. The status changes in the same commit, so that callers do
    /// not see the outcome of the previous run.
    /// </summary>
    private async ValueTask<bool> RestartAsync(Message message, CancellationToken ct)
    {
        var id = message.Options.OrderingKey!;
        var key = WorkflowRecords.KeyOf(message.Target.Function, id);
        while (true)
        {
            var found = await ReaderOf(message.Target, id).ReadRecordsAsync(key, ct);
            if (
                found is not [var entry]
                || WorkflowJson.Read(message.Target, id, entry.Value) is not { } workflow
            )
            {
                return false;
            }

            var running = workflow with
            {
                State = WorkflowState.Running,
                WaitsFor = ["retry"],
                Error = null,
                Result = null,
                ChangedAt = commits.Jobs.Now,
                EndedAt = null,
            };
            var commit = new Commit();
            commit.RequireRevision(key, entry.Number, KeyArea.System);
            commit.Put(key, WorkflowJson.Write(running), KeyArea.System);
            var result = await CommitAsync(message, commit, ct);
            if (result.Status != CommitStatus.ConditionFailed)
            {
                return result.IsCommitted ? true : throw new KvWriteException(result);
            }
        }
    }

    private async ValueTask<IReadOnlyList<WorkflowStep>> ReadStepsAsync(
        Workflow workflow,
        CancellationToken ct
    )
    {
        var records = new WorkflowRecords(workflow.Function.Function, workflow.Id);
        var history = await records.LoadAsync(ReaderOf(workflow.Function, workflow.Id), ct);
        return WorkflowTimeline.Of(history.Concat(records.Waiting));
    }

    private static Message ControlMessage(
        string function,
        string id,
        WorkflowInputKind kind,
        long step = 0,
        ReadOnlyMemory<byte> payload = default
    ) => WorkflowMessage.Create(function, id, new WorkflowInput(kind, step), payload);

    private async ValueTask<bool> SendAsync(Message message, CancellationToken ct)
    {
        var id = message.Options.OrderingKey!;
        var workflow = await FindAsync(message.Target.ToString(), id, ct);
        if (workflow is null or { HasEnded: true })
        {
            return false;
        }

        var result = await CommitAsync(message, new Commit(), ct);
        return result.IsCommitted ? true : throw new KvWriteException(result);
    }

    private ValueTask<CommitResult> CommitAsync(
        Message message,
        Commit commit,
        CancellationToken ct
    )
    {
        var home = HomeOf(message.Target, message.Options.OrderingKey!);
        var trace = Activity.Current is { } activity ? TraceRef.From(activity.Context) : default;
        var origin = new CommitOrigin(null, default, trace) { Messages = [message] };
        return commits.CommitAsync(home.App, home, commit, origin, ct);
    }

    private PartitionId HomeOf(FunctionAddress function, string id) =>
        commits.Catalog.Apps.TryGetValue(function.App, out var app)
            ? new PartitionId(function.App, app.Partitions.PartitionOfValue(id))
            : new PartitionId(function.App, 0);

    private RecordReader ReaderOf(FunctionAddress function, string id) =>
        new(commits.Engine, HomeOf(function, id));

    private static FunctionAddress AddressOf(string function) =>
        FunctionAddress.TryParse(function, out var address)
            ? address
            : throw new ArgumentException(
                $"'{function}' is not the address of a workflow; expected 'app/function'.",
                nameof(function)
            );
}
