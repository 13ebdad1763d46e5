using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Invocations;

internal sealed partial class InvocationHost : IJobHost
{
    private JobProgress? _progress;

    /// <summary>
    /// The job that this invocation ends, or null if there is none. The job's status must be written
    /// in the same commit that completes the event.
    /// </summary>
    private JobTag? EndedJob => Call.Window?.Succeeded(0) != false ? JobTag.Of(Call.Event) : null;

    public JobId NewJobId(string function, JobOptions options) =>
        JobMessage.NewId(
            runner.Commits.Catalog,
            runner.Commits.Jobs,
            Function.Address.App,
            function,
            options
        );

    public void ReportProgress(double value, string? text)
    {
        if (JobTag.Of(Call.Event) is not { Caller: null } tag)
        {
            return;
        }

        var fresh = new JobProgress(runner.Jobs, new JobId(tag.Key, Call.Home), Call.Attempt);
        var progress = Interlocked.CompareExchange(ref _progress, fresh, null) ?? fresh;
        progress.Report(
            double.IsNaN(value) ? 0 : Math.Clamp(value, 0, 1),
            text is null ? null : JobLimits.Truncate(WithoutSecrets(text))
        );
    }

    private void AppendJob(Commit commit, in InvocationResult result)
    {
        if (EndedJob is { } tag)
        {
            if (JobRecords.ValidateResult(Call.Address, tag, result) is { } tooLarge)
            {
                throw new InvocationRefusedException(tooLarge.Status, tooLarge.Error!);
            }

            runner.Commits.Jobs.Succeeded(
                commit,
                Call.Home,
                Call.Address.Function,
                Call.Event!,
                tag,
                TimeSpan.FromMicroseconds(MicrosSinceBegin),
                _progress?.Last,
                result
            );
        }
    }
}
