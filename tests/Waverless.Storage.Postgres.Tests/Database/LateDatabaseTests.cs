using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;
using Waverless.Hosting;
using Waverless.Hosting.Cluster;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Runtime;
using Waverless.Storage.Postgres.EntityFramework;
using Waverless.Storage.Postgres.Guides;

namespace Waverless.Storage.Postgres.Database;

/// <summary>Tests applications that create their database while they start.</summary>
public sealed class LateDatabaseTests : IDisposable
{
    private readonly string _database =
        $"{SharedServer.Server.ConnectionString};Database={SharedServer.NewName()}";

    [Fact]
    public async Task Resolving_public_and_hosted_services_does_not_connect()
    {
        var builder = CreateWeb();
        AddNode(builder.Services);
        await using var app = builder.Build();
        app.MapWaverless();
        await using var scope = app.Services.CreateAsyncScope();

        Assert.All(
            builder.Services.Where(one =>
                one.ServiceType.IsVisible
                && one.ServiceType.FullName!.StartsWith("Waverless.", StringComparison.Ordinal)
            ),
            one =>
                scope.ServiceProvider.GetKeyedService(
                    one.ServiceType,
                    one.IsKeyedService ? "shop" : null
                )
        );
        Assert.NotEmpty(app.Services.GetServices<IHostedService>());
        Assert.NotEmpty(
            scope.ServiceProvider.GetRequiredService<ShopDb>().Database.GenerateCreateScript()
        );
        Assert.Null(app.Services.GetRequiredService<DeferredStart>().Node);
    }

    [FullRunFact]
    public async Task Startup_code_can_send_once_it_has_created_the_database()
    {
        var builder = CreateWeb();
        AddNode(builder.Services);
        await using var app = builder.Build();
        var jobs = app.Services.GetRequiredService<IJobs>();
        var invoker = app.Services.GetRequiredService<IFunctionInvoker>();

        var early = await Assert.ThrowsAsync<ClusterSetupException>(async () =>
            await jobs.EnqueueTextAsync("shop/mail", "early")
        );
        await RecreateAsync(app.Services);
        await RecreateAsync(app.Services);
        await SeedAsync(app.Services);
        await app.StartAsync();

        Assert.Contains("before the first use", early.Message, StringComparison.Ordinal);
        Assert.Equal("pong", (await invoker.InvokeAsync(new("shop/ping", default))).Text);
        await WaitForSeedAsync(app);
        await app.StopAsync();
    }

    [FullRunFact]
    public async Task An_earlier_hosted_service_can_create_the_database()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        AddStep(builder.Services, RecreateAsync);
        AddNode(builder.Services);
        AddStep(builder.Services, SeedAsync);
        using var host = builder.Build();

        await host.StartAsync();

