using System.Buffers;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Scorecard.Rows;

/// <summary>
/// A guest and a C# function read the same keys into a buffer, each in a transaction. The keys are in memory,
/// where the store hides the least of the guest's cost. The times include the invocation.
/// </summary>
internal sealed class GuestReadRow : IRow
{
    private const byte Keys = 100;
    private const int ValueBytes = 100;
    private static readonly byte[] Answer = "hello"u8.ToArray();

    public string Name => "guest-read";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        await using var node = await BenchmarkNode.StartAsync(
            data.At("node"),
            waverless =>
                waverless
                    .AddApps(GuestApps.Module)
                    .AddFunction("managed/read", ReadAsync, f => f.Reads("value_{}"))
        );
        for (byte number = 0; number < Keys; number++)
        {
            var value = Enumerable.Repeat(number, ValueBytes).ToArray();
            await node.Store("rust_module").SetAsync($"value_{number:D2}", value);
            await node.Store("managed").SetAsync($"value_{number:D2}", value);
        }

        TimedCall Reads(string app, byte count) =>
            new(node, new($"{app}/read", Payload.From(new[] { count }))) { Operations = count };

        return
        [
            await Reads("rust_module", Keys)
                .CompareAsync(
                    "key read from a guest",
                    Reads("managed", Keys),
                    Bar.RatioAtMost(1.5),
                    $"the same from a C# function; {Keys} keys in an invocation"
                ),
            await Reads("rust_module", 1)
                .CompareAsync(
                    "fresh guest that reads one key",
                    Reads("managed", 1),
                    Bar.None,
                    "a C# function, which needs no instance"
                ),
        ];
    }

    private static async ValueTask<InvocationResult> ReadAsync(FunctionContext context)
    {
        var count = context.Payload.Bytes.FirstSpan[0];
        var key = "value_00"u8.ToArray();
        var into = new ArrayBufferWriter<byte>(ValueBytes);
        for (var number = 0; number < count; number++)
        {
            (key[6], key[7]) = ((byte)('0' + (number / 10)), (byte)('0' + (number % 10)));
            into.ResetWrittenCount();
            await context.GetAsync(new KvKey(key), into);
            var value = into.WrittenSpan;
            if (value.Length != ValueBytes || value[0] != number || value[^1] != number)
            {
                throw new InvalidOperationException($"Key {number} has a wrong value.");
            }
        }

        return InvocationResult.Completed(Answer);
    }
}
