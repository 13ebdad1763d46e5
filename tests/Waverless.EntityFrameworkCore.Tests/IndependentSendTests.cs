using System.Data.Common;
using System.Text.Json.Serialization;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EntityFrameworkCore.Support;
using Waverless.Functions;
using Waverless.Hosting;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.OutboxNode;
using Waverless.Runtime;
using Waverless.Timers;
using Waverless.Workflows;
using static Waverless.EntityFrameworkCore.Support.Shop;

namespace Waverless.EntityFrameworkCore;

/// <summary>A task sends work while another task of its scope uses the context.</summary>
public sealed class IndependentSendTests(Databases databases)
{
    private const string Declaration = "OutsideTransaction()";

    private readonly Pause _pause = new();

    public static TheoryData<string> Providers => ["sqlite", "mariadb", "npgsql", "postgres"];

    [Theory, MemberData(nameof(Providers))]
    public async Task Services_and_clients_that_have_left_the_transaction_touch_no_context(
        string provider
    )
    {
        await using var shop = await StartAsync(provider);
        var jobs = shop.Jobs.OutsideTransaction();
        var workflows = shop.Get<IWorkflows>().OutsideTransaction();
        var store = shop.Get<IKvStore>().OutsideTransaction();
        var timers = shop.Get<ITimers>().OutsideTransaction();
        var client = shop.Get<LetterClient>().OutsideTransaction();
        shop.Db.Add(new Note("unsaved"));
        shop.Db.ChangeTracker.DetectingAllChanges += (_, _) =>
            Assert.Fail("The context was inspected.");

        await SendAsync();
        await using (await shop.Db.Database.BeginTransactionAsync(Ct))
        {
            await SendAsync();
        }

        async Task SendAsync()
        {
            var job = await jobs.EnqueueTextAsync(
                "shop/post",
                "a",
                new() { OrderingKey = "a" },
                Ct
            );
            Assert.Equal(JobState.Succeeded, (await jobs.WaitAsync(job, Ct))!.State);
            var flow = await workflows.StartAsync("shop/track", "a", null, Ct);
            Assert.True((await workflows.WaitAsync("shop/track", flow, Ct))!.HasEnded);
            Assert.True((await store.EnqueueTextAsync("post", "a", null, Ct)).IsCommitted);
            await timers.DeleteAsync("none", ct: Ct);
            await SendAllAsync(client);
        }
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_client_outlives_its_scope_unless_the_work_needs_values_of_that_scope(
        bool carries
    )
    {
        await using var shop = await StartAsync(
            "sqlite",
            waverless =>
            {
                if (carries)
                {
                    waverless.CarryScoped<Region>(
                        "region",
                        one => one.Name,
                        (one, name) => one.Name = name
                    );
                }
            }
        );
        var scope = shop.Get<IServiceScopeFactory>().CreateAsyncScope();
        scope.ServiceProvider.GetRequiredService<Region>().Name = "north";
        var jobs = scope.ServiceProvider.GetRequiredService<IJobs>().OutsideTransaction();
        var client = scope.ServiceProvider.GetRequiredService<LetterClient>().OutsideTransaction();
        var job = await client.EnqueueLocateJobAsync(ct: Ct);
        Assert.Equal(carries ? "north" : "none", await job.GetResultAsync(Ct));

        await scope.DisposeAsync();

        if (carries)
        {
            await RefusesAsync(
                "is disposed",
                async () => await jobs.EnqueueAsync("shop/locate", ct: Ct)
            );
            await RefusesAsync("is disposed", () => client.StartTrackAsync("a", ct: Ct));
            await RefusesAsync("is disposed", () => client.EnqueuePostAsync("a", ct: Ct));
        }
        else
        {
            await jobs.EnqueueAsync("shop/locate", ct: Ct);
            await SendAllAsync(client);
        }
    }

    [Theory]
    [InlineData("sqlite", "command", false)]
    [InlineData("sqlite", "command", true)]
    [InlineData("postgres", "command", false)]
    [InlineData("postgres", "command", true)]
    public async Task An_undeclared_send_during_another_task_is_refused_and_leaves_the_save_intact(
        string provider,
        string moment,
        bool hasTransaction
    )
    {
        await using var shop = await StartAsync(provider);
        var db = shop.Db;
        await using var transaction = hasTransaction
            ? await db.Database.BeginTransactionAsync(Ct)
            : null;
        _pause.Moment = moment;
        var saving = Task.Run(
            async () =>
            {
                await db.WriteAsync("row");
                await (transaction?.CommitAsync(Ct) ?? Task.CompletedTask);
            },
            Ct
        );
        await _pause.Reached.Task.WaitAsync(Ct);

        await RefusesAsync(Declaration, () => shop.NoteAsync("refused"));

        _pause.Release.SetResult();
        await saving;
        await shop.Database.ExpectAsync("row");
    }

    [Theory, MemberData(nameof(Providers))]
    public async Task An_undeclared_send_during_the_commit_of_another_task_is_refused(
        string provider
    ) =>
        await An_undeclared_send_during_another_task_is_refused_and_leaves_the_save_intact(
            provider,
            "committed",
            hasTransaction: true
        );

    [Theory, InlineData("sqlite"), InlineData("postgres")]
    public async Task An_undeclared_send_during_the_interceptors_of_another_task_is_refused(
        string provider
    )
    {
        await using var shop = await StartAsync(provider);
        var db = shop.Db;
        _pause.Moment = "saving";
        var saving = Task.Run(() => db.WriteAsync("row"), Ct);
        await _pause.Reached.Task.WaitAsync(Ct);

        await RefusesAsync(Declaration, () => shop.NoteAsync("refused"));

        _pause.Release.SetResult();
        await saving;
        await shop.Database.ExpectAsync("row");
    }

    [Fact]
    public async Task The_interceptors_of_a_commit_can_send()
    {
        await using var shop = await StartAsync("postgres");
        await using var transaction = await shop.Db.Database.BeginTransactionAsync(Ct);
        _pause.Send = text => shop.NoteAsync(text);

        await transaction.CommitAsync(Ct);

        _pause.Send = null;
        await shop.Database.ExpectAsync("committing", "committed");
    }

    [Fact]
    public async Task A_failure_of_change_detection_names_the_declaration()
    {
        await using var shop = await StartAsync("sqlite");
        shop.Db.ChangeTracker.DetectingAllChanges += (_, _) =>
            throw new InvalidOperationException("Collection was modified.");

        await RefusesAsync(Declaration, () => shop.NoteAsync("refused"));
    }

    [Fact]
    public async Task A_send_beside_an_open_reader_names_the_declaration()
    {
        await using var shop = await StartAsync("postgres");
        await shop.Db.WriteAsync("row");
        await using var transaction = await shop.Db.Database.BeginTransactionAsync(Ct);

        await foreach (var _ in shop.Db.Notes)
        {
            await RefusesAsync(Declaration, () => shop.NoteAsync("refused"));
        }
    }

    [Theory, InlineData("mariadb"), InlineData("npgsql"), InlineData("postgres")]
    public async Task A_save_and_its_commit_wait_for_a_send_that_has_begun(string provider)
    {
        await using var shop = await StartAsync(provider);
        await shop.NoteAsync("first");
        List<string> expected = ["first"];
        for (var round = 0; round < 20; round++)
        {
            await using var transaction = await shop.Db.Database.BeginTransactionAsync(Ct);
            var sending = shop.NoteAsync($"job {round}");
            if (round % 2 == 0)
            {
                await shop.Db.WriteAsync($"row {round}");
                expected.Add($"row {round}");
            }

            await transaction.CommitAsync(Ct);
            if (await Record.ExceptionAsync(() => sending) is { } refusal)
            {
                Assert.Contains(Declaration, refusal.Message, StringComparison.Ordinal);
            }
            else
            {
                expected.Add($"job {round}");
            }
        }

        await shop.Database.ExpectAsync([.. expected]);
    }

    private static async Task SendAllAsync(LetterClient client)
    {
        await client.EnqueuePostAsync("a", ct: Ct);
        var job = await client.EnqueuePostJobAsync("a", ct: Ct);
        Assert.Equal("a", await job.GetResultAsync(Ct));
        var workflow = await client.StartTrackAsync("a", ct: Ct);
        Assert.Equal("a", await workflow.GetResultAsync(Ct));
    }

    private async Task<Shop> StartAsync(
        string provider,
        Action<IWaverlessBuilder>? configure = null
    )
    {
        var database = await databases.CreateAsync(provider);
        return await Shop.StartAsync(
            database,
            databases.NewPath(),
            waverless =>
            {
                waverless
                    .AddLetterFunctions()
                    .AddFunctionClient(caller => new LetterClient(caller));
                configure?.Invoke(waverless);
            },
            services =>
                services
                    .AddScoped<Region>()
                    .AddWaverlessDbContext<ShopDb>(
                        (_, options) => database.Connect(options.AddInterceptors(_pause))
                    )
        );
    }

    /// <summary>Holds the first operation that reaches a moment.</summary>
    private sealed class Pause
        : ISaveChangesInterceptor,
            IDbCommandInterceptor,
            IDbTransactionInterceptor
    {
        public string? Moment { get; set; }

        public Func<string, Task>? Send { get; set; }

        public TaskCompletionSource Reached { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Release { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ValueTask<InterceptionResult<int>> SavingChangesAsync(
            DbContextEventData eventData,
            InterceptionResult<int> result,
            CancellationToken cancellationToken = default
        ) => AtAsync("saving", result);

        public ValueTask<DbDataReader> ReaderExecutedAsync(
            DbCommand command,
            CommandExecutedEventData eventData,
            DbDataReader result,
            CancellationToken cancellationToken = default
        ) => AtAsync("command", result);

        public async ValueTask<InterceptionResult> TransactionCommittingAsync(
            DbTransaction transaction,
            TransactionEventData eventData,
            InterceptionResult result,
            CancellationToken cancellationToken = default
        )
        {
            await (Send?.Invoke("committing") ?? Task.CompletedTask);
            return result;
        }

        public async Task TransactionCommittedAsync(
            DbTransaction transaction,
            TransactionEndEventData eventData,
            CancellationToken cancellationToken = default
        )
        {
            await (Send?.Invoke("committed") ?? Task.CompletedTask);
            await AtAsync("committed", 0);
        }

        // Without this method, a function refuses a context whose interceptor watches commits.
        public DbTransaction TransactionUsed(
            DbConnection connection,
            TransactionEventData eventData,
            DbTransaction result
        ) => result;

        private async ValueTask<T> AtAsync<T>(string moment, T result)
        {
            if (moment == Moment && Reached.TrySetResult())
            {
                await Release.Task;
            }

            return result;
        }
    }
}

public sealed class Region
{
    public string? Name { get; set; }
}

[Functions("shop", Json = typeof(LetterJson))]
public static class LetterFunctions
{
    [QueueTrigger]
    public static string Post(string text) => text;

    [QueueTrigger]
    public static string Locate(FunctionContext context) =>
        context.Services.GetRequiredService<Region>().Name ?? "none";

    [Workflow]
    public static Task<string> TrackAsync(WorkflowContext flow, string text) =>
        Task.FromResult(text);
}

[FunctionClient(typeof(LetterFunctions))]
public sealed partial class LetterClient;

[JsonSerializable(typeof(string))]
internal sealed partial class LetterJson : JsonSerializerContext;
