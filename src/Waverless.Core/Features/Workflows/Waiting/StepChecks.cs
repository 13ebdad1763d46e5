using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Finds the workflows that wait for limits by their checks, which are delayed messages.</summary>
internal sealed class StepChecks(StepBacklog steps, EventParts parts, bool hasHostLimits)
    : IWaitingWork
{
    private const int PageMax = 128;
    private const int PageBytesMax = 1024 * 1024;

    public int Count => steps.Count;

    public bool AppliesTo(DeployedFunction function) => function.Manifest.IsWorkflow;

    public int CountOf(FunctionAddress function, string key) => steps.CountOf(function, key);

    public List<WaitingGroup> Describe(FunctionAddress function) => steps.Describe(function);

    public bool TryExplain(FunctionAddress function, PendingEvent stored, out FlowWait? wait)
    {
        var check = Of(stored);
        wait = check is var (id, dueMs) ? steps.Explain(function, id, dueMs) : null;
        return check is not null;
    }

    /// <summary>Resumes the workflows whose tickets were lost in a restart or a move.</summary>
    /// <remarks>The checks stay stored, so they still resume the workflows if this fails.</remarks>
    public void Recover(OwnedPartition partition, FunctionAddress function)
    {
        // Steps can use only the limits that the host declares.
        if (
            hasHostLimits
            && (
                !parts.Catalog.Current.TryFind(function.App, function.Function, out var found)
                || AppliesTo(found)
            )
        )
        {
            parts.Tasks.Start(() => ResumeAsync(partition, function));
        }
    }

    /// <summary>Returns the workflow and the due time of a check. Null for any other event.</summary>
    private static (string Id, long DueMs)? Of(PendingEvent pending) =>
        pending.State == EventState.Delayed
        && WorkflowInput.Of(pending.Record) is { Kind: WorkflowInputKind.Wake, Step: > 0 } check
            ? (Encoding.UTF8.GetString(pending.Record.OrderingKey.Span), check.Step)
            : null;

    private async Task ResumeAsync(OwnedPartition partition, FunctionAddress address)
    {
        var (name, nowMs) = (Encoding.UTF8.GetBytes(address.Function), parts.NowMs);
        var after = new EventPosition(nowMs, 0, 0, 0);
        while (after.DueMs <= nowMs + StepQueues.CheckDelayMsMax && !partition.IsStopped)
        {
            EventPage page;
            try
            {
                page = await parts.Records.ReadAsync(
                    partition.Id,
                    address.Function,
                    EventState.Delayed,
                    after,
                    new(PageMax, PageBytesMax),
                    CancellationToken.None
                );
            }
            catch (StorageException failure)
            {
                Events.Log.ReadFailed(parts.Logger, failure, partition.Id);
                return;
            }

            var commit = new Commit { Ownership = partition.Ownership };
            foreach (var pending in page.Events)
            {
                // A resumed workflow stores another check, which must not resume it again.
                if (
                    Of(pending) is { } check
                    && pending.Record.CreatedMs <= nowMs
                    && !steps.Contains(address, check.Id)
                )
                {
                    commit.AddEvent(
                        EventCondition.Always,
                        default,
                        target: null,
                        name,
                        EventState.Ready,
                        0,
                        pending.Position.Priority,
                        pending.Record with
                        {
                            Source = null,
                        }
                    );
                }
            }

            if (
                (
                    commit.OperationCount > 0
                    && !await parts.Records.CommitAsync(partition.Id, commit)
                ) || page.IsLast
            )
            {
                return;
            }

            after = page.Last;
        }
    }
}
