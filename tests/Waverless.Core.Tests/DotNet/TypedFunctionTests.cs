using System.Text;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

public sealed class TypedFunctionTests
{
    private static FunctionRegistration Price(Action<FunctionBuilder>? configure = null) =>
        FunctionRegistration.ForTyped(
            "t/f",
            (Order order, FunctionContext _) => new ValueTask<Receipt>(new Receipt(order.Id, 2)),
            OrderJson.Default.Order,
            OrderJson.Default.Receipt,
            configure
        );

    [Fact]
    public async Task Payload_and_response_use_the_given_json_type_metadata()
    {
        await using var bench = await new ManagedBench().Add(Price()).LoadAsync();

        var result = await bench.InvokeTextAsync("""{"id":"a","count":1}""");

        Assert.Equal("""{"id":"a","price":2}""", result.Text);
        Assert.Equal("application/json", result.ContentType);
    }

    [Theory]
    [InlineData("{")]
    [InlineData("null")]
    [InlineData("")]
    public async Task A_payload_that_is_not_json_of_the_input_type_returns_BadPayload(string text)
    {
        await using var bench = await new ManagedBench().Add(Price()).LoadAsync();

        var result = await bench.InvokeTextAsync(text);

        Assert.Equal(InvocationStatus.BadPayload, result.Status);
        Assert.Contains("expected JSON for Order", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_function_with_json_input_and_only_key_triggers_is_rejected()
    {
        var refused = Assert.Throws<ArgumentException>(() => Price(f => f.OnSet("orders_{}")));

        Assert.Contains("GetJsonAsync", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_typed_function_without_a_result_returns_an_empty_response()
    {
        var ids = new List<string>();
        var keep = FunctionRegistration.ForTyped(
            "t/f",
            (Order order, FunctionContext _) =>
            {
                ids.Add(order.Id);
                return ValueTask.CompletedTask;
            },
            OrderJson.Default.Order
        );
        await using var bench = await new ManagedBench().Add(keep).LoadAsync();

        Assert.Equal("", (await bench.InvokeTextAsync("""{"id":"a","count":1}""")).Text);
        Assert.Equal(InvocationStatus.BadPayload, (await bench.InvokeTextAsync("null")).Status);
        Assert.Equal(["a"], ids);
    }

    [Fact]
    public async Task A_typed_function_without_input_can_have_a_key_trigger()
    {
        var tell = FunctionRegistration.ForTyped(
            "t/f",
            context => new ValueTask<Receipt>(new Receipt($"{context.Key}", 1)),
            OrderJson.Default.Receipt,
            f => f.OnSet("k_{}")
        );
        await using var bench = await new ManagedBench().Add(tell).LoadAsync();

        var result = await bench.InvokeAsync(Payload.FromText("k_1"), TriggerKind.KeySet);

        Assert.Equal("""{"id":"k_1","price":1}""", result.Text);
    }

    [Fact]
    public async Task A_raw_function_reads_its_payload_and_makes_its_result()
    {
        var raw = FunctionRegistration.ForContext(
            "t/f",
            async context =>
            {
                context.ContentType = "ignored/by-raw";
                var text = await context.ReadTextAsync();
                return InvocationResult.Completed(Encoding.UTF8.GetBytes(text + "!"), "a/b");
            }
        );
        await using var bench = await new ManagedBench().Add(raw).LoadAsync();

        var result = await bench.InvokeTextAsync("hi");

        Assert.Equal("hi!", result.Text);
        Assert.Equal("a/b", result.ContentType);
    }
}
