using Waverless.AspNetCore.Extending;
using Waverless.AspNetCore.Hosts;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Guests;

public sealed class TypedClientTests
{
    [Fact]
    public async Task A_guest_rejects_arguments_besides_the_payload()
    {
        await using var node = await WebGuest.StartAsync("fns: {f: {rpc: }}");

        await AssertRejectedAsync(node.Services, "app/f");
    }

    [Fact]
    public async Task A_process_rejects_arguments_besides_the_payload()
    {
        await using var node = await DirectNode.StartAsync();
        await DirectNode.DeployAsync(node, "tested");

        await AssertRejectedAsync(node.Services, "tested/echo");
    }

    [Fact]
    public async Task A_custom_runtime_rejects_arguments_besides_the_payload()
    {
        await using var node = await new OwnRuntime().ServeAsync();

        await AssertRejectedAsync(node.Services, "app/f");
    }

    private static async Task AssertRejectedAsync(IServiceProvider services, string function)
    {
        FunctionInput[] inputs =
        [
            new FunctionInput().Query("id", 7),
            new FunctionInput().Header("X-Tenant", "north"),
        ];
        foreach (var input in inputs)
        {
            var result = await FunctionCaller
                .Create(services)
                .Call(function, input.Text("tea"), TestContext.Current.CancellationToken)
                .AsResultAsync();

            Assert.Equal(InvocationStatus.BadPayload, result.Status);
            Assert.Matches("Pass one object", result.Error);
        }
    }
}
