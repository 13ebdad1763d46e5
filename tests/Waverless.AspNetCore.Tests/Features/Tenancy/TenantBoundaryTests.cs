using System.Collections.Concurrent;
using System.Net;
using System.Security.Claims;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Hosts;
using Waverless.AspNetCore.Users;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Invocations.Idempotency;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Timers;

namespace Waverless.AspNetCore.Functions;

/// <summary>Jobs belong to users, and idempotency keys and timer names belong to tenants.</summary>
public sealed class TenantBoundaryTests
{
    private static readonly NamedTimer Daily = new(
        "t",
        "work",
        FunctionTimer.Every(TimeSpan.FromDays(1))
    );
    private readonly ConcurrentQueue<string> _seen = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [FullRunTheory]
    [InlineData("/a/start")]
    [InlineData("/a/inject")]
    [InlineData("/a/later")]
    [InlineData("/own")]
    [InlineData(null)]
    public async Task A_job_and_its_continuation_belong_to_the_user_of_the_request(string? path)
    {
        await using var node = await StartJobsAsync();
        await (
            path is null
                ? node
                    .Services.GetRequiredService<IFunctionInvoker>()
                    .InvokeAsync(new("a/start", default) { User = UserOf("acme") }, Ct)
                    .AsTask()
                : (Task)SendAsync(node, HttpMethod.Post, path, "acme")
        );
        var (jobs, catalog) = (
            node.Services.GetRequiredService<IJobs>(),
            node.Services.GetRequiredService<FunctionCatalog>()
        );
        var job = await Eventually.FindAsync(async () =>
            _seen.TryPeek(out var id) ? await jobs.WaitAsync(id, Ct) : null
        );

        foreach (var id in new[] { job.Id, job.ContinuedBy! })
        {
            var url = $"/_waverless/jobs/{id}";
            Assert.Equal(HttpStatusCode.OK, await SendAsync(node, HttpMethod.Get, url, "acme"));
            Assert.Equal(
                HttpStatusCode.NotFound,
                await SendAsync(node, HttpMethod.Get, url, "globex")
            );
            Assert.Equal(
                HttpStatusCode.NotFound,
                await SendAsync(node, HttpMethod.Delete, url, null)
            );
            Assert.NotNull(await catalog.For(UserOf("acme")).FindJobAsync(id, Ct));
            Assert.Null(await catalog.For(UserOf("globex")).FindJobAsync(id, Ct));
        }
    }

    [Fact]
    public void A_mixed_batch_does_not_remove_the_owner()
    {
        var owned = default(Baggage).With(BaggageTag.Owner, "a");

        Assert.Equal(Baggage.UnknownOwner, owned.Intersect(default).Owner);
    }

    [FullRunTheory]
    [InlineData("message")]
    [InlineData("batch")]
    [InlineData("job")]
    [InlineData("call")]
    public async Task An_idempotency_key_takes_effect_once_for_each_tenant(string kind)
    {
        await using var node = await StartTenantsAsync();
        foreach (var tenant in new[] { null, "acme", "globex", "acme", null })
        {
            using var scope = ScopeOf(node, tenant);
            await UseKeyAsync(scope.ServiceProvider, kind);
        }

        using var last = ScopeOf(node, "initech");
        var request = new InvocationRequest("a/use", Payload.FromText(kind));
        Assert.True(
            (
                await last
                    .ServiceProvider.GetRequiredService<IFunctionInvoker>()
                    .InvokeAsync(request, Ct)
            ).IsCompleted
        );
        await UseKeyAsync(last.ServiceProvider, kind);

        Assert.Equal(["", "acme", "globex", "initech"], await DrainAsync(node));
    }

    [FullRunFact]
    public async Task A_key_from_before_the_separation_still_drops_its_message()
    {
        await using var node = await StartTenantsAsync();
        var earlier = new KvBatch();
        earlier.Commit.Put(
            IdempotencyScope.OfMessage("a", new("a", "work"), "k"),
            [1],
            KeyArea.System
        );
        await node.Services.GetRequiredKeyedService<IKvStore>("a").CommitAsync(earlier, Ct);
        using var scope = ScopeOf(node, "acme");

        await UseKeyAsync(scope.ServiceProvider, "message");

        Assert.Empty(await DrainAsync(node));
    }

    [FullRunFact]
    public async Task Tenants_have_their_own_timers_and_take_over_shared_timers()
    {
        await using var node = await StartTenantsAsync();
        using IServiceScope first = ScopeOf(node, "acme"),
            second = ScopeOf(node, "globex");
        var (all, acme, globex) = (
            Of(node.Services),
            Of(first.ServiceProvider),
            Of(second.ServiceProvider)
        );
        await all.SetAsync(Daily, ct: Ct);
        var shared = await acme.GetAsync("t", ct: Ct);

        await acme.SetAsync(Daily, ct: Ct);
        Assert.Null(await globex.GetAsync("t", ct: Ct));
        await globex.SetAsync(Daily, ct: Ct);
        await globex.DeleteAsync("tenant=acme;t", ct: Ct);

        var own = Assert.Single(await acme.ListAsync(ct: Ct));
        Assert.Equal(("t", shared!.Next), (own.Timer.Name, own.Next));
        Assert.Empty(await acme.ListAsync(own, ct: Ct));
        Assert.Equal(
            ["tenant=acme;t", "tenant=globex;t"],
            (await all.ListAsync(ct: Ct)).Select(one => one.Timer.Name)
        );

        await all.DeleteAsync("tenant=acme;t", ct: Ct);
        await all.SetAsync(Daily, ct: Ct);
        await globex.DeleteAsync("t", ct: Ct);
        Assert.Empty(await all.ListAsync(ct: Ct));

        await acme.SetAsync(
            new("once", "work", FunctionTimer.Once(TimeProvider.System.GetUtcNow())),
            ct: Ct
        );
        await Eventually.HoldsAsync(() => !_seen.IsEmpty);
        Assert.Equal(["acme once"], _seen);

        static ITimers Of(IServiceProvider scope) => scope.GetRequiredKeyedService<ITimers>("a");
    }

