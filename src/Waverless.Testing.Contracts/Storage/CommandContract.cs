using Waverless.Kv;

namespace Waverless.Testing.Contracts.Storage;

/// <summary>Commits with the same command id are applied once.</summary>
internal sealed class CommandContract : StorageContract
{
    [Case]
    public async Task A_repeated_command_returns_the_first_result_and_changes_nothing()
    {
        var first = await IncrementAsync(new CommandId(7, 1), "1");
        await PutAsync("k", "2");
        Assert.Equal(first, await IncrementAsync(new CommandId(7, 1), "again"));
        Assert.Equal("2", await GetAsync("k"));
    }

    [Case]
    public async Task A_repeated_command_is_recognised_after_a_restart()
    {
        var first = await IncrementAsync(new CommandId(7, 1), "1");
        await ReopenAsync();
        Assert.Equal(first, await IncrementAsync(new CommandId(7, 1), "again"));
        Assert.Equal("1", await GetAsync("k"));
    }

    [Case]
    public async Task Commands_of_different_clients_with_the_same_number_are_both_applied()
    {
        await IncrementAsync(new CommandId(7, 1), "1");
        await IncrementAsync(new CommandId(8, 1), "2");
        Assert.Equal("2", await GetAsync("k"));
    }

    [Case]
    public async Task A_command_whose_condition_failed_can_be_retried()
    {
        var commit = new Commit();
        commit.RequirePresent("k"u8);
        commit.Put("k"u8, "2"u8);
        commit.Stamp(new CommandId(7, 1), 0, 0);
        Assert.Equal(
            CommitStatus.ConditionFailed,
            (await Engine.CommitAsync(P, commit, Ct)).Status
        );
        await PutAsync("k", "1");
        Assert.True((await Engine.CommitAsync(P, commit, Ct)).IsCommitted);
    }

    [Case]
    public async Task Commands_may_arrive_out_of_order()
    {
        await IncrementAsync(new CommandId(7, 3), "3");
        await IncrementAsync(new CommandId(7, 2), "2");
        Assert.Equal("2", await GetAsync("k"));
        Assert.Equal(1u, (await IncrementAsync(new CommandId(7, 3), "x")).Revision.Number);
    }

    [Case]
    public async Task A_command_too_old_to_deduplicate_returns_Unknown_and_is_not_applied()
    {
        RequireBuiltIn();
        for (ulong i = 1; i <= 200; i++)
        {
            await IncrementAsync(new CommandId(7, i), $"{i}");
        }

        var late = await IncrementAsync(new CommandId(7, 1), "late");
        Assert.Equal(CommitStatus.Unknown, late.Status);
        Assert.Equal("200", await GetAsync("k"));
    }

    [Case]
    public async Task The_latest_of_many_clients_is_still_deduplicated_after_a_restart()
    {
        for (ulong client = 1; client <= 600; client++)
        {
            await IncrementAsync(new CommandId(client, 1), $"{client}");
        }

        await ReopenAsync();
        var repeated = await IncrementAsync(new CommandId(600, 1), "again");
        Assert.Equal(600u, repeated.Revision.Number);
        Assert.Equal("600", await GetAsync("k"));
    }

    private ValueTask<CommitResult> IncrementAsync(CommandId id, string value) =>
        CommitAsync(c =>
        {
            c.Put("k"u8, B(value));
            c.Stamp(id, 0, 0);
        });
}
