using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Cluster;
using Waverless.Cluster.Messages;
using Waverless.Hosting;
using Waverless.Hosting.Cluster;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Messaging;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.Storage.Postgres.Updates;

/// <summary>Functions with SQL run on a host that does not own their partition.</summary>
[ExpectsLog(Faults.Peers)]
public sealed class RemoteSqlTests : IAsyncDisposable
{
    private const ushort Commit = ClusterMessages.TransactionCommit;
    private const ushort Write = ClusterMessages.TransactionWrite;
    private const string Insert = "INSERT INTO payments DEFAULT VALUES";

    private readonly string _database = SharedServer.NewSchema();
    private readonly ConcurrentDictionary<ushort, Interceptor> _interceptors = new();
    private readonly List<PostgresHost> _hosts = [];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private PostgresHost Runner => _hosts[0];

    private PostgresHost Owner => _hosts[1];

    public async ValueTask DisposeAsync()
    {
        foreach (var host in _hosts)
        {
            await host.DisposeAsync();
        }
    }

    [DeepRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Calls_events_and_steps_commit_if_the_owner_lacks_the_function_or_the_app(
        bool isOtherApp
    )
    {
        var twin = Enumerable
            .Range(0, 10_000)
            .Select(i => $"a{i}")
            .First(name =>
                Shards.Of(new PartitionId(name, 0)) == Shards.Of(new PartitionId("shop", 0))
            );
        await StartAsync(isOtherApp ? twin : "shop");

        await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => Runner.CompleteAsync("shop/pay")));
        await AssertPaidAsync(10);
        await PayByMessageAsync(11);
        await RunWorkflowAsync();
        Assert.Equal(2, await SqlDatabase.CountAsync(_database, "orders"));

