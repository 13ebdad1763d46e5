using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Processes.Support;

namespace Waverless.Processes.Instances;

/// <summary>Concurrent callers share one process.</summary>
public sealed class SharedInstanceTests
{
    [Fact]
    public async Task A_start_whose_caller_has_cancelled_does_not_block_disposal()
    {
        for (var round = 0; round < 2_000; round++)
        {
            var instance = Share(new Source { IsSlow = true });
            await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
                await instance.EnterAsync(new CancellationToken(canceled: true))
            );
            await instance.DisposeAsync();
        }
    }

    [FullRunFact]
    public async Task Trimming_does_not_stop_a_process_during_startup_optimization()
    {
        var source = new Source { IsCurious = true };
        await using var instance = Share(source);
        var process = await instance.EnterAsync(TestContext.Current.CancellationToken);
        process.Users.Exit();
        await source.IsLearning.Task;

        await instance.TrimAsync();

        Assert.False(process.IsStopping);
        source.HasLearned.SetResult();
    }

    private static SharedInstance Share(Source source) =>
        new(
            "tested",
            source,
            new ProcessOptions { StopTimeout = TimeSpan.Zero },
            TimeProvider.System,
            NullLogger.Instance
        );

    private sealed class Source : IInstanceSource
    {
        /// <summary>Whether processes never become ready.</summary>
        public bool IsSlow { get; init; }

        public bool IsCurious { get; init; }

        public TaskCompletionSource IsLearning { get; } = new();

        public TaskCompletionSource HasLearned { get; } = new();

        public async Task<ProcessInstance> StartAsync(CancellationToken ct)
        {
            await Task.Delay(IsSlow ? Timeout.Infinite : 0, ct);
            return SleepingProcess.Behind(new RecordingChannel().Connect());
        }

        public bool CanOptimize(ProcessInstance idle) => IsCurious && !IsLearning.Task.IsCompleted;

        public async Task<ProcessInstance> OptimizeAsync(ProcessInstance idle, CancellationToken ct)
        {
            IsLearning.SetResult();
            await HasLearned.Task.WaitAsync(ct);
            idle.Kill();
            return await StartAsync(ct);
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
