using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Runtime.Managed;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows.Scopes;

/// <summary>One workflow , and the effects of its steps.</summary>
public abstract class ScopedFlow : IAsyncDisposable
{
    protected const string Id = "one";

    private readonly ConcurrentQueue<string> _effects = [];

    private protected FlowHost Flow { get; private set; } = null!;

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return Flow?.DisposeAsync() ?? default;
    }

    protected Task Note(string effect)
    {
        _effects.Enqueue(effect);
        return Task.CompletedTask;
    }

    protected Task Work(WorkflowContext flow, string name) => flow.Step(name, () => Note(name));

    protected async Task StartAsync(
        Func<WorkflowContext, Task> code,
        Action<FunctionBuilder>? declare = null,
        RunStart start = RunStart.Current
    )
    {
        Flow = await FlowHost.StartAsync(
            async (flow, _) =>
            {
                await code(flow);
                return "";
            },
            waverless =>
                waverless.AddFunction(
                    "app/note",
                    (string text) => Note(text),
                    f => f.Concurrency(1)
                ),
            declare,
            start
        );
        await Flow.StartRunAsync(id: Id);
    }

    protected async Task CancelWhenIdleAsync()
    {
        await Flow.Host.RunUntilIdleAsync().AllowFailedWorkflowsAsync();
        await Flow.Workflows.CancelAsync(FlowHost.Function, Id);
    }

    /// <summary>Lets a minute pass, and checks the state and all effects so far.</summary>
    protected async Task<Workflow> ExpectAsync(WorkflowState state, string effects)
    {
        await Flow.AdvanceAsync(TimeSpan.FromMinutes(1));
        var status = await Flow.FindAsync(Id);
        Assert.True(status.State == state, $"{status.State}: {status.Error}");
        Assert.Equal(effects, string.Join(' ', _effects));
        return status;
    }
}
