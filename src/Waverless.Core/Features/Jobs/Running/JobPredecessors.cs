using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Jobs;

/// <summary>
/// Keeps a job from running until the job in its <see cref="JobOptions.After"/> has succeeded.
/// </summary>
/// <remarks>
/// The waiting job checks its predecessor. The predecessor can be in any partition, and its commits stay the
/// same, so other jobs pay nothing for this option.
/// </remarks>
internal sealed class JobPredecessors(NodeJobs jobs, JobRecords records) : IPlugin
{
    /// <summary>Ratio of the time that a job has waited to the delay before its next check.</summary>
    private const int AgesPerDelay = 10;

    /// <summary>
    /// Returns null if a job may run. Otherwise, returns the result that delays or fails it.
    /// </summary>
    public async ValueTask<InvocationResult?> CheckAsync(EventRecord record, string predecessor)
    {
        Job? job;
        try
        {
            job = await jobs.FindAsync(predecessor);
        }
        catch (StorageException failure)
        {
            return InvocationResult.Fail(InvocationStatus.Unavailable, failure.Message);
        }

        var subject = $"This job runs after the job '{predecessor}'";
        return job?.State switch
        {
            JobState.Succeeded => null,

            // This failure is retried, because the predecessor can still be on its way to its partition.
            null => InvocationResult.Fail(
                InvocationStatus.Cancelled,
                $"{subject}, which does not exist or whose status is no longer kept."
            ),
            JobState.Failed => InvocationResult.Fail(
                InvocationStatus.NotCallable,
                $"{subject}, which has failed. Retry that job first."
            ),
            JobState.Cancelled => InvocationResult.Fail(
                InvocationStatus.NotCallable,
                $"{subject}, which was cancelled."
            ),
            _ => Throttle.FromMs(DelayMsOf(record), isRequested: false).ToResult(),
        };
    }

    // The next check must come before the status of the predecessor expires.
    private double DelayMsOf(EventRecord record) =>
        Math.Min(
            (records.NowMs - record.CreatedMs) / AgesPerDelay,
            Math.Min(
                JobLimits.PredecessorDelayMax.TotalMilliseconds,
                records.Retention.TotalMilliseconds / 2
            )
        );
}
