using System.Data.Common;
using System.Transactions;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EntityFrameworkCore.Relational;
using Waverless.EntityFrameworkCore.Support;
using Waverless.Hosting;
using Waverless.Sql;
using Waverless.Workflows;
using static Waverless.EntityFrameworkCore.Support.Shop;
using IsolationLevel = System.Data.IsolationLevel;

namespace Waverless.EntityFrameworkCore;

/// <summary>The reads of the outbox see committed rows, and conflict with no request.</summary>
public sealed class OutboxLockTests(Databases databases)
{
    [Theory]
    [InlineData(
        "mariadb",
        ";ConnectionReset=false",
        "SET SESSION TRANSACTION ISOLATION LEVEL READ UNCOMMITTED"
    )]
    [InlineData("sqlite", ";Cache=Shared", "PRAGMA read_uncommitted = 1")]
    public async Task A_level_that_a_pooled_connection_keeps_exposes_no_uncommitted_row(
        string provider,
        string setting,
        string sql
    )
    {
        var database = await databases.CreateAsync(provider);
        database = database with { Connection = database.Connection + setting };
        await using var shop = await StartAsync(database, databases.NewPath());
        var tables = shop.Get<OutboxDatabase>();
        await using var transaction = await shop.Db.Database.BeginTransactionAsync(Ct);
        await shop.NoteAsync("rolled back");

        // The pool lends the connection that was returned last.
        await tables.ConnectAsync(
            async on =>
            {
                await tables.Outbox.Table.ExecuteAsync(
                    on,
                    sql,
                    [
                        [],
                    ],
                    Ct
                );
                return true;
            },
            Ct
        );

        Assert.Empty(await tables.ReadAsync(on => tables.Outbox.ListAsync(on, Ct), Ct));
    }

    [
        Theory,
        InlineData("Data Source={0};cache=shared"),
        InlineData("Filename=file:{0}?cache=shared")
    ]
    public async Task A_transaction_in_a_shared_cache_does_not_wait_for_its_own_rows(string format)
    {
        var database = new Database(
            "sqlite",
            format.Replace("{0}", databases.NewPath(), StringComparison.Ordinal)
        );
        await using (var db = database.Open())
        {
            await db.Database.EnsureCreatedAsync(Ct);
        }

        await using var shop = await StartAsync(database, databases.NewPath(), AddWorkflow);
        var workflows = shop.Get<IWorkflows>();
        await using var transaction = await shop.Db.Database.BeginTransactionAsync(Ct);
        var id = await workflows.StartAsync("shop/ship", "1"u8.ToArray(), null, Ct);

        Assert.True(await RaiseAsync(workflows, id));
        Assert.False(await RaiseAsync(workflows, "unknown"));
        await transaction.CommitAsync(Ct);
        Assert.Equal(
            WorkflowState.Succeeded,
            (await workflows.WaitAsync("shop/ship", id, Ct))!.State
        );
    }

    [Fact]
    public async Task A_database_that_is_created_again_leaves_no_reader_on_the_deleted_file()
    {
        var database = await databases.CreateAsync("sqlite");
        database = database with { Connection = $"{database.Connection};Cache=Shared" };
        await using var db = database.Open();
        using var provider = new ServiceCollection().BuildServiceProvider();
        var tables = new OutboxDatabase(
            new(db.GetType(), _ => database.Open()),
            provider.GetRequiredService<IServiceScopeFactory>()
        );
        var row = new NewRow(new(0, 1, 1, "shop", "shop/note", 1, 1, 1), [0]);
        Assert.Empty(await tables.ReadAsync(on => tables.Outbox.ListAsync(on, Ct), Ct));

        await db.Database.EnsureDeletedAsync(Ct);
        await db.Database.EnsureCreatedAsync(Ct);
        await tables.WriteAsync(on => tables.Outbox.InsertAsync(on, [row], Ct), Ct);

        Assert.Single(await tables.ReadAsync(on => tables.Outbox.ListAsync(on, Ct), Ct));
    }

    [Theory]
    [InlineData("Data Source=shop.db")]
    [InlineData("Data Source=shop;Mode=Memory;Cache=Shared")]
    [InlineData("Data Source=file::memory:?cache=shared")]
    [InlineData("Data Source=file:shop?mode=memory&cache=shared")]
    public void A_private_cache_and_a_database_in_memory_keep_their_settings(string settings)
    {
        using var connection = new SqliteConnection(settings);

        Assert.Null(SqliteCaches.MakePrivate(connection));
    }

