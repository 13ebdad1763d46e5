using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>A value arrives unchanged through every channel.</summary>
public sealed class PayloadChannelTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public Task A_tuple_keeps_its_items() =>
        SendAsync<(string, (int, decimal)), (string, (int, decimal))>(("tea", (3, 1.5m)));

    [Fact]
    public Task A_long_tuple_keeps_its_items() =>
        SendAsync<
            (int, int, int, int, int, int, int, int),
            (int, int, int, int, int, int, int, int)
        >((1, 2, 3, 4, 5, 6, 7, 8));

    [Fact]
    public Task A_subtype_in_a_variable_of_its_base_type_stays_a_subtype() =>
        SendAsync<Shape, Shape>(new Circle("red", 2));

    [Fact]
    public Task A_subtype_reaches_a_parameter_of_its_base_type() =>
        SendAsync<Circle, Shape>(new Circle("red", 2));

    [Fact]
    public Task A_subtype_reaches_a_parameter_of_its_own_type() =>
        SendAsync<Circle, Circle>(new Circle("red", 2));

    private static async Task SendAsync<TSent, TReceived>(TSent value)
        where TSent : TReceived
    {
        var received = new List<TReceived>();
        string Receive(TReceived one)
        {
            lock (received)
            {
                received.Add(one);
                return "\"text\", not JSON";
            }
        }

        await using var host = await WaverlessTestHost.StartAsync(
            waverless =>
                waverless
                    .AddFunction("a/receive", Receive, f => f.Rpc().OnMessage())
                    .AddFunction(
                        "a/call",
                        (FunctionContext context) => context.CallAsync<string>("a/receive", value)
                    )
                    .AddWorkflow(
                        "a/flow",
                        async (WorkflowContext flow, TReceived input) =>
                        {
                            await flow.Call<string>("a/receive", input);
                            await flow.Call<string>(
                                "a/receive",
                                await flow.Step("step", () => Task.FromResult(value))
                            );
                            await flow.Call<string>(
                                "a/receive",
                                await flow.WaitForEvent<TReceived>("event")
                            );
                        }
                    ),
            Ct
        );
        var workflows = host.Services.GetRequiredService<IWorkflows>();

        Assert.Equal("\"text\", not JSON", await host.Invoke<string>("a/receive", value, Ct));
        Assert.Equal("\"text\", not JSON", await host.Invoke<string>("a/call", null, Ct));
        await host.Store("a").EnqueueJsonAsync("a/receive", value, ct: Ct);
        await host
            .Services.GetRequiredService<IJobs>()
            .EnqueueJsonAsync("a/receive", value, ct: Ct);
        var id = await workflows.StartAsync("a/flow", value, ct: Ct);
        await workflows.RaiseEventAsync("a/flow", id, "event", value, Ct);
        await host.RunUntilIdleAsync(Ct);

        Assert.Equal(Enumerable.Repeat<TReceived>(value, 7), received);
    }

    [JsonDerivedType(typeof(Circle), "circle")]
    private record Shape(string Color);

    private sealed record Circle(string Color, int Radius) : Shape(Color);
}
