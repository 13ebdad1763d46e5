using Waverless.Concurrency;
using Waverless.Kv;

namespace Waverless.Jobs;

/// <summary>
/// Stores the progress that one attempt of a job reports. Frequent reports are combined. The commit
/// that ends the job contains the last report. Thread-safe.
/// </summary>
internal sealed class JobProgress(JobRuns runs, JobId id, int attempt)
{
    private readonly Lock _lock = new();
    private (double Value, string? Text)? _pending;
    private (double Value, string? Text)? _last;
    private bool _isWriting;

    /// <summary>The last progress report. Null if there is none.</summary>
    public (double Value, string? Text)? Last
    {
        get
        {
            lock (_lock)
            {
                return _last;
            }
        }
    }

    public void Report(double value, string? text)
    {
        lock (_lock)
        {
            _pending = _last = (value, text);
            runs.Report(id, _pending.Value);
            if (_isWriting)
            {
                return;
            }

            _isWriting = true;
        }

        runs.Tasks.Start(WriteAsync);
    }

    // A write fails if the attempt has ended. Later reports have no effect, because _isWriting stays set.
    private Task<bool> WriteAsync() =>
        new BackgroundLoop(runs.Tasks.Delays, JobLimits.ProgressInterval).RunAsync(async () =>
            Take() is { } report && await TryWriteAsync(report.Value, report.Text)
                ? Round.Later
                : Round.Done
        );

    private (double Value, string? Text)? Take()
    {
        lock (_lock)
        {
            var latest = _pending;
            _pending = null;
            _isWriting = latest is not null;
            return latest;
        }
    }

    /// <summary>Stores a progress report. Returns false if the attempt has ended.</summary>
    private async ValueTask<bool> TryWriteAsync(double value, string? text)
    {
        while (!runs.Tasks.IsStopping)
        {
            Job? job;
            ulong number;
            try
            {
                (job, number) = await runs.ReadAsync(id, CancellationToken.None);
            }
            catch (StorageException)
            {
                // Skip this report while the partition is unavailable. A later report replaces it.
                return true;
            }

            if (job is not { State: JobState.Running } || job.Attempts != attempt)
            {
                return false;
            }

            var changed = job with { Progress = value, ProgressText = text };
            var result = await runs.ChangeAsync(id, number, changed, CancellationToken.None);
            if (result.Status != CommitStatus.ConditionFailed)
            {
                return true;
            }
        }

        return false;
    }
}