    [Theory, InlineData("mariadb"), InlineData("npgsql")]
    public async Task Serializable_transactions_that_read_their_sends_both_commit(string provider)
    {
        await using var shop = await StartAsync(databases, provider, AddWorkflow);
        await using var first = shop.Database.Open();
        await using var second = shop.Database.Open();
        await using var one = await first.Database.BeginTransactionAsync(
            IsolationLevel.Serializable,
            Ct
        );
        await using var two = await second.Database.BeginTransactionAsync(
            IsolationLevel.Serializable,
            Ct
        );
        var workflows = shop.Get<IWorkflows>();
        IWorkflows[] senders = [workflows.InTransaction(one), workflows.InTransaction(two)];
        List<string> ids = [];
        foreach (var sender in senders)
        {
            ids.Add(await sender.StartAsync("shop/ship", "1"u8.ToArray(), null, Ct));
        }

        Assert.True(await RaiseAsync(senders[0], ids[0]));
        Assert.True(await RaiseAsync(senders[1], ids[1]));
        Assert.False(await RaiseAsync(senders[1], ids[0]));
        await one.CommitAsync(Ct);
        await two.CommitAsync(Ct);

        foreach (var id in ids)
        {
            Assert.Equal(
                WorkflowState.Succeeded,
                (await workflows.WaitAsync("shop/ship", id, Ct))!.State
            );
        }
    }

    [Theory, InlineData("sqlite"), InlineData("mariadb"), InlineData("npgsql")]
    public async Task A_serializable_transaction_forgets_the_sends_after_a_savepoint_that_it_rolls_back(
        string provider
    )
    {
        await using var shop = await StartAsync(databases, provider, AddWorkflow);
        var workflows = shop.Get<IWorkflows>();
        await using var transaction = await shop.Db.Database.BeginTransactionAsync(
            IsolationLevel.Serializable,
            Ct
        );
        var before = await workflows.StartAsync("shop/ship", "1"u8.ToArray(), null, Ct);
        await transaction.CreateSavepointAsync("point", Ct);
        var undone = await workflows.StartAsync("shop/ship", "2"u8.ToArray(), null, Ct);
        await transaction.RollbackToSavepointAsync("point", Ct);
        var after = await workflows.StartAsync("shop/ship", "3"u8.ToArray(), null, Ct);

        Assert.False(await RaiseAsync(workflows, undone));
        Assert.True(await RaiseAsync(workflows, before));
        Assert.True(await RaiseAsync(workflows, after));
    }

    [Theory, InlineData("mariadb"), InlineData("npgsql")]
    public async Task A_default_TransactionScope_reads_its_sends(string provider)
    {
        await using var shop = await StartAsync(databases, provider, AddWorkflow);
        var workflows = shop.Get<IWorkflows>();
        string id;
        using (var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            await shop.Db.WriteAsync("row");
            id = await workflows.StartAsync("shop/ship", "1"u8.ToArray(), null, Ct);
            Assert.True(await RaiseAsync(workflows, id));
            scope.Complete();
        }

        Assert.Equal(
            WorkflowState.Succeeded,
            (await workflows.WaitAsync("shop/ship", id, Ct))!.State
        );
    }

    [Fact]
    public async Task A_scan_that_has_skipped_a_row_returns_no_successor_without_it()
    {
        // Rows 1 and 2 each commit after a scan has passed them. Row 4 appears after the first scan.
        var visible = new Queue<long[]>([
            [3],
            [2, 3, 4],
            [1, 2, 3, 4],
            [1, 2, 3, 4],
        ]);

        var rows = await OutboxRows.RepeatAsync(lastId =>
            Task.FromResult<List<RowHead>>([
                .. visible
                    .Dequeue()
                    .Where(id => id <= lastId)
                    .Select(id => new RowHead(id, id, 1, "a", "a/f", 7, id, 0)),
            ])
        );

        Assert.Equal([1L, 2, 3], rows.Select(row => row.Id));
    }

    [Fact]
    public void The_hints_for_SQL_Server_follow_the_table() =>
        Assert.Contains(
            "FROM [] WITH (READCOMMITTEDLOCK, READPAST) WHERE",
            OutboxRows.SkippingLocks(OutboxRows.List),
            StringComparison.Ordinal
        );

    [Fact]
    public void Watching_a_transaction_that_its_server_has_ended_keeps_its_rollback_allowed()
    {
        using var connection = new SqliteConnection();
        using var transaction = new ZombieTransaction(connection);
        var watched = new NamedTransaction(transaction);
        Assert.NotNull(watched.Identity);

        transaction.HasEnded = true;

        Assert.Null(watched.Identity);
        transaction.Rollback();
    }

    private static void AddWorkflow(IWaverlessBuilder waverless) =>
        waverless.AddWorkflow(
            "shop/ship",
            async (WorkflowContext flow, int order) => await flow.WaitForEvent<bool>("paid")
        );

    private static ValueTask<bool> RaiseAsync(IWorkflows workflows, string id) =>
        workflows.RaiseEventAsync("shop/ship", id, "paid", "true"u8.ToArray(), Ct);

    /// <summary>Like SqlTransaction, allows a late rollback until a getter has seen the end.</summary>
    private sealed class ZombieTransaction(DbConnection connection) : DbTransaction
    {
        private bool _hasNoticed;

        public bool HasEnded { get; set; }

        public override IsolationLevel IsolationLevel
        {
            get
            {
                _hasNoticed = HasEnded;
                Rollback();
                return IsolationLevel.ReadCommitted;
            }
        }

        protected override DbConnection? DbConnection => HasEnded ? null : connection;

        public override void Commit() { }

        public override void Rollback()
        {
            if (_hasNoticed)
            {
                throw new InvalidOperationException("The transaction has completed.");
            }
        }
    }
}