    private static ClaimsPrincipal UserOf(string tenant) =>
        new(new ClaimsIdentity([new("sub", "1"), new("tid", tenant)], "test"));

    private static async Task<HttpStatusCode> SendAsync(
        WebNode node,
        HttpMethod method,
        string path,
        string? tenant
    )
    {
        using var request = new HttpRequestMessage(method, path);
        request.Headers.Add("Tenant", tenant);
        using var response = await node.Client.SendAsync(request, Ct);
        return response.StatusCode;
    }

    private static IServiceScope ScopeOf(WebNode node, string? id)
    {
        var scope = node.Services.CreateScope();
        var tenant = scope.ServiceProvider.GetRequiredService<RelayTenant>();
        (tenant.Id, tenant.Origin) = (id, $"{Guid.NewGuid()}");
        return scope;
    }

    private static Task UseKeyAsync(IServiceProvider scope, string kind)
    {
        var store = scope.GetRequiredKeyedService<IKvStore>("a");
        var ordered = new MessageOptions { OrderingKey = "o" };
        return kind switch
        {
            "message" => store
                .EnqueueTextAsync("work", "", ordered with { IdempotencyKey = "k" })
                .AsTask(),
            "batch" => store
                .OutsideTransaction()
                .CommitAsync(new KvBatch { IdempotencyKey = "k" }.Enqueue("work", default, ordered))
                .AsTask(),
            "job" => scope
                .GetRequiredService<IJobs>()
                .EnqueueTextAsync(
                    "a/work",
                    "",
                    new JobOptions { IdempotencyKey = "k", OrderingKey = "o" }
                )
                .AsTask(),
            _ => scope
                .GetRequiredService<IFunctionInvoker>()
                .InvokeAsync(new("a/work", default) { IdempotencyKey = "k" })
                .AsTask(),
        };
    }

    private async Task<IEnumerable<string>> DrainAsync(WebNode node)
    {
        var jobs = node.Services.GetRequiredService<IJobs>();
        await jobs.WaitAsync(
            await jobs.EnqueueAsync("a/work", default, new JobOptions { OrderingKey = "o" }, Ct),
            Ct
        );
        return _seen.SkipLast(1);
    }

    private Task<WebNode> StartTenantsAsync() =>
        WebNode.StartAsync(waverless =>
        {
            waverless.Services.AddScoped(_ => new RelayTenant(isAmbient: false));
            waverless
                .CarryScoped<RelayTenant>(
                    "request",
                    one => one.Origin,
                    (one, id) => one.Origin = id
                )
                .CarryScoped<RelayTenant>("tenant", one => one.Id, (one, id) => one.Id = id)
                .AddFunction(
                    "a/work",
                    (RelayTenant tenant, FunctionContext c) =>
                        _seen.Enqueue($"{tenant.Id} {c.Timer?.Name}".Trim()),
                    f => f.OnMessage().Rpc()
                )
                .AddFunction(
                    "a/use",
                    (string kind, FunctionContext c) => UseKeyAsync(c.Services, kind),
                    f => f.Rpc().Sends("work")
                );
        });

    private Task<WebNode> StartJobsAsync()
    {
        var options = new JobOptions { Then = "work" };
        return WebNode.StartAsync(
            waverless =>
                waverless
                    .AddFunction("a/work", () => { }, f => f.OnMessage())
                    .AddFunction(
                        "a/start",
                        async (FunctionContext c) =>
                            _seen.Enqueue(await c.EnqueueTextJobAsync("work", "", options)),
                        f => f.Post().Rpc().OnMessage().Sends("work")
                    )
                    .AddFunction(
                        "a/inject",
                        (IJobs jobs) => EnqueueAsync(jobs),
                        f => f.Post().Sends("work")
                    )
                    .AddFunction(
                        "a/later",
                        async (FunctionContext c) =>
                        {
                            await c.EnqueueTextAsync("start", "");
                        },
                        f => f.Post().Sends("start")
                    ),
            http => http.SeparateTenants(request => request.User.FindFirstValue("tid")),
            app =>
                app.Use(
                    (HttpContext http, RequestDelegate next) =>
                    {
                        if (http.Request.Headers["Tenant"] is [{ Length: > 0 } tenant])
                        {
                            http.User = UserOf(tenant);
                        }

                        return http.Request.Path == "/own"
                            ? EnqueueAsync(app.Services.GetRequiredService<IJobs>())
                            : next(http);
                    }
                )
        );

        async Task EnqueueAsync(IJobs jobs) =>
            _seen.Enqueue(await jobs.EnqueueTextAsync("a/work", "", options));
    }
}
