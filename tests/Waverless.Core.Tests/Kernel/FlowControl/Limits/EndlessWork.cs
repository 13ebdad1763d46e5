using System.Collections.Immutable;
using Waverless.Simulation;

namespace Waverless.Flow.Limits;

/// <summary>A function with an endless backlog, which asks again as soon as it has a permit.</summary>
internal sealed class EndlessWork(
    SimLoop loop,
    Limiter limiter,
    params ImmutableArray<LimitUse> uses
) : ILimitWaiter
{
    public string Key { get; init; } = "key";

    public TimeSpan RunTime { get; init; }

    public Func<TimeSpan>? StartDelay { get; init; }

    public Receiver? Receiver { get; init; }

    public Action<LimitPermit>? Report { get; init; }

    public int Runs { get; private set; }

    public EndlessWork Start()
    {
        limiter.Parts.Tasks.Start(() =>
        {
            Wake();
            return Task.CompletedTask;
        });
        return this;
    }

    public void Wake()
    {
        while (limiter.TryAcquire(uses, Key, this, this, out var permit, out _))
        {
            if (StartDelay is null)
            {
                Begin(permit);
            }

            limiter.Parts.Tasks.Start(async () =>
            {
                if (StartDelay is not null)
                {
                    await loop.DelayAsync(StartDelay());
                    Begin(permit);
                }

                await loop.DelayAsync(RunTime);
                Report?.Invoke(permit);
                permit.Release();
            });
        }
    }

    private void Begin(LimitPermit permit)
    {
        permit.Begin();
        Runs++;
        Receiver?.Arrive(Key, uses[0].Cost, RunTime);
    }
}

internal static class LimiterExtensions
{
    public static async Task<(LimitPermit? Permit, FlowWait Wait)> CallAsync(
        this Limiter limiter,
        string? key = null,
        int cost = 1,
        string limit = "api"
    )
    {
        var result = await limiter.AcquireAsync(
            [new(limit, cost)],
            key,
            TimeSpan.Zero,
            CancellationToken.None
        );
        result.Permit?.Begin();
        return result;
    }

    /// <summary>Makes concurrent calls, and returns the number that were admitted.</summary>
    public static async Task<int> BurstAsync(this Limiter limiter, int calls, string? key = null)
    {
        var admitted = 0;
        foreach (
            var call in Enumerable.Range(0, calls).Select(_ => limiter.CallAsync(key)).ToList()
        )
        {
            var (permit, _) = await call;
            admitted += permit is null ? 0 : 1;
            permit?.Release();
        }

        return admitted;
    }
}
