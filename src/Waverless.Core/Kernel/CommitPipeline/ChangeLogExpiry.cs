using Waverless.Concurrency;

namespace Waverless.Kv;

/// <summary>Periodically removes old commits from the change logs of this node's partitions.</summary>
internal sealed class ChangeLogExpiry : IDisposable
{
    private static readonly WorkKind Work = new(
        "change_log_expiry",
        "Removing old commits from",
        "Earlier values of keys stay longer."
    );

    private const int PassesPerRetention = 8;

    private static readonly TimeSpan FirstDelay = TimeSpan.FromMinutes(1);

    private readonly CommitPipeline _commits;
    private readonly BackgroundTasks _tasks;
    private readonly TimeSpan _retention;
    private readonly ITimer _timer;
    private bool _isRunning;

    public ChangeLogExpiry(
        CommitPipeline commits,
        BackgroundTasks tasks,
        NodeReadiness ready,
        TimeSpan retention
    )
    {
        _commits = commits;
        _tasks = tasks;
        _retention = retention;
        _timer = tasks.CreateTimer(() =>
        {
            if (ready.IsReady && !tasks.IsStopping && !Interlocked.Exchange(ref _isRunning, true))
            {
                tasks.Start(RunAsync);
            }
        });
        var interval = new TimeSpan(
            Math.Min(retention.Ticks / PassesPerRetention, TimeSpan.TicksPerHour)
        );
        _timer.Change(interval < FirstDelay ? interval : FirstDelay, interval);
    }

    public void Dispose() => _timer.Dispose();

    private async Task RunAsync()
    {
        try
        {
            var untilMs = Math.Max(0, _tasks.NowMs - (long)_retention.TotalMilliseconds);
            var erasure = new Erasure(ErasureStep.OldChanges, default, (ulong)untilMs);
            var partitions = _commits
                .Engine.Partitions.OrderBy(id => id.App, StringComparer.Ordinal)
                .ThenBy(id => id.Number);
            string? failure = null;
            foreach (var partition in partitions.TakeWhile(_ => !_tasks.IsStopping))
            {
                var result = await _commits.CommitQuietlyAsync(
                    partition,
                    erasure.ToCommit(),
                    default
                );

                // An unavailable partition is moving, or reports its own failure.
                if (!result.IsCommitted && result.Rejection != CommitRejection.Unavailable)
                {
                    failure = $"{partition}: {result.Reason}";
                }
            }

            _tasks.Health.Report(Work, "the change log", failure);
        }
        finally
        {
            Volatile.Write(ref _isRunning, false);
        }
    }
}
