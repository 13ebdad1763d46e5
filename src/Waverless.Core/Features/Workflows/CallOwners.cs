using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Sends the outcomes of calls to their workflows, and ends the calls that were revoked.</summary>
/// <remarks>A step number is never used again.</remarks>
internal sealed class CallOwners(CommitPipeline commits, JobRecords records) : IOutcomeOwner
{
    public const string StoppedText = "The workflow no longer needed this step.";

    public static string NameOf(string app, string id) => $"workflow/{app}/{id}";

    public bool WatchesAttempts => false;

    public bool Owns(PendingEvent pending) => pending.Job?.Caller is not null;

    public string? NameOf(PendingEvent pending) =>
        NameOf(pending.Job!.Caller!.Workflow.App, pending.Job!.Caller!.Id);

    // If the store is full, the call still runs.
    public async ValueTask<InvocationResult?> StartAsync(
        FunctionLane lane,
        PendingEvent pending,
        FunctionAddress function
    )
    {
        var commit = new Commit { Ownership = lane.Partition.Ownership };
        if (pending.MayHaveDuplicate)
        {
            commit.RequireEvent(lane.Utf8Function, pending.State, pending.Position);
        }

        commit.Put(pending.Job!.Caller!.AttemptKeyOf(pending.Record), default, KeyArea.System);
        await commits.SystemCommits.CommitAsync(lane.Partition.Id, commit, CancellationToken.None);
        pending.HasFailed = false;
        return null;
    }

    public void Retry(in EventChange change, EventRecord record, long dueMs)
    {
        var caller = change.Event.Job!.Caller!;
        caller.EndAttempt(change.Commit, record);

        // A throttled call is stored again with the same number of failed attempts.
        if (
            record.Attempt == OpenSteps.FailingErrorsMin
            && record.Attempt > change.Event.Record.Attempt
        )
        {
            var header = FailingCallMessage.Of(caller.Step).Encode();
            caller.Send(
                change.Commit,
                change.Lane.Partition.Id,
                header,
                default,
                record,
                commits.NowMs
            );
        }
    }

    public void Bury(in EventChange change, DeadLetter letter)
    {
        // The workflow keeps waiting for a parked call.
        if (!letter.IsParked)
        {
            records.Failed(change, letter);
        }
    }

    public InvocationResult? Complete(
        in EventChange change,
        FunctionAddress function,
        in InvocationResult result
    ) => records.Complete(change, function, result);

    public async ValueTask<Commit?> FindEndAsync(FunctionLane lane, PendingEvent pending)
    {
        var caller = pending.Job!.Caller!;
        if (!commits.Catalog.Apps.TryGetValue(caller.Workflow.App, out var app))
        {
            return null;
        }

        var location = new WorkflowLocation(
            commits.Engine,
            app.Partitions,
            caller.Workflow,
            caller.Id
        );
        var status = (await location.ReadAsync(default)).Status;
        if (status?.HasRevoked(caller.Step) != true)
        {
            return null;
        }

        // An interrupted attempt may have taken effect, and only its result leads to a compensation.
        var (commit, attempt) = (new Commit(), caller.AttemptKeyOf(pending.Record));
        if (
            await new RecordReader(commits.Engine, lane.Partition.Id).ReadEntryAsync(attempt)
            is not null
        )
        {
            if (!status.HasEnded && !pending.HasFailed)
            {
                return null;
            }

            commit.Delete(attempt, KeyArea.System);
        }

        // A repartitioning can have moved the workflow since its call.
        var current = caller with
        {
            Partition = location.Home.Number,
        };
        current.Reply(
            commit,
            lane.Partition.Id,
            hasSucceeded: false,
            null,
            Encoding.UTF8.GetBytes(StoppedText),
            pending.Record,
            commits.NowMs
        );
        return commit;
    }
}
