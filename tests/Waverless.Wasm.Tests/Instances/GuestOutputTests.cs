using System.Text;
using CsCheck;
using Waverless.Contracts.Runtime;
using Waverless.Invocations;

namespace Waverless.Wasm.Instances;

public sealed class GuestOutputTests
{
    [Fact]
    public void Output_is_logged_as_whole_lines_regardless_of_write_boundaries()
    {
        var part = Gen.OneOf(Gen.Const("\n"), Gen.String[Gen.Char['a', 'z'], 0, 12]);
        part.Array[0, 40]
            .Seeded()
            .Sample(parts =>
            {
                var (output, host) = (new GuestOutput(), new TestHost());
                foreach (var text in parts)
                {
                    output.AppendLog(host, Encoding.UTF8.GetBytes(text), isError: false);
                }

                output.FlushLog(host);
                var expected = string.Concat(parts).Split('\n').ToList();
                if (expected[^1].Length == 0)
                {
                    expected.RemoveAt(expected.Count - 1);
                }

                Assert.Equal(expected, host.Logged.Select(line => line.Message));
            });
    }

    [Fact]
    public void A_long_line_is_split_at_exactly_LineBytesMax()
    {
        var (output, host) = (new GuestOutput(), new TestHost());
        var line = Enumerable.Repeat((byte)'x', GuestOutput.LineBytesMax + 1).ToArray();
        output.AppendLog(host, line, isError: true);
        output.FlushLog(host);
        Assert.Equal(
            [GuestOutput.LineBytesMax, 1],
            host.Logged.Select(entry => entry.Message.Length)
        );
    }

    [Fact]
    public void A_result_of_ResultBytesMax_is_accepted_and_one_more_byte_throws()
    {
        var output = new GuestOutput();
        output.SetResult(new byte[GuestOutput.ResultBytesMax]);
        Assert.Equal(GuestOutput.ResultBytesMax, output.TakeResult().Length);
        var e = Assert.Throws<GuestFaultException>(() =>
            output.SetResult(new byte[GuestOutput.ResultBytesMax + 1])
        );
        Assert.Equal(InvocationStatus.TooLarge, e.Status);
    }

    [Fact]
    public void A_streamed_result_over_ResultBytesMax_throws()
    {
        var output = new GuestOutput();
        output.AppendResult(new byte[GuestOutput.ResultBytesMax]);
        Assert.Throws<GuestFaultException>(() => output.AppendResult(new byte[1]));
        Assert.Equal(GuestOutput.ResultBytesMax, output.TakeResult().Length);
    }

    [Fact]
    public void Clear_discards_the_result()
    {
        var output = new GuestOutput();
        output.SetResult("x"u8);
        output.Clear();
        Assert.True(output.TakeResult().IsEmpty);
        Assert.Equal("", output.ResultExcerpt);
    }

    [Fact]
    public void A_taken_result_is_not_touched_by_the_next_invocation()
    {
        var output = new GuestOutput();
        output.AppendResult("first"u8);
        var taken = output.TakeResult();
        output.Clear();
        output.AppendResult("second"u8);
        Assert.Equal("first", Encoding.UTF8.GetString(taken.Span));
    }
}
