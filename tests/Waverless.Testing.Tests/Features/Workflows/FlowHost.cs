using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;
using Waverless.Runtime.Managed;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>A test host with the workflow <c>app/flow</c>, whose code a test can replace.</summary>
internal sealed class FlowHost : IAsyncDisposable
{
    public const string Function = "app/flow";

    private readonly RunStart _start;

    private FlowHost(WaverlessTestHost host, RunStart start)
    {
        Host = host;
        _start = start;
    }

    public WaverlessTestHost Host { get; }

    public IWorkflows Workflows => Host.Services.GetRequiredService<IWorkflows>();

    /// <summary>Code of the workflow. A new value has the effect of a deployment.</summary>
    public Func<WorkflowContext, string, Task<string>> Code { get; set; } =
        (_, _) => Task.FromResult("");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public static async Task<FlowHost> StartAsync(
        Func<WorkflowContext, string, Task<string>> code,
        Action<IWaverlessBuilder>? configure = null,
        Action<FunctionBuilder>? declare = null,
        RunStart start = RunStart.Current
    )
    {
        FlowHost? flow = null;
        var host = await WaverlessTestHost.StartAsync(
            waverless =>
            {
                waverless.AddWorkflow(
                    Function,
                    (WorkflowContext context, string input) => flow!.Code(context, input),
                    (f => f.Reads("own_{}").Writes("own_{}").Retry(attempts: 3)) + declare
                );
                waverless.AddFunction("app/upper", (string text) => text.ToUpperInvariant());
                configure?.Invoke(waverless);
            },
            Ct
        );
        return flow = new FlowHost(host, start) { Code = code };
    }

    /// <summary>Starts a workflow with the host's <see cref="RunStart"/>, and returns its id.</summary>
    public Task<string> StartRunAsync(string input = "", string? id = null) =>
        _start.StartAsync(Host.Services, Function, input, id);

    /// <summary>Starts a workflow, and waits until it has ended or waits for something.</summary>
    public async Task<string> BeginAsync(string input = "", string? id = null)
    {
        id = await StartRunAsync(input, id);
        await Host.RunUntilIdleAsync(Ct).AllowFailedWorkflowsAsync();
        return id;
    }

    public async Task<Workflow> FindAsync(string id) =>
        (await Workflows.FindAsync(Function, id, Ct))!;

    public async Task RaiseAsync(string id, string name, string data = "")
    {
        Assert.True(await Workflows.RaiseEventAsync(Function, id, name, data, Ct));
        await Host.RunUntilIdleAsync(Ct).AllowFailedWorkflowsAsync();
    }

    public Task AdvanceAsync(TimeSpan time) =>
        Host.AdvanceAsync(time, Ct).AllowFailedWorkflowsAsync();

    public async Task<string> ResultAsync(string id)
    {
        var workflow = await FindAsync(id);
        Assert.Equal((WorkflowState.Succeeded, null), (workflow.State, workflow.Error));
        return workflow.Result!.Value.Text;
    }

    public ValueTask DisposeAsync() => Host.DisposeAsync();
}
