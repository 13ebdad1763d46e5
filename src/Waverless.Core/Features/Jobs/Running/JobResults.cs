using Waverless.Invocations;

namespace Waverless.Jobs;

/// <summary>Writes the status of a job in the commit that completes the job's event.</summary>
internal sealed class JobResults(JobRuns jobs, JobRecords records) : ICommitPlugin
{
    public required JobQueue Queue { get; init; }

    public JobRecords Records => records;

    public void Enlist(InvocationRun run)
    {
        if (run.KeepsResult)
        {
            JobOf(run).Ended = JobTag.Of(run.Call.Event);
        }
    }

    public InvocationJob JobOf(InvocationRun run) =>
        run.Find<InvocationJob>() ?? run.Attach(new InvocationJob(run, jobs, records));
}
