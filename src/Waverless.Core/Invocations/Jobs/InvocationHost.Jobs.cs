using System.Text;
using Waverless.Apps;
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
                HideIfSecret(result)
            );
        }
    }

    /// <summary>
    /// Marks a whole result as sensitive if it repeats a sensitive input outside the marked fields. The
    /// input is no longer known when an operator reads the result.
    /// </summary>
    private InvocationResult HideIfSecret(in InvocationResult result)
    {
        if (Function.Sensitive is not { } fields)
        {
            return result;
        }

        var masked = fields.ApplyToResponse(new(result.Body), result.ContentType, [], int.MaxValue);
        var text = Encoding.UTF8.GetString(masked.Bytes.Span);
        return WithoutSecrets(text) == text
            ? result
            : result with
            {
                Head = (result.Head ?? new ResponseHead(200, [])).WithSensitive([
                    FunctionManifest.WholeResponse,
                ]),
            };
    }
}
