using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.EntityFrameworkCore.Support;
using Waverless.Kv;
using Waverless.OutboxNode;
using Waverless.Runtime;
using Waverless.Workflows;
using static Waverless.EntityFrameworkCore.Support.Shop;

namespace Waverless.EntityFrameworkCore;

/// <summary>Rows have no snapshot, so a run that uses SQL depends on keys that are still current.</summary>
public sealed class ChangedKeyTests(Databases databases)
{
    private int _runs;

    public static MatrixTheoryData<string, string> Endings =>
        new(["postgres", "sqlite"], ["query", "query and throw", "write and throw", "roll back"]);

    [Theory, MemberData(nameof(Endings))]
    public async Task A_unit_with_SQL_runs_again_after_its_key_has_changed(
        string provider,
        string ending
    )
    {
        await using var shop = await StartAsync(databases, provider);

        var seen = await shop.Get<IWaverlessUnitOfWork>()
            .RunAsync((IKvStore store, ShopDb db) => ReadAsync(store, db, ending), Ct);

        Assert.Equal("new", seen);
        Assert.Equal(2, _runs);
        Assert.Empty(await shop.Database.ReadAsync());
    }

    [Theory, MemberData(nameof(Endings))]
    public async Task A_step_with_SQL_runs_again_without_using_an_attempt(
        string provider,
        string ending
    )
    {
        await using var shop = await StartAsync(
            databases,
            provider,
            waverless =>
                waverless.AddWorkflow(
                    "shop/flow",
                    (WorkflowContext flow, string _) =>
                        flow.Step(
                            "read",
                            () =>
                                ReadAsync(
                                    flow.Services.GetRequiredService<IKvStore>(),
                                    flow.Services.GetRequiredService<ShopDb>(),
                                    ending
                                )
                        ),
                    f => f.Reads("key").Retry(attempts: 1)
                )
        );
        var workflows = shop.Get<IWorkflows>();

        var id = await workflows.StartAsync("shop/flow", "", ct: Ct);
        var ended = await workflows.WaitAsync("shop/flow", id, Ct);

        Assert.Null(ended!.Error);
        Assert.Contains("new", ended.Result!.Value.Text, StringComparison.Ordinal);
        Assert.Equal(2, _runs);
    }

    [Theory]
    [InlineData("postgres", IsolationMode.Serializable, "query", 2)]
    [InlineData("sqlite", IsolationMode.Serializable, "query", 2)]
    [InlineData("postgres", IsolationMode.Serializable, "no SQL", 1)]
    [InlineData("sqlite", IsolationMode.Serializable, "no SQL", 1)]
    [InlineData("postgres", IsolationMode.Snapshot, "query", 1)]
    public async Task A_job_that_only_reads_runs_again_if_it_is_serializable_and_uses_SQL(
        string provider,
        IsolationMode isolation,
        string ending,
        int runs
    )
    {
        await using var shop = await StartAsync(
            databases,
            provider,
            waverless =>
                waverless.AddFunction(
                    "shop/f",
                    (IKvStore store, ShopDb db) => ReadAsync(store, db, ending),
                    f => f.OnMessage().Reads("key").Isolation(isolation).Retry(attempts: 1)
                )
        );

        Assert.Null(await shop.RunAsync("f"));
        Assert.Equal(runs, _runs);
    }

    [Theory, InlineData("postgres"), InlineData("sqlite")]
    public async Task An_exception_with_current_keys_reaches_the_caller_after_one_run(
        string provider
    )
    {
        await using var shop = await StartAsync(databases, provider);

        await Assert.ThrowsAsync<FormatException>(() =>
            shop.Get<IWaverlessUnitOfWork>()
                .RunAsync(
                    async (IKvStore store, ShopDb db) =>
                    {
                        _runs++;
                        await store.GetTextAsync("key");
                        await db.Notes.CountAsync();
                        throw new FormatException();
                    },
                    Ct
                )
        );

        Assert.Equal(1, _runs);
    }

    [Theory, InlineData(""), InlineData("DEFERRABLE INITIALLY DEFERRED")]
    [ExpectsLog(FunctionRowTests.CommandFailed, FunctionRowTests.SaveFailed)]
    public async Task Concurrent_units_that_number_their_rows_from_a_key_all_commit(string timing)
    {
        await using var shop = await StartAsync(databases, "postgres");
        var constraint = $"""ALTER TABLE "Notes" ADD UNIQUE ("Text") {timing}""";
        await shop.Db.Database.ExecuteSqlRawAsync(constraint, Ct);
        var work = shop.Get<IWaverlessUnitOfWork>();
        var numbers = Enumerable.Range(1, 12).Select(number => $"{number}").ToArray();

        await Task.WhenAll(
            numbers.Select(_ =>
                Task.Run(() => work.RunAsync<IKvStore, ShopDb>(NumberAsync, Ct), Ct)
            )
        );

        await shop.Database.ExpectAsync(numbers);

        static async Task NumberAsync(IKvStore store, ShopDb db)
        {
            var number = await store.GetJsonAsync<int>("last") + 1;
            await store.SetJsonAsync("last", number);
            await db.WriteAsync($"{number}");
        }
    }

    private async Task<string?> ReadAsync(IKvStore store, ShopDb db, string ending)
    {
        var seen = await store.GetTextAsync("key");
        if (++_runs > 1)
        {
            return seen;
        }

        await store.OutsideTransaction().SetTextAsync("key", "new");
        switch (ending)
        {
            case "query":
                await db.Notes.CountAsync();
                break;
            case "query and throw":
                await db.Notes.CountAsync();
                throw new FormatException();
            case "write and throw":
                await db.WriteAsync("outdated");
                throw new FormatException();
            case "roll back":
                await using (await db.Database.BeginTransactionAsync())
                {
                    await db.WriteAsync("outdated");
                }

                break;
        }

        return seen;
    }
}
