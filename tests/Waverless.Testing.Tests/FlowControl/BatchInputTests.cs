using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Testing.Flow;

/// <summary>Functions with batches that read their input as for a single event.</summary>
public sealed class BatchInputTests
{
    private readonly List<string> _seen = [];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_function_that_takes_one_payload_is_called_for_each_message(
        bool hasMiddleware
    )
    {
        await RunAsync(
            (string text, FunctionContext context) => _seen.Add($"{text} {context.Trigger}"),
            new KvBatch().Enqueue("f", "a"u8).EnqueueJson("f", "b").Enqueue("f", "\"c\""u8),
            hasMiddleware
        );

        Assert.Equal(["a Message", "b Message", "\"c\" Message"], _seen);
    }

    [Fact]
    public async Task A_function_that_takes_a_key_part_is_called_for_each_change()
    {
        await RunAsync(
            async (int id, FunctionContext context) =>
                _seen.Add($"{id} {await context.GetTextAsync(context.GetKey())}"),
            new KvBatch().Set("k_1", "a"u8).Set("k_2", "b"u8)
        );

        Assert.Equal(["1 a", "2 b"], _seen);
    }

    [Fact]
    public async Task A_function_that_skips_the_first_event_by_its_id_is_called_for_the_others()
    {
        await RunAsync(
            (FunctionContext context) => _seen.Add($"{context.EventId}"),
            new KvBatch().Set("k_1", "a"u8).Set("k_2", "b"u8)
        );

        Assert.Equal(2, _seen.Distinct().Count());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_function_that_takes_the_list_and_reads_no_input_is_called_once(
        bool hasMiddleware
    )
    {
        await RunAsync(
            (IReadOnlyList<FunctionEvent> _) => _seen.Add("run"),
            new KvBatch().Set("k_1", "a"u8).Set("k_2", "b"u8),
            hasMiddleware
        );

        Assert.Equal(["run"], _seen);
    }

    [Fact]
    public async Task Listing_the_ids_of_a_batch_does_not_complete_its_other_events()
    {
        await RunAsync(
            async (FunctionContext context) =>
            {
                Assert.Distinct(context.Events.Select(one => (one.Id, one.Attempt)));
                _seen.Add(await context.ReadTextAsync());
            },
            new KvBatch().Enqueue("f", "a"u8).Enqueue("f", "b"u8)
        );

        Assert.Equal(["a", "b"], _seen.Distinct().Order());
    }

    [Fact]
    public async Task In_a_loop_the_context_describes_the_current_event()
    {
        await RunAsync(
            async (FunctionContext context, IReadOnlyList<FunctionEvent> _) =>
            {
                var first = context.Key;
                await context.ForEachAsync(async item =>
                    _seen.Add(
                        $"{context.EventId == item.Id} {context.Key} {await context.ReadTextAsync()}"
                    )
                );
                _seen.Add($"{context.Key == first}");
            },
            new KvBatch().Set("k_1", "a"u8).Set("k_2", "b"u8)
        );

        Assert.Equal(["True k_1 k_1", "True k_2 k_2", "True"], _seen);
    }

    private static async Task RunAsync(Delegate code, KvBatch events, bool hasMiddleware = false)
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
        {
            waverless.AddFunction(
                "shop/f",
                code,
                f =>
                    (
                        code.Method.GetParameters()[0].ParameterType == typeof(string)
                            ? f.OnMessage()
                            : f.OnSet("k_{id}").Reads("k_{}")
                    ).Batch(10, TimeSpan.FromSeconds(1))
            );
            if (hasMiddleware)
            {
                waverless.UseFunctionMiddleware(
                    async (context, next) =>
                    {
                        _ = (context.Function!.Events, context.Function.Payload);
                        await context.GetArgumentsAsync();
                        return await next(context);
                    }
                );
            }
        });
        await host.Store("shop").CommitAsync(events).EnsureCommittedAsync();
        await host.AdvanceAsync(TimeSpan.FromSeconds(2));
    }
}