        await Runner.SqlAsync($"SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; {Insert}");
        var violation = await Runner.CallAsync(
            "shop/sql",
            new SqlFunction.Input("INSERT INTO lines VALUES (9)")
        );
        Assert.Contains("foreign key", violation.Error);
        Assert.EndsWith(Insert, await Runner.Store("shop").GetTextAsync("last", Ct));
    }

    [DeepRunFact]
    public async Task A_lost_request_or_reply_commits_rows_and_keys_exactly_once()
    {
        await StartAsync();
        var paid = 0;
        foreach (var kind in (ushort[])[Commit, Write])
        {
            foreach (var arrives in (bool[])[false, true])
            {
                Lose(kind, arrives);
                await Runner.CompleteAsync("shop/pay");
                await AssertPaidAsync(++paid);
                Lose(kind, arrives);
                await PayByMessageAsync(++paid);
            }
        }
    }

    [FullRunFact]
    public async Task A_step_whose_replies_are_lost_commits_once()
    {
        await StartAsync();
        Lose(Commit, arrives: true);
        Lose(Write, arrives: true);
        await RunWorkflowAsync();
        Assert.Equal(2, await SqlDatabase.CountAsync(_database, "orders"));
    }

    [FullRunFact]
    public async Task A_transaction_cannot_commit_after_the_owner_has_cancelled_its_ticket()
    {
        await StartAsync();
        Func<Task<TransportReply>>? late = null;
        Once(
            Write,
            send =>
            {
                late = send;
                return Task.FromResult(InterceptedTransport.Lost);
            }
        );
        Once(
            Commit,
            async send =>
            {
                var reply = await send();
                (await late!()).Dispose();
                return reply;
            }
        );

        await Runner.CompleteAsync("shop/pay");
        await AssertPaidAsync(1);
    }

    [FullRunFact]
    public async Task A_call_whose_connection_is_lost_returns_only_when_its_keys_are_visible()
    {
        await StartAsync();
        var (written, waiting) = (new TaskCompletionSource(), new TaskCompletionSource());
        Once(
            Write,
            async send =>
            {
                var reply = await send();
                written.SetResult();
                await waiting.Task;
                await Task.Delay(100, CancellationToken.None);
                return reply;
            }
        );
        Once(
            Commit,
            async send =>
            {
                await Task.WhenAny(send(), written.Task);
                waiting.SetResult();
                return InterceptedTransport.Lost;
            }
        );

        await Runner.CompleteAsync("shop/pay");
        await AssertPaidAsync(1);
    }

    [FullRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    [ExpectsLog(Faults.Database | Faults.Store, LogId.Evicted)]
    public async Task A_call_commits_once_if_the_owner_is_replaced_during_the_commit(bool isStaged)
    {
        await StartAsync();
        Once(
            Write,
            async send =>
            {
                using var before = isStaged ? await send() : default;
                Owner.Node.Cluster!.Leases!.Evict(DataAlert.Restored);
                await SqlDatabase.RunAsync(
                    _database,
                    $"UPDATE wv_node SET present = false WHERE node = {Owner.Node.Cluster!.Self}"
                );
                await Eventually.HoldsAsync(() => Runner.Serves("shop"));
                using var after = isStaged ? default : await send();
                return InterceptedTransport.Lost;
            }
        );

        await Runner.CompleteAsync("shop/pay");
        await AssertPaidAsync(1);
    }

    [FullRunFact]
    public async Task A_function_commits_if_its_affinity_excludes_the_owner()
    {
        await SqlDatabase.RunAsync(_database, "CREATE TABLE payments (id serial)");
        foreach (var tag in (string[])["near", "far"])
        {
            await AddHostAsync(waverless =>
                waverless
                    .UsePostgres(options => options.Tags.Add(tag))
                    .Configure(options => options.CodeVersion = tag)
                    .AddFunction(
                        "shop/pay",
                        PayAsync,
                        f => f.Post().OnMessage().Reads("paid").Writes("paid").Affinity(["near"])
                    )
            );
        }

        await Eventually.HoldsAsync(() =>
            Owner.Serves("shop") && Owner.Node.Cluster!.View.IndexOf(Runner.Node.Cluster!.Self) >= 0
        );
        await Owner.CompleteAsync("shop/pay");
        await PayByMessageAsync(2);
    }

    private static async Task PayAsync(FunctionContext context, NpgsqlTransaction sql)
    {
        var paid = int.Parse(await context.GetTextAsync("paid") ?? "0", null);
        await SqlDatabase.RunAsync(sql, Insert);
        await context.SetTextAsync("paid", $"{paid + 1}");
    }

    private static async Task<string> OrderAsync(WorkflowContext flow, string input)
    {
        foreach (var id in (int[])[1, 2])
        {
            await flow.Step(
                "order",
                () =>
                    SqlDatabase.RunAsync(
                        flow.Services.GetRequiredService<NpgsqlTransaction>(),
                        $"INSERT INTO orders VALUES ({id}, 'tea')"
                    )
            );
        }

        return input;
    }

    private void Once(ushort kind, Interceptor intercept) =>
        _interceptors[kind] = send =>
            _interceptors.TryRemove(kind, out _) ? intercept(send) : send();

    private void Lose(ushort kind, bool arrives) =>
        Once(
            kind,
            async send =>
            {
                using var reply = arrives ? await send() : default;
                return InterceptedTransport.Lost;
            }
        );

    private async Task AssertPaidAsync(int count)
    {
        Assert.Equal($"{count}", await Runner.Store("shop").GetTextAsync("paid", Ct));
        Assert.Equal(count, await SqlDatabase.CountAsync(_database, "payments"));
        Assert.Empty(_interceptors);
    }

    private async Task PayByMessageAsync(int count)
    {
        var store = Runner.Store("shop");
        await store.CommitAsync(new KvBatch().Enqueue("shop/pay", "m"u8), Ct);
        await Eventually.HoldsAsync(async () =>
            await store.GetTextAsync("paid", Ct) != $"{count - 1}"
        );
        await AssertPaidAsync(count);
    }

    private async Task RunWorkflowAsync()
    {
        var workflows = Runner.Services.GetRequiredService<IWorkflows>();
        var id = await workflows.StartAsync("shop/order", ct: Ct);
        Assert.Null((await workflows.WaitAsync("shop/order", id, Ct))!.Error);
    }

    private async Task StartAsync(string appOfOwner = "shop")
    {
        await SqlDatabase.RunAsync(
            _database,
            SqlDatabase.Tables + "CREATE TABLE payments (id serial)"
        );
        await AddHostAsync(waverless =>
            waverless
                .AddSqlFunction()
                .AddFunction(
                    "shop/pay",
                    PayAsync,
                    f => f.Post().OnMessage().Reads("paid").Writes("paid")
                )
                .AddWorkflow(
                    "shop/order",
                    (WorkflowContext flow, string input) => OrderAsync(flow, input)
                )
        );
        await AddHostAsync(waverless => waverless.AddFunction($"{appOfOwner}/other", () => { }));
        await Eventually.HoldsAsync(() => Owner.Serves("shop"));
    }

    private async Task AddHostAsync(Action<IWaverlessBuilder> configure) =>
        _hosts.Add(
            await PostgresHost.StartAsync(
                _database,
                waverless =>
                {
                    waverless.Services.AddSingleton<TransportLayer>(
                        inner => new InterceptedTransport(inner, _interceptors)
                    );
                    configure(waverless);
                }
            )
        );
}
