using Microsoft.Extensions.DependencyInjection;
using Waverless.EndToEnd.Guides;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.EndToEnd.Failures;

/// <summary>Retries of events that fail in <c>ForEachAsync</c>.</summary>
public sealed class BatchErrorClassTests
{
    [Theory]
    [InlineData(InvocationStatus.PermissionDenied, 1)]
    [InlineData(InvocationStatus.BadPayload, 1)]
    [InlineData(InvocationStatus.TooLarge, 1)]
    [InlineData(InvocationStatus.Failed, 2)]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public async Task A_permanent_error_is_not_retried(InvocationStatus status, int attempts)
    {
        var calls = 0;
        await using var host = await GuideHost.StartAsync(waverless =>
            waverless.AddFunction(
                "shop/f",
                async (FunctionContext context) => await context.ForEachAsync(_ => Refuse()),
                f => f.OnMessage().Batch(10, TimeSpan.FromMilliseconds(20)).Retry(attempts: 2)
            )
        );

        await host.Store("shop")
            .CommitAsync(new KvBatch().Enqueue("f", "a"u8))
            .EnsureCommittedAsync();

        await host.DeadLettersAsync("shop", 1);
        Assert.Equal(attempts, calls);

        ValueTask Refuse()
        {
            Interlocked.Increment(ref calls);
            return ValueTask.FromException(new InvocationRefusedException(status, "Refused."));
        }
    }
}
