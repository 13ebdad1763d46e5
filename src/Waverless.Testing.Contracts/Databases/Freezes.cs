namespace Waverless.Testing.Contracts.Databases;

/// <summary>Cases that stop a host with SIGSTOP, and continue it after its lease has expired.</summary>
internal sealed class Freezes : DatabaseCases
{
    /// <summary>Longer than a takeover. A host that is frozen with a lock can prevent the takeover.</summary>
    private static readonly TimeSpan FreezeTime = TimeSpan.FromSeconds(12);

    public override Task SetUpAsync(ContractSuite suite)
    {
        SkipUnless(!OperatingSystem.IsWindows(), "Windows has no signal that freezes a process.");
        return base.SetUpAsync(suite);
    }

    [Case]
    public async Task A_frozen_host_is_taken_over_and_then_neither_writes_nor_serves_stale_keys()
    {
        var victim = await StartAsync(holds: true);
        var other = await StartAsync();
        var id = await OrderHeldAsync(victim, "job");
        var group = OrderApp.GroupOf(id);
        await AskAsync(victim, $"count {group}");
        await FreezeWithoutLockAsync(victim, other);

        await WaitForRowAsync(other, $"filed {id}");
        await OrderAsync(other, group: group);
        await ExpectExactAsync(other);
        var count = await AskAsync(other, $"count {group}");

        // The host finds both commands as soon as it continues.
        var read = victim.SendAsync($"count {group}", Ct);
        var release = victim.SendAsync("release", Ct);
        await victim.ThawAsync();
        await release;
        var value = await read;
        Require(
            IsError(value) || value == count ? null : $"The host read {value} instead of {count}."
        );
        await OrderAsync(victim, group: group);
        await ExpectExactAfterReloadAsync(victim);
    }

    [Case]
    public async Task A_host_that_is_frozen_after_a_save_duplicates_no_rows()
    {
        var victim = await StartAsync(holds: true);
        var other = await StartAsync();
        await OrderHeldAsync(victim, "save");
        await victim.FreezeAsync();
        await Task.Delay(FreezeTime, Ct);
        var release = victim.SendAsync("release", Ct);
        await victim.ThawAsync();
        await release;
        await OrderAsync(victim);
        await ExpectExactAfterReloadAsync(other);
    }

    [Case]
    public async Task Rows_keys_and_messages_commit_together_once_under_random_freezes()
    {
        HostProcess[] hosts = [await StartAsync(), await StartAsync()];
        await UnderLoadAsync(async () =>
        {
            for (var round = 0; round < 3; round++)
            {
                await LetWorkAsync();
                var victim = hosts[Faults.Next(hosts.Length)];
                await victim.FreezeAsync();

                // The first freeze can end before, during or after the takeover.
                await Task.Delay(round == 0 ? FreezeTime * Faults.NextDouble() : FreezeTime, Ct);
                await victim.ThawAsync();
                await WaitForRowAsync(victim, $"filed {await OrderAsync(victim)}");
            }
        });
        await ExpectExactAfterReloadAsync(hosts[0]);
    }

    /// <summary>Freezes a host at a moment at which it does not have SQLite's only write lock.</summary>
    private async Task FreezeWithoutLockAsync(HostProcess victim, HostProcess other)
    {
        var probes = 0;
        await WaitAsync(async () =>
        {
            await victim.FreezeAsync();
            var write = other.SendAsync($"row {probes++}", Ct);
            if (await Task.WhenAny(write, Task.Delay(2000, Ct)) == write && !IsError(await write))
            {
                return null;
            }

            await victim.ThawAsync();
            await write;
            return "A frozen host without a transaction blocks the writes of other hosts.";
        });
    }
}
