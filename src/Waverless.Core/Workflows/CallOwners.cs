using System.Text;
using Waverless.Events;
using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Ends the calls that their workflows have revoked. A step number is never used again.</summary>
internal sealed class CallOwners(CommitPipeline commits) : IEventOwner
{
    public const string StoppedText = "The workflow no longer needed this step.";

    public static string NameOf(string app, string id) => $"workflow/{app}/{id}";

    public string? NameOf(PendingEvent pending) =>
        pending.Job?.Caller is { } caller && commits.Behaviors.StrictCancellation
            ? NameOf(caller.Workflow.App, caller.Id)
            : null;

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
