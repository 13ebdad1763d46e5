using Autofac;
using Autofac.Extensions.DependencyInjection;
using Autofac.Features.ResolveAnything;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Hosting;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Tenancy;
using Waverless.Workflows;

namespace Waverless.AspNetCore.Embedding;

public sealed class AutofacTests
{
    [Fact]
    public async Task A_list_is_the_payload_unless_the_list_or_its_element_is_registered()
    {
        const string Lines = """[{"count":1},{"count":2}]""";
        (Delegate Code, string Json, string Result)[] cases =
        [
            ((Line[] all) => all.Length, Lines, "2"),
            ((List<Line> all) => all.Count, Lines, "2"),
            ((IList<Line> all) => all.Count, Lines, "2"),
            ((ICollection<Line> all) => all.Count, Lines, "2"),
            ((IReadOnlyList<Line> all) => all.Count, Lines, "2"),
            ((IReadOnlyCollection<Line> all) => all.Count, Lines, "2"),
            ((IEnumerable<Line[]> all) => all.Single().Length, $"[{Lines}]", "2"),
            ((List<int[]> all) => all[0].Sum(), "[[3,4]]", "7"),
            ((int[] all) => all.Sum(), "[3,4]", "7"),
            ((Dictionary<string, int> all) => all["a"], """{"a":7}""", "7"),
            ((Region[] registered) => registered.Length, "[]", "1"),
            (([FromBody] Region[] all) => all.Length, "[{},{}]", "2"),
            (([Inject] Line[] none) => none.Length, Lines, "0"),
            ((List<Uri> registered, Line[] all) => registered.Count + all.Length, Lines, "2"),
            ((long[] registered) => registered.Sum(), "[1]", "9"),
        ];
        await using var node = await StartAsync(
            w =>
            {
                foreach (var (index, one) in cases.Index())
                {
                    w.AddFunction($"shop/f{index}", one.Code, f => f.Post());
                }
            },
            container =>
            {
                container.RegisterType<Region>();
                container.RegisterInstance(new List<Uri>());
                container.Register<long[]>(_ => [9]);
            }
        );

        foreach (var (index, one) in cases.Index())
        {
            using var body = new StringContent(one.Json, null, "application/json");
            using var response = await node.Client.PostAsync($"/shop/f{index}", body);
            Assert.Equal((index, one.Result), (index, await response.Content.ReadAsStringAsync()));
        }
    }

    [Fact]
    public async Task A_sender_of_the_root_carries_the_values_of_the_request()
    {
        await using var node = await StartAsync(
            w =>
            {
                w.Services.AddScoped<Region>();
                w.CarryScoped<Region>("region", one => one.Name, (one, name) => one.Name = name)
                    .AddFunction("shop/where", (Region region) => region.Name, f => f.OnMessage());
            },
            host: app =>
                app.MapGet(
                    "/where",
                    async (Region region) =>
                    {
                        region.Name = "north";
                        var jobs = app.Services.GetRequiredService<IJobs>();
                        return (await jobs.WaitAsync(await jobs.EnqueueTextAsync("shop/where", "")))
                            ?.Result
                            ?.Text;
                    }
                )
        );

        Assert.Equal("north", await node.Client.GetStringAsync("/where"));
    }

    [Fact]
    public async Task A_service_of_Autofac_joins_the_step_of_a_tenant_and_is_disposed()
    {
        var released = new TaskCompletionSource();
        await using var node = await StartAsync(
            w =>
                w.UseTenants(t => t.FromHeader("Tenant"))
                    .AddFunction(
                        "shop/read",
                        async ([FromKeyedServices("shop")] IKvStore store) =>
                            await store.GetTextAsync("note"),
                        f => f.Get().Reads("note")
                    )
                    .AddWorkflow(
                        "shop/write",
                        (WorkflowContext flow, string text) =>
                            flow.Step(
                                "write",
                                () => flow.Services.GetRequiredService<Notes>().WriteAsync(text)
                            ),
                        f => f.Writes("note")
                    ),
            container =>
                container
                    .RegisterType<Notes>()
                    .InstancePerLifetimeScope()
                    .OnRelease(_ => released.TrySetResult())
        );
        var workflows = node.Services.GetRequiredService<IWorkflows>();
        using (TenantScope.Begin("acme"))
        {
            await workflows.WaitAsync(
                "shop/write",
                await workflows.StartAsync("shop/write", "hello")
            );
        }

        node.Client.DefaultRequestHeaders.Add("Tenant", "acme");
        Assert.Equal("hello acme shop/write", await node.Client.GetStringAsync("/shop/read"));
        await released.Task;
    }

    [Fact]
    public async Task A_container_that_creates_every_class_is_refused()
    {
        var failure = await Assert.ThrowsAnyAsync<Exception>(() =>
            StartAsync(
                _ => { },
                container =>
                    container.RegisterSource(new AnyConcreteTypeNotAlreadyRegisteredSource())
            )
        );

        Assert.Contains(
            "pass a predicate",
            failure.GetBaseException().Message,
            StringComparison.Ordinal
        );
    }

    private static Task<WebNode> StartAsync(
        Action<IWaverlessBuilder> waverless,
        Action<ContainerBuilder>? container = null,
        Action<WebApplication>? host = null
    ) =>
        WebNode.StartAsync(
            waverless,
            host: host,
            build: builder =>
                builder.Host.UseServiceProviderFactory(new AutofacServiceProviderFactory(container))
        );

    private sealed record Line(int Count);

    private sealed class Region
    {
        public string Name { get; set; } = "default";
    }

    private sealed class Notes(IKvStore store, ICurrentTenant tenant, FunctionContext context)
    {
        public async Task WriteAsync(string text) =>
            await store.SetTextAsync("note", $"{text} {tenant.Id} {context.Address}");
    }
}
