using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EntityFrameworkCore.Support;
using Waverless.Jobs;
using Waverless.OutboxNode;
using Waverless.Workflows;
using static Waverless.EntityFrameworkCore.Support.Shop;

namespace Waverless.EntityFrameworkCore;

/// <summary>Code that uses the database after its timeout, or after its function has ended.</summary>
[ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.DeadLetter, LogId.FunctionOverdue)]
public sealed class LateWorkTests(Databases databases)
{
    private const int QueryFailed = 10100;
    private const int ConnectionFailed = 20004;

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(2);

    public static TheoryData<string> All => HostSendTests.All;

    // EF Core logs an error if the cancelled token reaches the start of the transaction or its savepoint.
    [FullRunTheory, MemberData(nameof(All))]
    [ExpectsLog(FunctionRowTests.TransactionFailed)]
    public async Task The_first_write_can_follow_the_timeout_unless_it_gets_the_token(
        string provider
    )
    {
        var runs = 0;
        await using var shop = await StartAsync(
            databases,
            provider,
            waverless =>
                waverless
                    .AddFunction(
                        "shop/f",
                        (string how, ShopDb db, CancellationToken ct) =>
                            WriteLateAsync(how, db, ct),
                        f => f.OnMessage().Timeout(Limit).AcceptPartialWork().Retry(attempts: 1)
                    )
                    .AddWorkflow(
                        "shop/flow",
                        (WorkflowContext flow, string how) =>
                            flow.Step(
                                "write",
                                ct =>
                                    WriteLateAsync(
                                        how,
                                        flow.Services.GetRequiredService<ShopDb>(),
                                        ct
                                    ),
                                new StepOptions { AcceptPartialWork = true }
                            ),
                        f => f.Timeout(Limit).Retry(attempts: 1)
                    )
        );
        var flows = shop.Get<IWorkflows>();
        string[] steps = ["step save"];
        string[] ways = ["save", "sql"];

        foreach (var how in steps)
        {
            await flows.StartAsync("shop/flow", how, new WorkflowOptions(), Ct);
        }

        var cancelled = await shop.RootJobs.EnqueueTextAsync("shop/f", "token", null, Ct);
        foreach (var how in ways)
        {
            await shop.RootJobs.EnqueueTextAsync("shop/f", how, null, Ct);
        }

        await shop.Database.ExpectAsync([.. ways, .. steps]);
        Assert.StartsWith(
            "TimedOut",
            (await shop.RootJobs.WaitAsync(cancelled, Ct))!.Error,
            StringComparison.Ordinal
        );
        Assert.Equal(steps.Length + ways.Length + 1, runs);

        async Task WriteLateAsync(string how, ShopDb db, CancellationToken ct)
        {
            Interlocked.Increment(ref runs);
            await Task.Delay(Timeout.Infinite, ct)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            db.Add(new Note(how));
            if (how == "sql")
            {
                await db
                    .Notes.Where(note => note.Id < 0)
                    .ExecuteDeleteAsync(CancellationToken.None);
            }

            await db.SaveChangesAsync(how == "token" ? ct : CancellationToken.None);
        }
    }

    [FullRunTheory]
    [InlineData("postgres", "SELECT pg_sleep(3600)")]
    [InlineData("npgsql", "SELECT pg_sleep(1)")]
    [ExpectsLog(FunctionRowTests.CommandFailed, QueryFailed, ConnectionFailed)]
    public async Task A_statement_that_outlives_its_function_keeps_neither_the_job_nor_its_locks(
        string provider,
        string statement
    )
    {
        Task? stray = null;
        var database = await databases.CreateAsync(provider);
        await using var shop = await StartAsync(
            database,
            databases.NewPath(),
            waverless =>
                waverless.AddFunction(
                    "shop/f",
                    async (string text, ShopDb db, IDbContextFactory<ShopDb> factory) =>
                    {
                        await db.WriteAsync(text);
                        var other = await factory.CreateDbContextAsync();
                        stray = other.Database.ExecuteSqlRawAsync(statement);
                        await Eventually.HoldsAsync(async () =>
                            stray.IsCompleted || await CountAsync("wait_event = 'PgSleep'") > 0
                        );
                        throw new IOException("planned");
                    },
                    f => f.OnMessage().Retry(attempts: 1)
                )
        );

        Assert.Contains("planned", await shop.RunAsync("f"), StringComparison.Ordinal);

        await Eventually.HoldsAsync(async () =>
            stray!.IsCompleted
            && await CountAsync("wait_event = 'PgSleep' OR state = 'idle in transaction'") == 0
        );
        Assert.Null(await shop.RunAsync("note", "next"));
        await database.ExpectAsync("next");

        async Task<int> CountAsync(string condition)
        {
            await using var own = database.Open();
            var sql =
                "SELECT count(*)::int AS \"Value\" FROM pg_stat_activity "
                + $"WHERE datname = current_database() AND ({condition})";
            return await own.Database.SqlQueryRaw<int>(sql).SingleAsync(Ct);
        }
    }

    [Theory, MemberData(nameof(All))]
    public async Task A_save_after_the_end_of_its_function_is_refused(string provider)
    {
        ShopDb? kept = null;
        await using var shop = await StartAsync(
            databases,
            provider,
            waverless =>
                waverless.AddFunction(
                    "shop/f",
                    (string text, IDbContextFactory<ShopDb> factory) =>
                        (kept = factory.CreateDbContext()).WriteAsync(text),
                    f => f.OnMessage()
                )
        );
        Assert.Null(await shop.RunAsync("f", "in time"));

        await RefusesAsync("has ended", () => kept!.WriteAsync("late"));

        await shop.Database.ExpectAsync("in time");
    }
}
