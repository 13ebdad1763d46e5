using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Sql;

namespace Waverless.Workflows;

/// <summary>Assigns ids to the workflows that host code starts.</summary>
internal sealed class WorkflowStarter(
    NodeWorkflows workflows,
    CommitPipeline commits,
    JobRecords jobs,
    NodeReadiness ready,
    OldMarkers markers
)
{
    private const int TerminationWaitMsMax = 30_000;

    private static readonly byte[] Start = new WorkflowInput(WorkflowInputKind.Start).Encode();
    private static readonly byte[] Restart = WorkflowMessage.Restart.Encode();

    /// <summary>Returns the message for <see cref="BeginAsync"/>.</summary>
    public async ValueTask<Message> CreateAsync(
        string function,
        ReadOnlyMemory<byte> input,
        WorkflowOptions options,
        CancellationToken ct
    )
    {
        var address = NodeWorkflows.AddressOf(function);
        await commits.OpenAsync(ready, address.App, ct);
        WorkflowMessage.EnsureDeployed(commits.Catalog, address);
        var message = WorkflowMessage.Start(
            function,
            options.Id ?? jobs.NewKey(),
            input.ToArray(),
            options.Delay
        );
        message = options.RestartIfEnded ? message with { Request = Restart } : message;
        message = WorkflowMessage.Bind(
            message,
            options,
            commits.Catalog,
            jobs,
            sender: null,
            commits.Contexts.TenantContext
        );
        var tenants = new TenantWorkflows(commits.Engine, commits.Catalog);
        return options.Id is null || tenants.AppOf(address) is null ? message
            : MessageRejection.Of(commits.Catalog, address.App, null, message) is { } refused
                ? throw new KvWriteException(refused.ToResult())
            : message.WithId(
                await tenants.FindIdAsync(
                    address,
                    options.Id,
                    new(message.PartitionKey ?? AmbientTenant.Current.Key),
                    ct
                )
            );
    }

    /// <summary>Starts a workflow. Returns false, and commits nothing, if its id is in use.</summary>
    public async ValueTask<bool> BeginAsync(
        Message message,
        WorkContext sender,
        ISharedTransaction? within,
        bool mayQueue,
        CancellationToken ct
    )
    {
        var (address, id) = (message.Target, message.Options.OrderingKey!);
        var deployed = WorkflowMessage.EnsureDeployed(commits.Catalog, address);
        address = await WorkflowNames.FindAsync(commits.Engine, commits.Catalog, address, id, ct);
        var original = message = message with { Target = address };
        var restarts = message.Request.Span.SequenceEqual(Restart);
        message = restarts ? message with { Request = Start } : message;

        // Most ids are new, so the first attempt reads nothing.
        var location = workflows.LocationOf(address, id);
        if (WorkflowInput.Decode(message.Request.Span)!.CarriesEvent)
        {
            // Only the workflow's queue can decide whether the open run gets the event.
            if (
                within is null
                && deployed.App.Manifest.IsKeyed
                && await (await location.ReadAsync(ct)).OrQueuedAsync(ct) is { } holder
                && KeyConflicts.Find(
                    deployed,
                    holder,
                    WorkflowMessage.Restart,
                    message.PartitionKey
                )
                    is { } error
            )
            {
                throw new ArgumentException(error);
            }

            return await QueueAsync(message);
        }

        var run = WorkflowRecords.Starting(address, id, commits.Now);
        var commit = location.IfUnchanged();
        commit.RequireAbsent(StartMarkers.KeyOf(address.Function, id, false), KeyArea.System);
        commit.RequireAbsent(StartMarkers.KeyOf(address.Function, id, true), KeyArea.System);
        while (
            await location.FindOtherAsync(deployed.Manifest, commit, ct) is not null
            || !await TryBeginAsync(
                commit,
                location,
                run.WithKey(message.PartitionKey, deployed),
                message,
                sender,
                within,
                ct
            )
        )
        {
            await location.ReadAsync(ct);
            if (await location.FindOtherAsync(deployed.Manifest, new(), ct) is { } other)
            {
                message = original with { Target = other };
                return await BeginAsync(message, sender, within, mayQueue, ct);
            }

            var existing = await location.OrQueuedAsync(ct);
            if (
                (location.Status ?? existing) is { } owner
                && KeyConflicts.Find(
                    deployed,
                    owner,
                    WorkflowInput.Decode(original.Request.Span)!,
                    message.PartitionKey
                )
                    is { } conflict
            )
            {
                // The sender of an outbox has already committed, so its start becomes a dead letter.
                await markers.CheckAsync(location, existing, ct);
                return within is null
                    ? throw new ArgumentException(conflict)
                    : await QueueAsync(original);
            }

            if (
                !restarts
                && mayQueue
                && existing is not null
                && ReusedIds.Find(existing, message.Payload) is { } reused
            )
            {
                await markers.CheckAsync(location, existing, ct);
                return within is null
                    ? throw new KvWriteException(
                        CommitResult.Rejected(CommitRejection.IdempotencyKeyReused, reused)
                    )
                    : await QueueAsync(
                        original with
                        {
                            Options = original.Options with { Delay = TimeSpan.Zero },
                        }
                    );
            }

            if (
                restarts
                && !mayQueue
                && existing is { HasEnded: false }
                && await location.IsTerminatingAsync(existing, ct)
            )
            {
                var untilMs = commits.NowMs + TerminationWaitMsMax;
                await workflows.WaitAsync(address, id, () => FindTerminatingAsync(untilMs), ct);
                return await BeginAsync(original, sender, within, mayQueue, ct);
            }

            if (restarts && existing is { HasFailedCompensation: true })
            {
                // The start becomes a dead letter, unless a termination is waiting before it.
                await markers.CheckAsync(location, existing, ct);
                return mayQueue && await QueueAsync(original);
            }

            if (existing is not null && !(existing.HasEnded && restarts))
            {
                // A termination can be waiting, so the workflow's queue decides.
                await markers.CheckAsync(location, existing, ct);
                var isInDoubt =
                    markers.IsInDoubt(location, existing) && message.Options.Delay <= TimeSpan.Zero;
                var queued = isInDoubt
                    ? original
                    : WorkflowMessage.AfterStop(message, commits.NowMs);
                return (restarts || isInDoubt) && mayQueue && await QueueAsync(queued);
            }

            commit = location.IfUnchanged();
            run = location.Status is null ? run : await location.RestartedAsync(commits.Now, ct);
        }

        return true;

        ValueTask<bool> QueueAsync(Message start) =>
            workflows.TryCommitAsync(
                location.Directory,
                new() { Transaction = within },
                [start],
                ct,
                sender
            );

        async ValueTask<Workflow?> FindTerminatingAsync(long untilMs) =>
            await workflows.FindStoredAsync(address, id, ct) is { } found
            && await location.IsTerminatingAsync(found, ct)
                ? found.HasEnded || commits.NowMs < untilMs
                    ? found
                    : throw new TimeoutException(
                        $"The workflow '{found.Id}' of '{address}' was not restarted, because its "
                            + "termination has not run. Check its dead letters, or terminate the "
                            + "workflow again."
                    )
                : null;
    }

    /// <summary>Assigns an id to a run and sends its start. Returns false after a conflict.</summary>
    private async ValueTask<bool> TryBeginAsync(
        Commit commit,
        WorkflowLocation location,
        Workflow run,
        Message start,
        WorkContext sender,
        ISharedTransaction? within,
        CancellationToken ct
    )
    {
        var home = run.HomeIn(location.Layout);
        start = start with { Home = home };
        var tagged = WorkTags.In(start.Options.Baggage).Over(sender);
        run = run with
        {
            Context = tagged.Lasting.Named(start.Options.FairnessKey).For(run.Key),
            InputHash = ReusedIds.HashOf(start.Payload),
        };
        List<Message> messages = [start];
        var isDelayed = start.Options.Delay > TimeSpan.Zero;
        var isRestart = run.WaitsFor is [WorkflowRecords.Restarting];
        if (isDelayed || isRestart)
        {
            run = run with { IsReserved = true };
            messages[0] = start with { Request = WorkflowMessage.StartOf(run.CreatedAt).Encode() };
            if (isDelayed && (isRestart || home != location.Directory))
            {
                // Lists show a workflow when its first message has stored the status in its partition.
                // That message also follows all those to the ended run. Revisions cannot tell the messages
                // of the two runs apart after a repartitioning.
                messages.Add(
                    WorkflowMessage
                        .Control(
                            $"{run.Function}",
                            run.Id,
                            WorkflowInputKind.Wake,
                            run.CreatedAt.ToUnixTimeMilliseconds()
                        )
                        .WithId(run.StoredId) with
                    {
                        Home = home,
                    }
                );
            }
        }

        location.Assign(commit, run, location.Layout.Epoch).Transaction = within;
        if (!await workflows.TryCommitAsync(location.Directory, commit, messages, ct, sender))
        {
            return false;
        }

        if (location.IsLeftBehindBy(run))
        {
            // If this commit is rejected, the ended run stays in lists until it expires.
            await commits.CommitQuietlyAsync(
                location.Home,
                location.Replace(null),
                CancellationToken.None
            );
        }

        return true;
    }
}
