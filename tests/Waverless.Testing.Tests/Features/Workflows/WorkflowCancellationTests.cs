using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>Cancellations that arrive while a workflow is doing something else.</summary>
public sealed class WorkflowCancellationTests
{
    private readonly List<string> _log = [];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    [ExpectsLog(LogId.StepsRefused)]
    public async Task Cancelling_waits_for_a_running_call_and_then_runs_its_compensation()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                await context.Call("charge");
                context.OnFailure(() => context.Step("refund", () => Note("refund")));
                await context.Cleanup(() =>
                {
                    context.Write(new KvBatch().Set("own_charged", "1"u8));
                    return Task.CompletedTask;
                });
                await context.Call("ship");
                return "";
            },
            waverless =>
                waverless
                    .AddFunction(
                        "app/charge",
                        async (TimeProvider time) =>
                        {
                            await Task.Delay(TimeSpan.FromSeconds(5), time);
                            await Note("charge");
                        }
                    )
                    .AddFunction("app/ship", () => Note("ship"))
        );
        var id = await flow.StartRunAsync();
        await flow.AdvanceAsync(TimeSpan.FromSeconds(1));

        Assert.True(await flow.Workflows.CancelAsync(FlowHost.Function, id, Ct));
        await flow.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.Empty(_log);
        await flow.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(WorkflowState.Cancelled, (await flow.FindAsync(id)).State);
        Assert.Equal(["charge", "refund"], _log);
        Assert.Equal("1", await flow.Host.Store("app").GetTextAsync("own_charged", Ct));
    }

    [Fact]
    public async Task A_child_workflow_started_by_a_compensation_is_not_cancelled()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, input) =>
            {
                if (input == "refund")
                {
                    await context.Sleep(TimeSpan.FromDays(1));
                    await context.Step("refund", () => Note("refund"));
                    return "";
                }

                context.OnFailure(() => context.Call("flow", "refund"));
                await context.WaitForEvent("never");
                return "";
            }
        );
        var id = await flow.BeginAsync();

        await CancelAsync(flow, id);
        await CancelAsync(flow, id);
        await flow.AdvanceAsync(TimeSpan.FromDays(1));

        Assert.Equal(WorkflowState.Cancelled, (await flow.FindAsync(id)).State);
        Assert.Equal(["refund"], _log);
    }

    [Fact]
    public async Task Events_and_cancellations_survive_continuing_as_new()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                var text = await context.WaitForEvent<string>("next");
                await context.Step("note", () => Note(text!));
                await context.Sleep(TimeSpan.FromHours(1));
                context.ContinueAsNew("");
                return "";
            }
        );
        var id = await flow.BeginAsync();
        await flow.RaiseAsync(id, "next", "1");
        foreach (var text in new[] { "skip", "skip", "2" })
        {
            await flow.RaiseAsync(id, "next", text);
        }

        // The code ends with the first of the events that it has received at once.
        flow.Code = async (context, _) =>
        {
            var text = await context.WaitForEvent<string>("next");
            if (text != "skip")
            {
                await context.Step("note", () => Note(text!));
                await context.Sleep(TimeSpan.FromHours(1));
            }

            context.ContinueAsNew("");
            return "";
        };
        await flow.AdvanceAsync(TimeSpan.FromHours(3));
        await CancelAsync(flow, id);

        Assert.Equal(["1", "2"], _log);
        Assert.Equal(WorkflowState.Cancelled, (await flow.FindAsync(id)).State);
    }

    [Theory]
    [InlineData("return")]
    [InlineData("write")]
    [InlineData("call")]
    [ExpectsLog(LogId.StepsRefused)]
    public async Task Cancelling_a_workflow_with_changed_code_runs_only_its_compensations(
        string instead
    )
    {
        async Task<string> CodeAsync(WorkflowContext context, string next)
        {
            await context.Step("one", () => Note("one"));
            context.OnFailure(() => context.Call("undo"));
            switch (next)
            {
                case "wait":
                    await context.WaitForEvent("never");
                    break;
                case "write":
                    context.Write(new KvBatch().Set("own_new", "1"u8));
                    break;
                case "call":
                    await context.Call("undo");
                    break;
            }

            return "";
        }

        await using var flow = await FlowHost.StartAsync(
            (context, _) => CodeAsync(context, "wait"),
            waverless => waverless.AddFunction("app/undo", () => Note("undo"))
        );
        var id = await flow.BeginAsync();
        flow.Code = (context, _) => CodeAsync(context, instead);

        await CancelAsync(flow, id);

        Assert.Equal(WorkflowState.Cancelled, (await flow.FindAsync(id)).State);
        Assert.Equal(["one", "undo"], _log);
        Assert.Null(await flow.Host.Store("app").GetTextAsync("own_new", Ct));
    }

    private static async Task CancelAsync(FlowHost flow, string id)
    {
        Assert.True(await flow.Workflows.CancelAsync(FlowHost.Function, id, Ct));
        await flow.Host.RunUntilIdleAsync(Ct);
    }

    private Task Note(string text)
    {
        _log.Add(text);
        return Task.CompletedTask;
    }
}
