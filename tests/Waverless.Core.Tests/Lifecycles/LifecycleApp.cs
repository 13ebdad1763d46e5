using System.Text;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Serialization;
using Waverless.Workflows;

namespace Waverless.Lifecycles;

/// <summary>The functions whose behavior <see cref="LifecycleModel"/> predicts.</summary>
/// <remarks>An effect is a message to another app, so only committed runs count.</remarks>
internal sealed class LifecycleApp(bool isKeyed)
{
    public static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    /// <summary>Number of times that all functions were renamed.</summary>
    public int Renames { get; set; }

    public bool IsBroken { get; set; }

    /// <summary>Completes when the mail server responds. Null if it responds at once.</summary>
    public TaskCompletionSource? Hold { get; set; }

    /// <summary>The steps that have run. A crash can repeat a step.</summary>
    public HashSet<string> Steps { get; } = [];

    /// <summary>The code of the function <c>request</c>.</summary>
    public Func<FunctionContext, Task> Request { get; set; } = _ => Task.CompletedTask;

    public string NameOf(string function) => $"{function}{Renames}";

    public FunctionRegistration[] CreateFunctions() =>
        [
            Workflow("order", OrderAsync),
            Workflow("child", ChildAsync),
            Workflow("batch", BatchAsync),
            Function("send", usesServer: true),
            Function("job", usesServer: true),
            Function("tick", usesServer: true),
            Function("clean", usesServer: false),
            FunctionRegistration.ForDelegate(
                "shop/request",
                (FunctionContext context) => Request(context),
                f => f.Rpc().Sends(NameOf("order"))
            ),
            FunctionRegistration.ForDelegate(
                "shop/save",
                (string tenant) => tenant,
                f => (isKeyed ? f.PartitionBy("tenant") : f).Rpc().Writes("data_{tenant}")
            ),
            FunctionRegistration.ForDelegate(
                "log/note",
                async (string effect, FunctionContext context) =>
                    await context.SetTextAsync(
                        "effects",
                        $"{await context.GetTextAsync("effects")} {effect}"
                    ),
                f => f.OnMessage().Reads("effects").Writes("effects")
            ),
        ];

    private async Task OrderAsync(WorkflowContext flow, string label)
    {
        await flow.WaitForEvent("go");
        await flow.Step($"{flow.NewGuid()}", () => Task.FromResult(Steps.Add($"{label}-step")));
        flow.OnFailure(() => flow.Call(NameOf("clean"), $"{label}-step-undone"));
        try
        {
            await Task.WhenAll(
                SendAsync(flow, $"{label}-calls"),
                SendAsync(flow, $"{label}-calls")
            );
            await flow.Call(NameOf("child"), label);
            flow.OnFailure(() => flow.Call(NameOf("clean"), $"{label}-child-undone"));
            await flow.Race(() => flow.WaitForEvent("win"), () => SendAsync(flow, $"{label}-race"));
            _ = await flow.WaitForEvent("go", 2 * Hour) ?? throw new TimeoutException();
        }
        finally
        {
            await flow.Cleanup(() => flow.Call(NameOf("clean"), $"{label}-release"));
        }
    }

    private async Task ChildAsync(WorkflowContext flow, string label)
    {
        await SendAsync(flow, $"{label}-call");
        await flow.Sleep(Hour);
    }

    private async Task BatchAsync(WorkflowContext flow, string label)
    {
        await flow.Sleep(3 * Hour);
        await flow.Call(NameOf("clean"), $"{label}-release");
    }

    private async Task SendAsync(WorkflowContext flow, string effect)
    {
        await flow.Call(NameOf("send"), effect);
        flow.OnFailure(() => flow.Call(NameOf("clean"), $"{effect}-undone"));
    }

    private FunctionRegistration Workflow(string name, Func<WorkflowContext, string, Task> code) =>
        WorkflowFunction.Create(
            $"shop/{NameOf(name)}",
            code,
            WebJson.TypeOf<string>(),
            f => Renamed(f, name).FailsOn<TimeoutException>()
        );

    private FunctionRegistration Function(string name, bool usesServer) =>
        FunctionRegistration.ForContext(
            $"shop/{NameOf(name)}",
            async context =>
            {
                if (usesServer)
                {
                    await (Hold?.Task ?? Task.CompletedTask).OrCancelledAsync(
                        context.CancellationToken
                    );
                    _ = IsBroken ? throw new IOException("The mail server is down.") : 0;
                }

                // OnFailure receives the failure as JSON, and Then receives the response.
                var effect = Encoding.UTF8.GetString(context.Payload.Bytes).Trim('"');
                await context.EnqueueTextAsync(
                    "log/note",
                    effect.StartsWith('{') ? "alert" : effect
                );
                return InvocationResult.Completed("then"u8.ToArray());
            },
            f =>
                Renamed(usesServer ? f.Limit("mail", cost: 2) : f, name)
                    .OnMessage()
                    .Sends("log/note")
                    .Timeout(Hour / 4)
                    .Retry(3, Hour, Hour, RetryJitter.None)
        );

    private FunctionBuilder Renamed(FunctionBuilder function, string name) =>
        function.FormerNames([.. Enumerable.Range(0, Renames).Select(number => $"{name}{number}")]);
}
