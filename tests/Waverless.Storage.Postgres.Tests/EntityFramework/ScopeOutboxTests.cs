using System.Diagnostics;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Hosting;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Storage.Postgres.Guides;
using Waverless.Testing;
using Waverless.Workflows;

namespace Waverless.Storage.Postgres.EntityFramework;

/// <summary>The services of a scope of host code join the transaction of its context.</summary>
[ExpectsLog(EfLogId.SaveFailed, EfLogId.CommandFailed, EfLogId.TransactionFailed)]
public sealed class ScopeOutboxTests : IAsyncDisposable
{
    private readonly Shop _shop = new();
    private WaverlessTestHost _host = null!;
    private AsyncServiceScope _scope;

    private ShopDb Db => _scope.ServiceProvider.GetRequiredService<ShopDb>();

    private IJobs Jobs => _scope.ServiceProvider.GetRequiredService<IJobs>();

    private IKvStore Store => _scope.ServiceProvider.GetRequiredService<IKvStore>();

    private IWorkflows Workflows => _scope.ServiceProvider.GetRequiredService<IWorkflows>();

    public async ValueTask DisposeAsync()
    {
        if (_host is not null)
        {
            await _scope.DisposeAsync();
            await _host.DisposeAsync();
        }

        _shop.Dispose();
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Work_exists_only_if_the_transaction_commits(bool isAmbient, bool commits)
    {
        await StartAsync();
        var db = Db;

        using (
            var scope = isAmbient
                ? new TransactionScope(TransactionScopeAsyncFlowOption.Enabled)
                : null
        )
        {
            await using var own = isAmbient ? null : await db.Database.BeginTransactionAsync();
            var ids = await Task.WhenAll(MailAsync("a"), MailAsync("b"));
            db.AddRange(new Order(1, "before"), new Order(2, "after"));
            await db.SaveChangesAsync();
            await Store.EnqueueTextAsync("mail", "c");
            await Store.OutsideTransaction().EnqueueTextAsync("mail", "outside");
            Assert.True(
                await Workflows.RaiseEventAsync(
                    "shop/wait",
                    await Workflows.StartAsync("shop/wait", 0),
                    "go",
                    "d"
                )
            );
            await RefusedAsync(
                "until its transaction commits",
                () => Jobs.WaitAsync(ids[0]).AsTask()
            );
            if (commits)
            {
                scope?.Complete();
                await (own?.CommitAsync() ?? Task.CompletedTask);
            }
        }

        await ExpectAsync(commits ? "1 2|1 2 a b c d outside" : "|outside");
    }

    [Fact]
    public async Task A_repeated_save_must_enqueue_its_work_again()
    {
        await StartAsync();
        var entry = Db.Add(new Order(-1, "before"));
        await Assert.ThrowsAnyAsync<ArgumentException>(() => Db.SaveChangesAsync());
        entry.Property(order => order.Item).CurrentValue = "silent";
        await RefusedAsync("was discarded", () => Db.SaveChangesAsync());
    }

    [Fact]
    public async Task Work_before_a_save_needs_a_transaction()
    {
        await StartAsync();
        Db.Add(new Order(1, "plain"));
        await RefusedAsync("BeginTransaction", () => MailAsync("early"));
        await ExpectAsync("|");
    }

    [Fact]
    public async Task A_rollback_to_a_savepoint_discards_the_work_after_it()
    {
        await StartAsync();
        await using var transaction = await Db.Database.BeginTransactionAsync();
        await MailAsync("a");
        await transaction.CreateSavepointAsync("part");
        var id = await Workflows.StartAsync("shop/wait", 0);
        await MailAsync("b");

        await transaction.RollbackToSavepointAsync("part");

        Assert.False(await Workflows.CancelAsync("shop/wait", id));
        await ExpectAsync("|");
        await transaction.CommitAsync();
        await ExpectAsync("|a");
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task The_work_of_an_interceptor_exists_only_if_its_save_succeeds(
        bool isAsync,
        bool isExplicit
    )
    {
        await StartAsync();
        await using var transaction = isExplicit ? await Db.Database.BeginTransactionAsync() : null;
        Func<int> save = Db.SaveChanges;

        foreach (var id in (int[])[1, 1, 2, -1])
        {
            Db.ChangeTracker.Clear();
            Db.Add(new Order(id, "before"));
            await Record.ExceptionAsync(async () =>
                _ = isAsync ? await Db.SaveChangesAsync() : save()
            );
        }

        Db.ChangeTracker.Clear();
        var last = transaction ?? await Db.Database.BeginTransactionAsync();
        await MailAsync("later");
        await last.CommitAsync();
        await ExpectAsync("1 2|1 2 later");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_execution_strategy_that_repeats_a_commit_enqueues_once(bool isExplicit)
    {
        _shop.HasRetries = true;
        await StartAsync();
        await SqlDatabase.RunAsync(
            _shop.Database,
            """
            CREATE SEQUENCE tries;
            CREATE FUNCTION once() RETURNS trigger LANGUAGE plpgsql AS
                'BEGIN IF nextval(''tries'') = 1 THEN RAISE serialization_failure; END IF; RETURN NULL; END';
            CREATE CONSTRAINT TRIGGER once AFTER INSERT ON orders INITIALLY DEFERRED
                FOR EACH ROW EXECUTE FUNCTION once();
            """
        );
        Db.Add(new Order(1, "before"));

        await (
            isExplicit
                ? Db
                    .Database.CreateExecutionStrategy()
                    .ExecuteInTransactionAsync(
                        () => Db.SaveChangesAsync(false),
                        () => Task.FromResult(false)
                    )
                : Db.SaveChangesAsync()
        );

        await ExpectAsync("1|1");
        Assert.Equal(3L, await SqlDatabase.RunAsync(_shop.Database, "SELECT nextval('tries')"));
    }

    [Fact]
    public async Task Each_message_keeps_its_own_context_and_options()
    {
        await StartAsync(w =>
            w.CarryScoped<Tenant>("tenant", one => one.Name, (one, name) => one.Name = name)
                .AddFunction(
                    "shop/show",
                    (string trace, Tenant tenant, FunctionContext c) =>
                        _shop.Mails.Enqueue(
                            $"{tenant.Name}{c.Headers["h"]}{c.FairnessKey}{c.Priority}"
                                + (trace == $"{c.Call.Trace.ToContext().TraceId}")
                        ),
                    f => f.OnMessage()
                )
        );
        await using var transaction = await Db.Database.BeginTransactionAsync();

        // The repetition of a message has the same payload, which is its trace id.
        var (first, second) = (ActivityTraceId.CreateRandom(), ActivityTraceId.CreateRandom());
        foreach (var (name, trace) in new[] { ("a", first), ("b", second), ("b", second) })
        {
            using var activity = new Activity("request");
            activity.SetParentId(trace, ActivitySpanId.CreateRandom());
            _scope.ServiceProvider.GetRequiredService<Tenant>().Name = name;
            await Store.EnqueueTextAsync(
                "show",
                $"{activity.Start().TraceId}",
                new MessageOptions
                {
                    Headers = new Dictionary<string, string> { ["h"] = name },
                    FairnessKey = name,
                    IdempotencyKey = name,
                    Priority = MessagePriority.High,
                    Delay = TimeSpan.FromMinutes(1),
                }
            );
            await Store.EnqueueTextAsync(
                "mail",
                name,
                new MessageOptions
                {
                    Debounce = new("k", TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(9)),
                }
            );
        }

        await transaction.CommitAsync();
        await ExpectAsync("|");
        await _host.AdvanceAsync(TimeSpan.FromMinutes(1));
        await ExpectAsync("|a aaaHighTrue b bbbHighTrue");
    }

    [Fact]
    public async Task A_job_keeps_its_due_time_in_the_outbox()
    {
        await StartAsync();
        var due = _host.Time.GetUtcNow().AddHours(1);
        await using var transaction = await Db.Database.BeginTransactionAsync();
        var id = await Jobs.EnqueueTextAsync("shop/mail", "1", new() { DueAt = due });

        await _host.AdvanceAsync(TimeSpan.FromSeconds(5));
        await transaction.CommitAsync();
        await ExpectAsync("|");

        Assert.Equal(due, (await Jobs.FindAsync(id))!.DueAt);
    }

    [Fact]
    public async Task Later_work_of_the_host_follows_the_work_in_the_outbox()
    {
        await StartAsync();
        var ordered = new MessageOptions { OrderingKey = "k" };
        for (var round = 0; round < 2; round++)
        {
            await using var transaction = await Db.Database.BeginTransactionAsync();
            await Store.EnqueueTextAsync("mail", "1", ordered);
            await Workflows.StartAsync(
                "shop/wait",
                0,
                new WorkflowOptions { Id = "w", RestartIfEnded = true }
            );
            await Workflows.StartAsync("shop/wait", 0, new WorkflowOptions { Id = "w" });
            await transaction.CommitAsync();

            await Store.OutsideTransaction().EnqueueTextAsync("mail", "2", ordered);
            await _host.RunUntilIdleAsync();
            Assert.True(
                await Workflows.OutsideTransaction().RaiseEventAsync("shop/wait", "w", "go", "3")
            );
            await _host.RunUntilIdleAsync();
        }

        Assert.Equal("123123", string.Concat(_shop.Mails));
    }

    [Fact]
    public async Task A_job_that_the_store_rejects_is_waiting_until_its_delivery()
    {
        await StartAsync();
        await using var transaction = await Db.Database.BeginTransactionAsync();
        var id = await MailAsync("a");
        _host.Faults.IsDiskFull = true;
        await transaction.CommitAsync();

        Assert.Equal(JobState.Waiting, (await Jobs.FindAsync(id))!.State);
        await Assert.ThrowsAsync<StorageException>(() => Jobs.CancelAsync(id).AsTask());

        _host.Faults.IsDiskFull = false;
        await ExpectAsync("|a");
    }

    [Fact]
    public async Task Work_that_cannot_join_is_refused_at_the_call()
    {
        await StartAsync();
        using (new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            await RefusedAsync("TransactionScope only through", () => MailAsync("a"));
        }

        await using var transaction = await Db.Database.BeginTransactionAsync();
        var joined = Jobs.InTransaction(transaction);
        await RefusedAsync("OutsideTransaction", async () => await Store.SetTextAsync("k", "v"));
        await Assert.ThrowsAsync<KvWriteException>(() =>
            Jobs.EnqueueAsync("shop/unknown").AsTask()
        );
        await transaction.CommitAsync();
        await RefusedAsync("has ended", () => joined.EnqueueAsync("shop/mail").AsTask());

        await using var other = new NpgsqlConnection(
            (await SharedServer.NewDatabaseAsync()).ConnectionString
        );
        await other.OpenAsync();
        joined = Jobs.InTransaction(await other.BeginTransactionAsync());
        await RefusedAsync(
            "does not belong to the database",
            () => joined.EnqueueAsync("shop/mail").AsTask()
        );
        await ExpectAsync("|");
    }

    [Fact]
    public async Task A_service_that_outlives_its_scope_commits_at_once()
    {
        await StartAsync();
        var jobs = Jobs;
        await Db.Database.BeginTransactionAsync();
        await _scope.DisposeAsync();

        await jobs.EnqueueTextAsync("shop/mail", "a");

        await ExpectAsync("|a");
    }

    private static async Task RefusedAsync(string text, Func<Task> call) =>
        Assert.Contains(text, (await Assert.ThrowsAsync<InvalidOperationException>(call)).Message);

    private async Task<string> MailAsync(string text) =>
        await Jobs.EnqueueTextAsync("shop/mail", text);

    private async Task ExpectAsync(string state)
    {
        await _host.RunUntilIdleAsync();
        Assert.Equal(state, await _shop.ReadAsync());
    }

    private async Task StartAsync(Action<IWaverlessBuilder>? configure = null)
    {
        _host = await _shop.StartAsync(w =>
        {
            w.AddWorkflow(
                "shop/wait",
                async (WorkflowContext flow, int _) =>
                {
                    var text = await flow.WaitForEvent<string>("go");
                    await flow.Step("mail", () => Task.Run(() => _shop.Mails.Enqueue(text!)));
                }
            );
            w.Services.AddScoped<Tenant>();
            configure?.Invoke(w);
        });
        _scope = _host.Services.CreateAsyncScope();
    }

    internal sealed class Tenant
    {
        public string? Name { get; set; }
    }
}