        await WaitForSeedAsync(host);
        await host.StopAsync();
    }

    [FullRunFact]
    public async Task A_later_hosted_service_can_create_and_seed_the_database()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        AddNode(builder.Services);
        AddStep(builder.Services, RecreateAsync);
        AddStep(
            builder.Services,
            services =>
            {
                services.GetRequiredService<IJobs>().NewId("shop/mail");
                Assert.True(services.GetRequiredService<Node>().IsReady);
                return SeedAsync(services);
            }
        );
        using var host = builder.Build();

        await host.StartAsync();

        await WaitForSeedAsync(host);
        await host.StopAsync();
    }

    [FullRunFact]
    public async Task An_unused_node_is_ready_before_the_web_server_listens()
    {
        var (builder, wasReady) = (CreateWeb(), false);
        AddNode(builder.Services);
        AddStep(builder.Services, RecreateAsync);
        await using var app = builder.Build();
        app.MapWaverless();
        app.Services.GetRequiredService<DeferredStart>()
            .WhenOpen(() => wasReady = app.Urls.All(url => new Uri(url).Port == 0));

        await app.StartAsync();

        Assert.True(wasReady);
        await app.StopAsync();
    }

    [Fact]
    public async Task A_database_that_stays_missing_fails_the_start() =>
        Assert.Contains(
            "CREATE DATABASE",
            await PostgresHost.RefusalAsync(waverless => AddNode(waverless.Services)),
            StringComparison.Ordinal
        );

    [FullRunFact]
    public async Task A_test_host_keeps_working_when_a_suite_recreates_the_database()
    {
        var builder = CreateWeb();
        AddNode(builder.Services);
        builder.Services.AddWaverlessIntegrationTesting();
        await using var app = builder.Build();
        await app.StartAsync();
        var host = app.Services.GetWaverlessTestHost();

        for (var test = 0; test < 2; test++)
        {
            await RecreateAsync(app.Services);
            await SeedAsync(app.Services);
            await host.RunUntilIdleAsync();
            Assert.Single(host.Invocations);

            await SqlDatabase.RunAsync(_database, "TRUNCATE orders, wv_test_outbox CASCADE");
            await SeedAsync(app.Services);
            await host.ResetAsync();
            await host.RunUntilIdleAsync();
            Assert.Empty(host.Invocations);
        }

        await app.StopAsync();
    }

    [FullRunFact]
    public async Task A_service_is_disposed_before_the_node_that_it_has_injected()
    {
        var services = new ServiceCollection().AddSingleton<Batcher>();
        services.AddSingleton(_ => NpgsqlDataSource.Create(_database));
        AddNode(services);
        var provider = services.BuildServiceProvider();
        var batcher = provider.GetRequiredService<Batcher>();
        await RecreateAsync(provider);
        await batcher.FlushAsync();
        var node = provider.GetRequiredService<Node>();

        await provider.DisposeAsync();

        Assert.Equal(2, batcher.Flushes);
        Assert.False(node.IsReady);
    }

    public void Dispose()
    {
        using var connection = new NpgsqlConnection(_database);
        NpgsqlConnection.ClearPool(connection);
    }

    private static WebApplicationBuilder CreateWeb()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        return builder;
    }

    private static void AddStep(IServiceCollection services, Func<IServiceProvider, Task> run) =>
        services.AddSingleton<IHostedService>(provider => new Step(() => run(provider)));

    private static async Task RecreateAsync(IServiceProvider services)
    {
        await using var scope = services.CreateAsyncScope();
        var database = scope.ServiceProvider.GetRequiredService<ShopDb>().Database;
        await database.EnsureDeletedAsync();
        await database.EnsureCreatedAsync();
    }

    /// <summary>Saves a row for which an interceptor enqueues a job.</summary>
    private static async Task SeedAsync(IServiceProvider services)
    {
        await using var scope = services.CreateAsyncScope();
        var shop = scope.ServiceProvider.GetRequiredService<ShopDb>();
        shop.Add(new Order(1, "before"));
        await shop.SaveChangesAsync();
    }

    private static Task WaitForSeedAsync(IHost host) =>
        Eventually.HoldsAsync(async () =>
            (await host.Services.GetRequiredService<IJobs>().ListAsync()).Jobs
                is [{ HasEnded: true, Error: null }]
        );

    private void AddNode(IServiceCollection services) =>
        services
            .AddWaverless(waverless =>
                waverless
                    .UsePostgres(_database)
                    .AddFunction("shop/ping", () => "pong")
                    .AddFunction("shop/mail", (string text) => text, f => f.OnMessage())
            )
            .AddScoped<OrderEvents>()
            .AddWaverlessDbContext<ShopDb>(
                (provider, options) =>
                    options
                        .UseNpgsql(_database)
                        .AddInterceptors(provider.GetRequiredService<OrderEvents>())
            );

    private sealed class Batcher([FromKeyedServices("shop")] IKvStore store) : IAsyncDisposable
    {
        public int Flushes { get; private set; }

        public async Task FlushAsync()
        {
            await store.SetTextAsync("batch", "rows");
            Flushes++;
        }

        public ValueTask DisposeAsync() => new(FlushAsync());
    }

    private sealed class Step(Func<Task> run) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => run();

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
