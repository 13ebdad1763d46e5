using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Hosting.Cluster;
using Waverless.Runtime;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>The distribution of connections among keys, apps and hosts.</summary>
public sealed class ConnectionSharesTests
{
    private readonly ConnectionShares _shares = new(40, canOverdraw: true);

    [Fact]
    public void A_key_with_a_queue_leaves_connections_to_another_key_until_both_have_as_many()
    {
        var (first, second) = (Request(new("shop", "a"), 100), Request(new("shop", "b"), 100));
        Assert.Equal((32, 3), (Held(first), Held(second)));

        first[..32].ForEach(_shares.Release);

        Assert.Equal((16, 16), (Held(first), Held(second)));
    }

    [Fact]
    public void An_app_with_many_keys_leaves_connections_to_other_apps_and_to_its_calls()
    {
        Assert.Equal(
            38,
            Enumerable.Range(0, 100).Sum(key => Held(Request(new("shop", $"{key}"), 1)))
        );
        Assert.Equal(1, Held(Request(new("mail", "a"), 9)));
        Assert.All([2, 4, 6], level => Assert.Equal(1, Held(Request(new("shop", "0", level), 9))));
    }

    [Fact]
    public async Task A_function_has_no_connection_until_it_requests_its_transaction()
    {
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var host = await PostgresHost.StartAsync(
            $"{SharedServer.NewSchema()};Maximum Pool Size=1",
            w =>
                w.AddFunction(
                    "shop/late",
                    async (bool waits, FunctionContext context) =>
                    {
                        await (waits ? release.Task : Task.CompletedTask);
                        return await SqlDatabase.RunAsync(
                            context.Services.GetRequiredService<NpgsqlTransaction>(),
                            "SELECT 1"
                        );
                    }
                )
        );
        await host.TextOfAsync("shop/late", false);

        var waiting = Task.WhenAll(
            Enumerable.Range(0, 10).Select(_ => host.TextOfAsync("shop/late", true))
        );

        Assert.Equal("1", await host.TextOfAsync("shop/late", false));
        release.SetResult();
        Assert.All(await waiting, text => Assert.Equal("1", text));
    }

    [DeepRunFact]
    [ExpectsLog(Faults.Peers)]
    public async Task Hosts_divide_the_connections_of_the_server_and_queue_if_it_has_none_left()
    {
        var role = await SharedServer.NewRoleAsync();
        var (name, database) = await SharedServer.NewDatabaseAsync();
        await SqlDatabase.RunAsync(
            database,
            $"ALTER DATABASE {name} OWNER TO {role}; ALTER ROLE {role} CONNECTION LIMIT 50"
        );
        Task<PostgresHost> StartAsync() =>
            PostgresHost.StartAsync(
                $"{database};Username={role}",
                w =>
                    w.AddFunction(
                        "shop/one",
                        (NpgsqlTransaction sql) => SqlDatabase.RunAsync(sql, "SELECT 1")
                    )
            );
        await using var host = await StartAsync();
        var shares = ((PostgresCluster)host.Services.GetRequiredService<ISharedDatabase>())
            .Functions!
            .Shares;
        Assert.Equal(26, shares.Size);

        await SqlDatabase.RunAsync(database, $"ALTER ROLE {role} CONNECTION LIMIT 0");
        var waiting = Task.Run(
            () => host.TextOfAsync("shop/one"),
            TestContext.Current.CancellationToken
        );
        await Eventually.HoldsAsync(() => shares.Size == 2);
        await SqlDatabase.RunAsync(database, $"ALTER ROLE {role} CONNECTION LIMIT 50");
        Assert.Equal("1", await waiting);

        await using var second = await StartAsync();
        await Eventually.HoldsAsync(() => shares.Size == 11);
    }

    private static int Held(List<ConnectionSlot> slots) =>
        slots.Count(slot => slot is { Task.IsCompleted: true, HasEnded: false });

    private List<ConnectionSlot> Request(ShareKey key, int count)
    {
        var slots = Enumerable.Range(0, count).Select(_ => new ConnectionSlot(key)).ToList();
        slots.ForEach(_shares.Request);
        return slots;
    }
}
