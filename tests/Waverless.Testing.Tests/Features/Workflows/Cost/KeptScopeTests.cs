using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Tenancy;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows.Cost;

/// <summary>The services of a workflow's own code live as long as the code stays in memory.</summary>
public sealed class KeptScopeTests
{
    private readonly ConcurrentQueue<Ledger> _created = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private IEnumerable<int> Disposals => _created.Select(one => one.Disposals);

    [Theory]
    [InlineData("end", 1, 1)]
    [InlineData("cancel", 1, 1)]
    [InlineData("terminate", 1, 1)]
    [InlineData("stop", 0, 0)]
    [InlineData("retry", 1, 0)]
    [InlineData("conflict", 1, 0)]
    public async Task A_scope_outlasts_its_turn_and_is_disposed_once(
        string cause,
        int first,
        int last
    )
    {
        var attempts = 0;
        await using (
            var host = await StartAsync(async ledger =>
            {
                await ledger.Store.GetTextAsync("own_a");
                if (++attempts == 2)
                {
                    await ledger.Store.OutsideTransaction().SetTextAsync("own_a", "other");
                }

                await ledger.Store.SetTextAsync("own_b", "own");
            })
        )
        {
            var id = await host.BeginAsync();
            await host.RaiseAsync(id, "next", "use");
            Assert.Equal([0], Disposals);

            await (
                cause switch
                {
                    "cancel" => host.Workflows.CancelAsync(FlowHost.Function, id, Ct).AsTask(),
                    "terminate" => host
                        .Workflows.TerminateAsync(FlowHost.Function, id, ct: Ct)
                        .AsTask(),
                    "retry" => host.Workflows.RetryAsync(FlowHost.Function, id, 5, ct: Ct).AsTask(),
                    "stop" => Task.CompletedTask,
                    _ => host.RaiseAsync(id, "next", cause),
                }
            );
            await host.Host.RunUntilIdleAsync(Ct);
            Assert.Equal((first, last), (Disposals.First(), Disposals.Last()));
        }

        Assert.All(Disposals, count => Assert.Equal(1, count));
    }

    [Fact]
    public async Task Kept_services_join_the_steps_of_later_turns_with_their_tenant_and_carried_values()
    {
        var uses = 0;
        await using var host = await StartAsync(
            async ledger =>
            {
                var use = ++uses;
                await ledger.Store.SetTextAsync($"own_{use}", ledger.Depot.Name!);
                await ledger.Workflows.StartAsync(
                    FlowHost.Function,
                    "other",
                    new WorkflowOptions { Id = $"{use}" }
                );
                if (use > 2)
                {
                    throw new StepFailedException("Rolled back.");
                }
            },
            waverless =>
                waverless
                    .UseTenants(_ => { })
                    .CarryScoped<Depot>("depot", one => one.Name, (one, name) => one.Name = name)
        );
        string[] tenants = ["acme", "globex"];
        foreach (var tenant in tenants)
        {
            using var selected = TenantScope.Begin(tenant);
            using var scope = host.Host.Services.CreateScope();
            scope.ServiceProvider.GetRequiredService<Depot>().Name = $"of {tenant}";
            var workflows = scope.ServiceProvider.GetRequiredService<IWorkflows>();
            await workflows.StartAsync(
                FlowHost.Function,
                "",
                new WorkflowOptions { Id = "same" },
                Ct
            );
            await host.Host.RunUntilIdleAsync(Ct);
        }

        foreach (var tenant in tenants.Concat(tenants))
        {
            using var selected = TenantScope.Begin(tenant);
            await host.RaiseAsync("same", "next", "use");

            var written = await host.Host.Store("app").GetTextAsync($"own_{uses}", Ct);
            var started = await host.Workflows.FindAsync(FlowHost.Function, $"{uses}", Ct);
            Assert.Equal(uses > 2 ? null : $"of {tenant}", written);
            Assert.Equal(uses > 2 ? null : tenant, started?.PartitionKey);
        }

        Assert.Equal([0, 0], Disposals);
    }

    [Fact]
    public async Task A_scope_that_has_resolved_the_context_of_a_step_ends_with_its_turn()
    {
        var contexts = new HashSet<FunctionContext>();
        await using var host = await StartAsync(ledger =>
            Task.FromResult(contexts.Add(ledger.Scope.GetRequiredService<FunctionContext>()))
        );
        var id = await host.BeginAsync();

        await host.RaiseAsync(id, "next", "use");
        await host.RaiseAsync(id, "next", "use");

        Assert.Equal(2, contexts.Count);
        Assert.Equal([1, 1], Disposals);
    }

    [Fact]
    public async Task An_eviction_disposes_the_scope()
    {
        // The share of workflows has room for two of these histories.
        await using var host = await StartAsync(
            _ => Task.CompletedTask,
            waverless => waverless.WithHeap(32)
        );
        for (var number = 0; number < 3; number++)
        {
            await host.BeginAsync(new string('x', 12_000));
        }

        Assert.Equal([1, 0, 0], Disposals);
    }

    private Task<FlowHost> StartAsync(
        Func<Ledger, Task> use,
        Action<IWaverlessBuilder>? configure = null
    ) =>
        FlowHost.StartAsync(
            async (flow, input) =>
            {
                if (input == "other")
                {
                    return "";
                }

                var ledger = flow.Services.GetRequiredService<Ledger>();
                _created.Enqueue(ledger);
                for (var step = 0; step < 16; step++)
                {
                    await flow.Step("fill", () => Task.FromResult(input));
                }

                while (await flow.WaitForEvent<string>("next") != "end")
                {
                    try
                    {
                        await flow.Step("use", () => use(ledger));
                    }
                    catch (StepFailedException failure) when (failure.Message == "Rolled back.") { }
                }

                return "";
            },
            waverless =>
            {
                waverless.Services.AddScoped<Ledger>().AddScoped<Depot>();
                configure?.Invoke(waverless);
            },
            f => f.Sends("flow")
        );

    private sealed record Ledger(
        IKvStore Store,
        IWorkflows Workflows,
        Depot Depot,
        IServiceProvider Scope
    ) : IAsyncDisposable
    {
        public int Disposals { get; private set; }

        public async ValueTask DisposeAsync()
        {
            await Task.Yield();
            Disposals++;
        }
    }
}
