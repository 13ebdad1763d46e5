using CsCheck;

namespace Waverless.Wasm.Instances;

public sealed class ByteBufferTests
{
    [Fact]
    public void The_buffer_contains_all_written_bytes_in_order()
    {
        Gen.Byte.Array[0, 300]
            .Array[0, 20]
            .Seeded()
            .Sample(parts =>
            {
                var buffer = New(8_000);
                foreach (var part in parts)
                {
                    buffer.Write(part);
                }

                Assert.Equal(parts.SelectMany(part => part), buffer.Written.ToArray());
            });
    }

    [Fact]
    public void Writing_up_to_the_limit_succeeds_and_one_more_byte_throws()
    {
        var buffer = New(1_000);
        buffer.Write(new byte[999]);
        buffer.Write(new byte[1]);
        Assert.Throws<InvalidDataException>(() => buffer.Write(new byte[1]));
        Assert.Equal(1_000, buffer.Length);
    }

    [Fact]
    public void Requesting_a_span_over_the_limit_throws()
    {
        Assert.Throws<InvalidDataException>(() => New(1_000).GetSpan(1_002));
    }

    [Fact]
    public void Advancing_by_a_negative_count_or_past_the_span_throws()
    {
        var buffer = New(1_000);
        buffer.GetSpan(10);
        Assert.Throws<ArgumentOutOfRangeException>(() => buffer.Advance(5_000));
        Assert.Throws<ArgumentOutOfRangeException>(() => buffer.Advance(-1));
    }

    [Fact]
    public void Bytes_stay_the_same_while_the_capacity_grows()
    {
        var expected = new byte[5 << 20];
        new Random(7).NextBytes(expected);
        var buffer = New(expected.Length);
        for (var round = 0; round < 2; round++)
        {
            for (var from = 0; from < expected.Length; from += 40_000)
            {
                buffer.Write(expected.AsSpan(from, Math.Min(40_000, expected.Length - from)));
            }

            Assert.True(buffer.Written.SequenceEqual(expected));
            buffer.Clear();
        }
    }

    [Fact]
    public void A_large_capacity_does_not_survive_clearing()
    {
        var buffer = New(1 << 20);
        buffer.Write(new byte[ByteBuffer.BytesKept * 4]);
        buffer.Clear();
        Assert.Equal(0, buffer.Length);
        Assert.InRange(buffer.GetMemory(1).Length, 1, ByteBuffer.BytesKept);
    }

    private static ByteBuffer New(int bytesMax) => new(bytesMax, () => new InvalidDataException());
}
