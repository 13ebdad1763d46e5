using System.Collections.Concurrent;
using System.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Tenancy;
using Waverless.Testing.Tenancy;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Testing.Joining;

public sealed class UnitOfWorkTests
{
    private readonly ConcurrentQueue<string> _notes = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Undeclared_changes_commit_together_or_not_at_all(bool throws)
    {
        await using var host = await StartAsync(w =>
            w.AddFunction("a/changed", () => _notes.Enqueue("key"), f => f.OnNew("key"))
                .AddWorkflow(
                    "a/flow",
                    (WorkflowContext flow, int _) =>
                        flow.Step(
                            "note",
                            async () =>
                            {
                                await Task.Yield();
                                _notes.Enqueue("workflow");
                            }
                        )
                )
        );
        var captured = host.Services.GetRequiredService<IKvStore>();
        var failure = throws ? new IOException() : null;

        var thrown = await Record.ExceptionAsync(() =>
            WorkOf(host)
                .RunAsync(
                    async (IJobs jobs, ITimers timers, IWorkflows workflows) =>
                    {
                        await captured.SetTextAsync("key", "value");
                        await captured.SaveAsync(new Contact(1, "mail"));
                        Assert.Equal(
                            1,
                            await captured
                                .Query<Contact>()
                                .Where(Contact.By.Mail == "mail")
                                .CountAsync()
                        );
                        await jobs.EnqueueTextAsync("a/note", "job");
                        await timers.SetAsync(
                            new NamedTimer(
                                "t",
                                "note",
                                FunctionTimer.Once(DateTimeOffset.UnixEpoch.AddDays(1))
                            ).WithText("timer")
                        );
                        await workflows.StartAsync("a/flow", 0);
                        return failure is null ? 0 : throw failure;
                    }
                )
        );
        await host.RunUntilIdleAsync();

        Assert.Equal(failure, thrown);
        Assert.Equal(throws ? "" : "job key timer workflow", string.Join(' ', _notes.Order()));
        Assert.Equal(throws ? 0 : 1, await captured.Query<Contact>().CountAsync());
    }

