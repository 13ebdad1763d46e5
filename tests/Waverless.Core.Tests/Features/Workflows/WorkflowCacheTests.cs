namespace Waverless.Workflows;

public sealed class WorkflowCacheTests
{
    [Fact]
    public void The_cache_evicts_the_oldest_workflow_of_any_function_at_its_count()
    {
        var cache = new WorkflowCache(long.MaxValue);
        WorkflowDefinition[] functions = [new(null!, 0), new(null!, 0)];
        for (var number = 0; number <= WorkflowCache.WorkflowsMax; number++)
        {
            cache.Put(functions[number % 2], $"{number}", new(default, "", new("f", ""), []), 1);
        }

        Assert.Null(cache.Take(functions[0], "0"));
        Assert.NotNull(cache.Take(functions[1], "1"));
    }

    [Fact]
    public void Turns_of_many_functions_hold_at_most_twice_the_budget_and_the_others_follow()
    {
        var cache = new WorkflowCache(100);
        var shares = Enumerable
            .Range(0, 50)
            .Select(_ => new TurnShare(cache, new(null!, 0)))
            .ToList();
        var waits = shares.ConvertAll(share => cache.HoldAsync(share, 50));

        for (var ended = 0; ended < shares.Count; ended++)
        {
            Assert.Equal(Math.Min(ended + 4, shares.Count), waits.Count(wait => wait.IsCompleted));
            shares[ended].Release();
        }
    }

    [Fact]
    public void Steps_wait_while_too_many_histories_wait_for_their_commits()
    {
        var cache = new WorkflowCache(100);
        TurnShare[] shares = [new(cache, new(null!, 0)), new(cache, new(null!, 0))];
        cache.BeginCommit(shares[0], 60);
        Assert.Null(cache.WhenCommitted());

        cache.BeginCommit(shares[1], 60);
        var committed = cache.WhenCommitted()!.Task;
        Assert.False(committed.IsCompleted);
        shares[0].Release();

        Assert.True(committed.IsCompleted);
    }
}
