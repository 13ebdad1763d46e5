namespace Waverless.Testing.Contracts.Databases;

/// <summary>Cases that kill hosts.</summary>
internal sealed class Kills : DatabaseCases
{
    private static readonly string[] Places = ["job", "message", "timer", "step"];

    [Case]
    public async Task Jobs_timers_workflows_and_keys_survive_the_loss_of_all_hosts_and_folders()
    {
        var first = await StartAsync(holds: true);
        var job = await AskAsync(first, "postpone");
        await WaitForRowAsync(first, $"billed {await OrderAsync(first, OrderApp.Waiting)}");
        foreach (var place in Places)
        {
            await OrderHeldAsync(first, place);
        }

        // The kill follows this commit at once.
        await OrderAsync(first, "job");
        var next = await ReplaceAllAsync();

        Assert.Equal("job True, timer True", await AskAsync(next, $"postponed {job}"));
        var rows = await ReadRowsAsync(next);
        var workflow = rows.Single(row => row.StartsWith("workflow", StringComparison.Ordinal));
        Assert.Equal("True", await AskAsync(next, $"approve {workflow.Split(' ')[1]}"));
        await ExpectExactAsync(next);
    }

    [Case]
    public async Task The_work_of_a_killed_host_continues_on_another_host()
    {
        var victim = await StartAsync(holds: true);
        var other = await StartAsync();

        // The last run has an open transaction, which can lock the whole database.
        foreach (var place in Places.Append("save"))
        {
            await OrderHeldAsync(victim, place);
        }

        await victim.KillAsync();
        await ExpectExactAfterReloadAsync(other);
    }

    [Case]
    public async Task Rows_keys_and_messages_commit_together_once_under_random_kills()
    {
        HostProcess[] hosts = [await StartAsync(), await StartAsync()];
        await UnderLoadAsync(async () =>
        {
            for (var round = 0; round < 4; round++)
            {
                await LetWorkAsync();
                var index = Faults.Next(hosts.Length);
                await hosts[index].KillAsync();
                var folder = Faults.Next(2) == 0 ? hosts[index].Folder : null;
                hosts[index] = await StartAsync(folder: folder);

                // Without this wait, each kill would precede the takeover after the previous kill.
                await WaitForRowAsync(hosts[index], $"filed {await OrderAsync(hosts[index])}");
            }
        });
        await ExpectExactAfterReloadAsync(hosts[0]);
    }
}
