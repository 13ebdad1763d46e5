using System.Buffers;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Transactions;

public sealed class WriteIndexTests
{
    [Fact]
    public void Lookups_find_only_the_last_writes_of_the_function_whenever_they_begin()
    {
        var call = new Invocation
        {
            Id = 1,
            Address = default,
            Function = null!,
            FunctionIndex = 0,
            Home = default,
            Trigger = TriggerKind.Rpc,
            Payload = Payload.None,
            Deadline = default,
        };
        foreach (var seed in TestSeed.Range(50))
        {
            var (random, writes) = (new Random(seed), new AtomicBuffer(call, numbersWrites: true));
            var expected = new SortedDictionary<byte, byte?>();
            var firstLookup = random.Next(12);
            for (byte step = 0; step < 8; step++)
            {
                var (batch, key) = (new Commit(), (byte)('a' + random.Next(5)));
                if (random.Next(3) == 0)
                {
                    batch.Delete([key]);
                    expected[key] = null;
                }
                else
                {
                    batch.Put([key], [step]);
                    expected[key] = step;
                }

                writes.Add(batch, []);
                if (step >= firstLookup)
                {
                    Assert.Equal(expected, Read(writes));
                }
            }

            writes.Complete(new(call, null, null, default)).Put("z"u8, [0]);
            Assert.Equal(expected, Read(writes));
        }
    }

    private static SortedDictionary<byte, byte?> Read(AtomicBuffer writes)
    {
        var found = new SortedDictionary<byte, byte?>();
        foreach (var key in writes.WrittenKeys)
        {
            var value = new ArrayBufferWriter<byte>();
            Assert.True(writes.TryRead(key, value, out var read));
            found[key.Span[0]] = read.Found ? value.WrittenSpan[0] : null;
        }

        return found;
    }
}
