using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>A workflow whose work is logged. Work whose name begins with "slow" takes 4 s.</summary>
internal sealed class ScriptedFlow(string kind = "step", RunStart start = RunStart.Strict)
    : IAsyncDisposable
{
    public static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private readonly ConcurrentQueue<string> _log = [];

    public FlowHost Flow { get; private set; } = null!;

    public string Log => string.Join(' ', _log);

    /// <summary>Starts the workflow "1", and lets a second pass.</summary>
    public async Task StartAsync(Func<WorkflowContext, Task> code)
    {
        Flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                await code(context);
                return "";
            },
            waverless =>
                waverless
                    .AddLimit("scarce", limit => limit.Rate(2, TimeSpan.FromDays(1)))
                    .AddFunction("other/work", (string name) => WorkAsync(name), f => f.OnMessage())
                    .AddFunction(
                        "other/limited",
                        () => WorkAsync("limited"),
                        f => f.OnMessage().Limit("scarce")
                    )
                    .AddWorkflow(
                        "other/child",
                        async (WorkflowContext flow, string _) =>
                        {
                            await flow.Call("limited");
                        }
                    )
                    .AddWorkflow(
                        "other/script",
                        (WorkflowContext flow, string names) => RunAsync(flow, names)
                    )
                    .Services.AddScoped(_ => new List<string>()),
            start: start
        );
        await Flow.StartRunAsync(id: "1");
        await Flow.AdvanceAsync(Second);
    }

    /// <summary>Runs work in order. '+' joins parallel work, and "wait" is a pause.</summary>
    public async Task RunAsync(WorkflowContext flow, string names)
    {
        foreach (var name in names.Split(' '))
        {
            await Task.WhenAll(
                name.Split('+')
                    .Select(one =>
                        one == "wait" ? flow.Sleep(Second * 10)
                        : kind == "call" ? flow.Call("other/work", one)
                        : flow.Step(one, () => WorkAsync(one))
                    )
            );
        }
    }

    public async Task<string> CancelAsync()
    {
        Assert.True(await Flow.Workflows.CancelAsync(FlowHost.Function, "1"));
        return await EndAsync();
    }

    /// <summary>Lets a minute pass, and returns the state and the log.</summary>
    public async Task<string> EndAsync()
    {
        await Flow.AdvanceAsync(Second * 60);
        return $"{(await Flow.FindAsync("1")).State} {Log}".Trim();
    }

    public async Task<int> WorkAsync(string name)
    {
        _log.Enqueue(name);
        await Task.Delay(
            Second * (name.StartsWith("slow", StringComparison.Ordinal) ? 4 : 0),
            Flow.Host.Services.GetRequiredService<TimeProvider>()
        );
        return name.Length;
    }

    public ValueTask DisposeAsync() => Flow.DisposeAsync();
}
