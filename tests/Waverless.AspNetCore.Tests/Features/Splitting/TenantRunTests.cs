using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Hosting;
using Waverless.Hosting.Tenancy;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Splitting;
using Waverless.Tenancy;

namespace Waverless.AspNetCore.Tenancy;

/// <summary>A run and all of its data belong to the tenant that has started it.</summary>
public sealed class TenantRunTests
{
    private const string Runs = "/_waverless/api/v1/runs/app/map";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(null)]
    [InlineData("all_{run}_{share}")]
    public async Task Two_tenants_use_one_name_and_get_only_their_own_results(string? output)
    {
        await using var node = await WebNode.StartAsync(waverless => Declare(waverless, output));

        await Task.WhenAll(
            UploadAsync(node, "ann", "a\nb\n", wait: "cascade"),
            UploadAsync(node, "bob", "c\n", wait: "cascade")
        );

        var runs = node.Services.GetRequiredService<ISplitRuns>();
        await Assert.ThrowsAsync<InvocationRefusedException>(async () =>
            await runs.GetAsync("app/map", "day", Ct)
        );
        using (TenantScope.Begin("ann"))
        {
            Assert.Equal(["a ann ann", "b ann ann"], await ReadResultAsync(runs, "day"));
        }

        using (TenantScope.Begin("bob"))
        {
            Assert.Equal(
                "bob",
                Assert.Single(await runs.ListAsync("app/map", Ct).ToListAsync(Ct)).Tenant
            );
            Assert.Equal(["c bob bob"], await ReadResultAsync(runs, "day"));
        }

        using (TenantScope.Begin("eve"))
        {
            Assert.Null(await runs.GetAsync("app/map", "day", Ct));
        }
    }

    [Fact]
    public async Task An_upload_without_a_tenant_is_refused()
    {
        await using var node = await WebNode.StartAsync(waverless => Declare(waverless));
        using var input = new StringContent("a\n");

        using var response = await node.Client.PostAsync("/app/map?run=day", input, Ct);

        Assert.Contains("tenant", await response.Content.ReadAsStringAsync(Ct));
        Assert.Empty((await GetAsync(node, Runs)).GetProperty("runs").EnumerateArray());
    }

    [Fact]
    public async Task An_operator_pages_through_the_runs_of_all_tenants_and_opens_one()
    {
        await using var node = await WebNode.StartAsync(waverless => Declare(waverless));
        await UploadAsync(node, "ann", "a\n");
        await UploadAsync(node, "bob", "b\n");

        var first = await GetAsync(node, $"{Runs}?limit=1");
        var rest = await GetAsync(node, $"{Runs}?after={first.GetProperty("next")}");
        var selected = await GetAsync(node, $"{Runs}?tenant=bob");
        using var unselected = await node.Client.GetAsync($"{Runs}/day", Ct);

        Assert.Equal(["ann", "bob", "bob"], new[] { first, rest, selected }.Select(OnlyTenantOf));
        Assert.Equal(HttpStatusCode.BadRequest, unselected.StatusCode);
        Assert.Equal(
            "b bob bob\n",
            await node.Client.GetStringAsync($"{Runs}/day/result?tenant=bob", Ct)
        );

        static string? OnlyTenantOf(JsonElement page) =>
            Assert
                .Single(page.GetProperty("runs").EnumerateArray())
                .GetProperty("tenant")
                .GetString();
    }

    [FullRunFact]
    public async Task A_tenant_splits_its_own_keys_in_a_cluster()
    {
        await using var cluster = await WebCluster.StartAsync(3, waverless => Declare(waverless));
        var services = cluster.ServicesOf(1);
        var runs = services.GetRequiredService<ISplitRuns>();
        var store = services.GetRequiredKeyedService<IKvStore>("app");

        foreach (var tenant in (string[])["ann", "bob"])
        {
            using var scope = TenantScope.Begin(tenant);
            await store.CommitAsync(
                new KvBatch().Set("text_day", Encoding.UTF8.GetBytes(tenant)),
                Ct
            );

            Assert.Equal([$"{tenant} {tenant} {tenant}"], await ReadResultAsync(runs, "day"));

            SplitInput[] stored = [SplitInput.FromPrefix("text_")];
            await runs.StartAsync("app/map", stored, "again", ct: Ct);
            Assert.Equal([$"{tenant} {tenant} {tenant}"], await ReadResultAsync(runs, "again"));
        }
    }

    [Fact]
    public async Task An_erasure_removes_the_ended_and_the_active_runs_of_one_tenant()
    {
        await using var node = await WebNode.StartAsync(waverless => Declare(waverless));
        var runs = node.Services.GetRequiredService<ISplitRuns>();
        var tenants = node.Services.GetRequiredService<ITenants>();
        await UploadAsync(node, "ann", new string('a', 100_000));
        await UploadAsync(node, "bob", "b\n");
        using var paused = await node.Client.PostAsync(
            "/_waverless/api/v1/flow/pause?function=app/map",
            null,
            Ct
        );
        using (TenantScope.Begin("ann"))
        {
            using var input = new MemoryStream(Encoding.UTF8.GetBytes(new string('a', 50_000)));
            await runs.StartAsync("app/map", input, "open", Ct);
        }

        using var across = TenantScope.BeginAcross();
        var before = Assert.Single(await tenants.GetUsageAsync("ann", Ct));
        await tenants.EraseAsync("ann", ct: Ct);

        Assert.InRange(before.Bytes, 150_000, 160_000);
        Assert.Equal(0, Assert.Single(await tenants.GetUsageAsync("ann", Ct)).Bytes);
        Assert.Equal(
            "bob",
            Assert.Single(await runs.ListAsync("app/map", Ct).ToListAsync(Ct)).Tenant
        );
    }

    [Fact]
    public async Task An_input_above_the_quota_of_its_tenant_fails_only_that_run()
    {
        await using var node = await WebNode.StartAsync(waverless =>
            Declare(waverless, tenants: all => all.Quota(bytes: 50_000))
        );

        Assert.Contains("the tenant", await UploadAsync(node, "ann", new string('a', 100_000)));
        Assert.Equal("b bob bob\n", await UploadAsync(node, "bob", "b\n"));
        using var scope = TenantScope.Begin("ann");
        var failed = await node
            .Services.GetRequiredService<ISplitRuns>()
            .WaitAsync("app/map", "day", Ct);
        Assert.Equal(SplitRunState.Failed, failed.State);
    }

    [Fact]
    public async Task An_output_that_tenants_share_stops_the_start()
    {
        var error = await Assert.ThrowsAnyAsync<Exception>(() =>
            WebNode.StartAsync(waverless =>
                Declare(waverless, "all_{run}_{share}", all => all.Share("app", "all_{}_{}"))
            )
        );

        Assert.Contains("private keys of each tenant", error.Message, StringComparison.Ordinal);
    }

    private static void Declare(
        IWaverlessBuilder waverless,
        string? output = null,
        Action<TenantsBuilder>? tenants = null
    ) =>
        waverless
            .UseTenants(all =>
            {
                all.FromHeader("X-Tenant");
                tenants?.Invoke(all);
            })
            .AddFunction(
                "app/map",
                AddTenant,
                f => f.Post().SplitsInput(size: 2, key: "text_{run}")
            )
            .AddFunction(
                "app/reduce",
                AddTenant,
                f => f.GathersFrom("map", shares: 3, output: output)
            );

    private static string AddTenant(string lines, ICurrentTenant tenant) =>
        string.Concat(LinesOf(lines).Select(line => $"{line} {tenant.Id}\n"));

    private static IEnumerable<string> LinesOf(string text) =>
        text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal);

    private static async Task<IEnumerable<string>> ReadResultAsync(ISplitRuns runs, string name)
    {
        await runs.WaitAsync("app/map", name, Ct);
        using var reader = new StreamReader(await runs.OpenResultAsync("app/map", name, Ct));
        return LinesOf(await reader.ReadToEndAsync(Ct));
    }

    private static async Task<string> UploadAsync(
        WebNode node,
        string tenant,
        string text,
        string wait = "result"
    )
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"/app/map?run=day&wait={wait}")
        {
            Content = new StringContent(text),
            Headers = { { "X-Tenant", tenant } },
        };
        using var response = await node.Client.SendAsync(request, Ct);
        return await response.Content.ReadAsStringAsync(Ct);
    }

    private static async Task<JsonElement> GetAsync(WebNode node, string path) =>
        JsonElement.Parse(await node.Client.GetStringAsync(path, Ct));
}