    [Fact]
    public async Task A_conflict_reruns_the_code_in_a_new_scope()
    {
        await using var host = await StartAsync();
        var scopes = new HashSet<IServiceProvider>();

        var seen = await WorkOf(host)
            .RunAsync(
                async (IKvStore store, IServiceProvider scope) =>
                {
                    var text = await store.GetTextAsync("key");
                    if (scopes.Add(scope) && text is null)
                    {
                        await store.OutsideTransaction().SetTextAsync("key", "other");
                    }

                    await store.EnqueueTextAsync("note", $"saw {text}");
                    return text;
                }
            );
        await host.RunUntilIdleAsync();

        Assert.Equal(("other", 2), (seen, scopes.Count));
        Assert.Equal(["saw other"], _notes);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Code_that_returns_after_a_cancellation_or_timeout_commits_nothing(
        bool cancels
    )
    {
        await using var host = await StartAsync();
        using var source = new CancellationTokenSource();
        var work = WorkOf(host).WithTimeout(TimeSpan.FromMinutes(2));

        var running = Record.ExceptionAsync(() =>
            work.RunAsync(
                async (IKvStore store, CancellationToken token) =>
                {
                    await Task.WhenAny(Task.Delay(TimeSpan.FromHours(1), host.Time, token));
                    await store.SetTextAsync("key", "value", ct: CancellationToken.None);
                },
                source.Token
            )
        );

        await host.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.False(running.IsCompleted);
        await (cancels ? source.CancelAsync() : host.AdvanceAsync(TimeSpan.FromMinutes(1)));

        var thrown = await running;
        Assert.True(
            cancels
                ? (thrown as OperationCanceledException)?.CancellationToken == source.Token
                : thrown is InvocationRefusedException { Status: InvocationStatus.TimedOut },
            $"{thrown}"
        );
        Assert.Null(await host.Store("a").GetTextAsync("key"));
    }

    [Theory, ExpectsLog(Faults.Functions)]
    [InlineData("unit")]
    [InlineData("function")]
    [InlineData("step")]
    public async Task A_unit_joins_its_caller_which_cannot_commit_a_part_of_it(string caller)
    {
        await using var host = await StartAsync(w =>
            w.AddFunction(
                    "a/function",
                    (string text, IWaverlessUnitOfWork work) => RunAsync(work, text),
                    f => f.Sends("note")
                )
                .AddWorkflow(
                    "a/step",
                    (WorkflowContext flow, string text) =>
                        flow.Step(
                            "run",
                            () =>
                                RunAsync(
                                    flow.Services.GetRequiredService<IWaverlessUnitOfWork>(),
                                    text
                                )
                        )
                )
        );

        foreach (var text in (string[])["inner fails", "outer fails", "commits"])
        {
            _ = await Record.ExceptionAsync(() =>
                caller switch
                {
                    "unit" => WorkOf(host).RunAsync(() => RunAsync(WorkOf(host), text)),
                    "function" => host.Invoke("a/function", text),
                    _ => host
                        .Services.GetRequiredService<IWorkflows>()
                        .StartAsync("a/step", text)
                        .AsTask(),
                }
            );
        }

        await host.RunUntilIdleAsync();
        Assert.Equal(["commits"], _notes);

        static async Task RunAsync(IWaverlessUnitOfWork work, string text)
        {
            await RefusesAsync("another app", work.InApp("b"));
            await RefusesAsync("another app", work.InPartition("b"));
            _ = await Record.ExceptionAsync(() =>
                work.RunAsync(
                    async (IJobs jobs) =>
                    {
                        await jobs.EnqueueTextAsync("a/note", text);
                        Assert.NotEqual("inner fails", text);
                    }
                )
            );
            Assert.NotEqual("outer fails", text);
        }
    }

    [Fact]
    public async Task A_unit_changes_and_scans_the_data_of_its_partition_key()
    {
        await using var host = await StartAsync(w =>
            w.AddFunction("a/deal", (Deal deal) => { }, f => f.Writes<Deal>())
        );

        await WorkOf(host).InPartition("x").RunAsync(SaveAsync);
        var refused = await Assert.ThrowsAnyAsync<Exception>(() =>
            WorkOf(host).RunAsync(SaveAsync)
        );

        Assert.Contains("InPartition", refused.Message);
        Assert.NotNull(await host.Store("a").GetAsync(Deal.KeyOf("x", 1)));

        static async Task<int> SaveAsync(IServiceProvider scope, CancellationToken ct)
        {
            var store = scope.GetRequiredService<IKvStore>();
            await store.SaveAsync(new Deal("x", 1, 5), ct: ct);
            Assert.Single((await store.ScanAsync(KvRange.Prefix("deal_x_"), ct: ct)).Entries);
            Assert.Equal(1, await store.Query<Deal>(ct).CountAsync());
            return 0;
        }
    }

    [Fact]
    public async Task A_unit_has_the_tenant_of_its_caller()
    {
        await using var crm = await Crm.StartAsync(partitions: 4);
        var work = WorkOf(crm.Host);
        await RefusesAsync("is missing", work);
        using (TenantScope.BeginAcross())
        {
            await work.RunAsync(async () => await crm.Store.SaveAsync(new Tariff(1, 2)));
        }

        foreach (var tenant in (string[])["x", "y"])
        {
            using var selected = TenantScope.Begin(tenant);
            await RefusesAsync("Omit the key", work.InPartition("z"));
            await work.RunAsync(async () =>
            {
                Assert.Equal(0, await crm.Store.Query<Contact>().CountAsync());
                Assert.NotNull(await crm.Store.GetAsync(Tariff.KeyOf(1)));
                await crm.Store.SaveAsync(new Contact(1, tenant));
            });
            Assert.Equal(tenant, (await crm.Store.GetAsync(Contact.KeyOf(1)))?.Mail);
        }
    }

    [Fact]
    public async Task Middleware_cannot_make_a_unit_appear_committed()
    {
        var skips = false;
        await using var host = await StartAsync(w =>
            w.UseFunctionMiddleware(
                async (context, next) =>
                {
                    _ = skips ? null : await Record.ExceptionAsync(() => next(context).AsTask());
                    return InvocationResult.Completed();
                }
            )
        );

        Assert.Equal(7, await WorkOf(host).RunAsync(() => Task.FromResult(7)));
        await Assert.ThrowsAsync<IOException>(() =>
            WorkOf(host).RunAsync(() => throw new IOException())
        );
        skips = true;
        await RefusesAsync("did not run", WorkOf(host));
    }

    [Fact]
    public async Task A_unit_that_cannot_be_atomic_is_refused()
    {
        await using var host = await StartAsync(w => w.AddFunction("b/other", () => { }));
        await RefusesAsync("InApp(", WorkOf(host));
        await RefusesAsync("'c'", WorkOf(host).InApp("c"));
        await WorkOf(host)
            .InApp("b")
            .RunAsync(async (IJobs jobs) => await jobs.EnqueueTextAsync("a/note", ""));
        using var ambient = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
        await RefusesAsync("TransactionScope", WorkOf(host).InApp("b"));
    }

    private static IWaverlessUnitOfWork WorkOf(WaverlessTestHost host) =>
        host.Services.GetRequiredService<IWaverlessUnitOfWork>();

    private static async Task RefusesAsync(string reason, IWaverlessUnitOfWork work) =>
        Assert.Contains(
            reason,
            (await Record.ExceptionAsync(() => work.RunAsync(() => Task.CompletedTask)))?.Message
        );

    private Task<WaverlessTestHost> StartAsync(Action<IWaverlessBuilder>? add = null) =>
        WaverlessTestHost.StartAsync(waverless =>
        {
            waverless.AddFunction(
                "a/note",
                (string text) => _notes.Enqueue(text),
                f => f.OnMessage()
            );
            add?.Invoke(waverless);
        });
}
