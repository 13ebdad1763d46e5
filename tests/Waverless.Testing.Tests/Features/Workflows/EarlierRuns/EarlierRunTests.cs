using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Waverless.Hosting;
using Waverless.Tenancy;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>Runs that infer their clean-up, and runs that outlast a change of the code.</summary>
public sealed class EarlierRunTests : IDisposable
{
    private const string Function = "app/flow";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("waverless");
    private readonly Entries _log = new();
    private readonly ConcurrentQueue<string> _ran = [];
    private volatile bool _isOver;
    private int _spins;

    public void Dispose()
    {
        _isOver = true;
        _log.Dispose();
        _folder.Delete(recursive: true);
    }

    [FullRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    [ExpectsLog(LogId.EndlessTrial, LogId.DrainTimedOut, LogId.FunctionOverdue)]
    public async Task A_termination_or_a_stop_ends_a_turn_whose_trial_spins(bool restarts)
    {
        using var first = await StartAsync(PlanAsync);
        await BeginAsync(first, "1", RunStart.Strict);
        await WorkflowsOf(first).CancelAsync(Function, "1");
        await Eventually.HoldsAsync(() => _spins == 1);
        if (restarts)
        {
            await first.StopAsync();
            first.Dispose();
        }

        using var host = restarts ? await StartAsync(PlanAsync) : first;
        await Eventually.HoldsAsync(() => _spins == (restarts ? 2 : 1));
        await WorkflowsOf(host).TerminateAsync(Function, "1");
        await WaitForAsync(host, "1", WorkflowState.Terminated);

        // A trial that returns later has no effect.
        _isOver = true;
        await Eventually.HoldsAsync(() => _spins == 0);
        await BeginAsync(host, "2");
        await WorkflowsOf(host).RaiseEventAsync(Function, "2", "go");
        await WaitForAsync(host, "2", WorkflowState.Succeeded);
        await host.StopAsync();
        Assert.Equal(["rate"], _ran);
        Assert.Contains(LogId.EndlessTrial, _log.All.Select(entry => entry.Id));
    }

    [FullRunTheory]
    [InlineData(RunStart.Lenient, 2)]
    [InlineData(RunStart.Strict, 1)]
    [InlineData(RunStart.Current, 0)]
    [ExpectsLog(LogId.IneffectiveMember)]
    public async Task Each_member_that_a_run_ignores_is_reported_once(RunStart start, int count)
    {
        using var host = await StartAsync(
            (flow, _) =>
                flow.HoldOnBug(() => flow.Cleanup(() => flow.Cleanup(() => Task.CompletedTask)))
        );

        await start.StartAsync(host.Services, Function, id: "1");
        await WaitForAsync(host, "1", WorkflowState.Succeeded);

        Assert.Equal(count, _log.All.Count(entry => entry.Id == LogId.IneffectiveMember));
    }

    [FullRunFact]
    [ExpectsLog(LogId.WorkflowFailed, LogId.WorkflowStuck)]
    public async Task A_retry_keeps_the_rules_of_its_run_and_ContinueAsNew_begins_a_scoped_run()
    {
        using (var first = await StartAsync(LoopAsync))
        {
            await BeginAsync(first, "retried", RunStart.Strict);
            await BeginAsync(first, "continued", RunStart.Strict);
            await first.StopAsync();
        }

        using var host = await StartAsync(LoopAsync);
        await WorkflowsOf(host).RetryAsync(Function, "retried", 0, "\"throw\""u8.ToArray());
        await WorkflowsOf(host).RaiseEventAsync(Function, "continued", "go");

        await WaitForAsync(host, "retried", WorkflowState.Failed);
        await WaitForAsync(host, "continued", WorkflowState.NeedsAttention);
        await host.StopAsync();

        static async Task LoopAsync(WorkflowContext flow, string input)
        {
            ArgumentOutOfRangeException.ThrowIfEqual(input, "throw");
            await flow.WaitForEvent("go");
            flow.ContinueAsNew("throw");
        }
    }

    [FullRunTheory]
    [InlineData(null, "flow")]
    [InlineData("acme", "renamed")]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task A_starting_host_continues_the_workflows_that_its_code_has_fixed(
        string? tenant,
        string name
    )
    {
        string[] ids = ["broken", "fixed"];
        foreach (var isFixed in new[] { false, true })
        {
            using var host = await StartAsync(
                async (flow, _) =>
                {
                    await flow.WaitForEvent("go");
                    ArgumentOutOfRangeException.ThrowIfEqual(isFixed && flow.Id == "fixed", false);
                },
                waverless =>
                    (
                        tenant is null ? waverless : waverless.UseTenants(_ => { })
                    ).Services.AddSingleton<TimeProvider>(new FrozenClock(isFixed ? 1 : 0)),
                isFixed ? name : "flow"
            );
            using (tenant is null ? null : (IDisposable)TenantScope.Begin(tenant))
            {
                foreach (var id in isFixed ? [] : ids)
                {
                    await BeginAsync(host, id);
                    await WorkflowsOf(host).RaiseEventAsync(Function, id, "go");
                }

                var state = isFixed ? WorkflowState.Succeeded : WorkflowState.NeedsAttention;
                await WaitForAsync(host, "fixed", state);
                await WaitForAsync(host, "broken", WorkflowState.NeedsAttention);
            }

            await host.StopAsync();
        }

        Assert.Equal(2, _log.All.Count(entry => entry.Id == LogId.WorkflowStuck));
    }

    private static IWorkflows WorkflowsOf(IHost host) =>
        host.Services.GetRequiredService<IWorkflows>();

    private static async Task BeginAsync(IHost host, string id, RunStart start = RunStart.Current)
    {
        await start.StartAsync(host.Services, Function, id: id);
        await Eventually.HoldsAsync(async () =>
            await WorkflowsOf(host).FindAsync(Function, id) is { WaitsFor: [not "start"] }
        );
    }

    private static Task WaitForAsync(IHost host, string id, WorkflowState state) =>
        Eventually.HoldsAsync(async () =>
            (await WorkflowsOf(host).FindAsync(Function, id))!.State == state
        );

    private async Task<IHost> StartAsync(
        Func<WorkflowContext, string, Task> code,
        Action<IWaverlessBuilder>? configure = null,
        string name = "flow"
    )
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Logging.AddProvider(_log);
        builder.Services.AddWaverless(waverless =>
        {
            configure?.Invoke(waverless);
            waverless
                .Configure(options => options.DataFolder = _folder.FullName)
                .Configure(options => options.DrainTimeout = TimeSpan.FromSeconds(1))
                .AddWorkflow(
                    $"app/{name}",
                    code,
                    f => f.FormerNames(name == "flow" ? [] : ["flow"])
                );
        });
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private async Task PlanAsync(WorkflowContext flow, string input)
    {
        Task<int> Step(string name) => flow.Step(name, () => RecordAsync(name));
        try
        {
            await flow.WaitForEvent("go");
            SpinIfZero(await Step("rate"));
        }
        catch (OperationCanceledException)
        {
            await Step("goodbye");
        }
    }

    private Task<int> RecordAsync(string step)
    {
        _ran.Enqueue(step);
        return Task.FromResult(100);
    }

    private void SpinIfZero(int rate)
    {
        if (rate == 0)
        {
            Interlocked.Increment(ref _spins);
            SpinWait.SpinUntil(() => _isOver);
            Interlocked.Decrement(ref _spins);
        }
    }

    /// <summary>A clock at which the periodic check of a stuck workflow is never due.</summary>
    private sealed class FrozenClock(int second) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => new(2030, 1, 1, 0, 0, second, TimeSpan.Zero);
    }

    private sealed class Entries : TextLog
    {
        public ConcurrentQueue<(int Id, string Text)> All { get; } = [];

        protected override void Hear(LogLevel level, int id, string text, Exception? exception) =>
            All.Enqueue((id, text));
    }
}
