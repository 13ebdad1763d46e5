namespace Waverless.Testing.Contracts.Databases;

/// <summary>Cases with values of 1 MiB, which is the largest size.</summary>
internal sealed class Sizes : DatabaseCases
{
    /// <summary>The commit exceeds the default packet of MariaDB, which has 16 MiB.</summary>
    private const int LargeCount = 20;

    [Case]
    public async Task Commits_of_20_MiB_by_a_host_and_by_a_function_survive_a_reload()
    {
        var host = await StartAsync();
        await AskAsync(host, $"commit 1 {LargeCount}");
        var job = await host.SendAsync($"fill 2 {LargeCount}", Ct);
        Require(IsError(job) ? "The job was not enqueued." : null);
        await WaitForRowAsync(host, "filled 2");
        await OrderAsync(host);

        var next = await ExpectExactAfterReloadAsync(host);
        Assert.Equal("", await AskAsync(next, $"compare 1 {LargeCount}"));
        Assert.Equal("", await AskAsync(next, $"compare 2 {LargeCount}"));
    }

    [Case]
    public async Task Data_survives_reloads_between_checkpoints()
    {
        // A checkpoint is due after 4 MiB of log. All large values are in one partition.
        var host = await StartAsync();
        var commits = 0;
        for (var round = 0; round < 2; round++)
        {
            for (var index = 0; index < 14; index++)
            {
                await AskAsync(host, $"commit {commits++} 1");
                await OrderAsync(host);
            }

            host = await ExpectExactAfterReloadAsync(host);
            for (var seed = 0; seed < commits; seed++)
            {
                Assert.Equal("", await AskAsync(host, $"compare {seed} 1"));
            }
        }
    }
}
