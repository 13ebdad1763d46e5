using System.Threading.Channels;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Jobs;
using Waverless.Storage.Postgres.Guides;
using Waverless.Workflows;

namespace Waverless.Storage.Postgres.EntityFramework;

/// <summary>A context that a function creates joins its transaction, or cannot write.</summary>
[ExpectsLog(Faults.Functions, LogId.StepRetried, EfLogId.CommandFailed, EfLogId.QueryFailed)]
public sealed class FactoryContextTests : IDisposable
{
    private readonly Shop _shop = new();

    public void Dispose() => _shop.Dispose();

    [Theory]
    [InlineData("save", "1 2|1 2", "none")]
    [InlineData("commit", "1 2|1 2", "none")]
    [InlineData("rollback", "|", "disposed without a commit")]
    [InlineData("throw", "|", "declined")]
    [InlineData("outside", "1 2|", "declined")]
    [InlineData("new", "|", "not in its transaction")]
    [InlineData("new with SQL", "|", "not in its transaction")]
    [InlineData("parallel", "|", "share one connection")]
    public async Task The_rows_of_a_function_or_step_follow_its_commit(
        string how,
        string state,
        string error
    )
    {
        await using var host = await _shop.StartAsync(w =>
            w.AddFunction(
                    "shop/order",
                    (IServiceProvider services) => OrderAsync(services, 1, how),
                    f => f.OnMessage().Sends("mail")
                )
                .AddWorkflow(
                    "shop/flow",
                    (WorkflowContext flow, int id) =>
                        flow.Step("order", () => OrderAsync(flow.Services, id, how))
                )
        );
        var jobs = host.Services.GetRequiredService<IJobs>();

        var job = await jobs.EnqueueAsync("shop/order");
        await host.Services.GetRequiredService<IWorkflows>().StartAsync("shop/flow", 2);
        await host.RunUntilIdleAsync();

        Assert.Contains(error, (await jobs.FindAsync(job))!.Error ?? "none");
        Assert.Equal(state, await _shop.ReadAsync());
    }

    [FullRunFact]
    public async Task A_run_releases_its_disposed_contexts()
    {
        await using var host = await _shop.StartAsync(w => w.AddFunction("shop/fill", FillAsync));
        Assert.Equal("released", (await host.Invoke("shop/fill")).Text);

        static async Task<string> FillAsync(IDbContextFactory<ShopDb> factory)
        {
            List<WeakReference> used = [];
            for (var id = 1; id <= 40; id++)
            {
                await using var db = await factory.CreateDbContextAsync();
                await db.Add(new Order(id, "tea")).Context.SaveChangesAsync();
                used.Add(new(db));
            }

            GC.Collect();
            return used.Count(one => one.IsAlive) < 20 ? "released" : "kept";
        }
    }

    [Fact]
    public Task A_scope_can_dispose_the_open_transaction_of_a_failed_run() =>
        FailAsync(isFaulty: false);

    [Fact]
    [ExpectsLog(LogId.ServicesNotDisposed)]
    public Task A_run_closes_its_connection_if_a_service_throws_in_Dispose() =>
        FailAsync(isFaulty: true);

    private async Task FailAsync(bool isFaulty)
    {
        var ends = Channel.CreateUnbounded<bool>();
        await using var host = await _shop.StartAsync(w =>
            w.AddFunction("shop/order", BeginAsync, f => f.OnMessage())
                .AddWorkflow(
                    "shop/flow",
                    (WorkflowContext flow, int id) =>
                        flow.Step("order", () => BeginAsync(flow.Services))
                )
                .Services.AddScoped<UnitOfWork>()
        );

        await host.Services.GetRequiredService<IJobs>().EnqueueAsync("shop/order");
        await host.Services.GetRequiredService<IWorkflows>().StartAsync("shop/flow", 2);
        await host.RunUntilIdleAsync();

        // For each run, one entry for the transaction and one for the connection.
        for (var count = 0; count < 4; count++)
        {
            Assert.True(await ends.Reader.ReadAsync());
        }

        async Task BeginAsync(IServiceProvider services)
        {
            var work = services.GetRequiredService<UnitOfWork>();
            var db = await services
                .GetRequiredService<IDbContextFactory<ShopDb>>()
                .CreateDbContextAsync();
            var own = await db.Database.BeginTransactionAsync();
            db.Database.GetDbConnection().StateChange += (_, _) => ends.Writer.TryWrite(true);
            work.End = () =>
            {
                ends.Writer.TryWrite(Record.Exception(own.Dispose) is null);
                Assert.False(isFaulty);
            };
            throw new IOException("declined");
        }
    }

    private static async Task OrderAsync(IServiceProvider services, int id, string how)
    {
        var factory = services.GetRequiredService<IDbContextFactory<ShopDb>>();
        await services.GetRequiredService<IJobs>().EnqueueTextAsync("shop/mail", $"{id}");
        await using (
            var db = how switch
            {
                "outside" => await factory.OutsideTransaction().CreateDbContextAsync(),
                "new" or "new with SQL" => new(
                    services.GetRequiredService<DbContextOptions<ShopDb>>()
                ),
                _ => await factory.CreateDbContextAsync(),
            }
        )
        {
            await using var own = how is "commit" or "rollback"
                ? await db.Database.BeginTransactionAsync()
                : null;
            await (
                how == "new with SQL"
                    ? db.Orders.ExecuteDeleteAsync()
                    : db.Add(new Order(id, "tea")).Context.SaveChangesAsync()
            );
            await (how == "commit" ? own!.CommitAsync() : Task.CompletedTask);
        }

        await using var reader = await factory.CreateDbContextAsync();
        Assert.Equal(how != "rollback", await reader.Orders.AnyAsync(one => one.Id == id));
        if (how == "parallel")
        {
            await foreach (var _ in reader.Orders.AsAsyncEnumerable())
            {
                await services.GetRequiredService<ShopDb>().Orders.CountAsync();
            }
        }

        Assert.False(how is "throw" or "outside", "declined");
    }

    private sealed class UnitOfWork : IDisposable
    {
        public Action? End { get; set; }

        public void Dispose() => End?.Invoke();
    }
}
