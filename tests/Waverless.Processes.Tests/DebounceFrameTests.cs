using Waverless.Processes.Calls;
using Waverless.Processes.Wire;

namespace Waverless.Processes;

public sealed class DebounceFrameTests
{
    [Fact]
    public void The_debounce_of_a_frame_reaches_the_message()
    {
        var debounce = new DebounceOptions
        {
            Key = "k",
            QuietMs = 2_000,
            LongestMs = 30_000,
        };
        var operation = new Operation
        {
            Enqueue = new() { Function = "f", Debounce = debounce },
        };

        var batch = BatchReader.Read(new CommitRequest { Operations = { operation } });

        Assert.Equal(
            new Kv.Debounce("k", TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(30)),
            Assert.Single(batch.Messages!).Options.Debounce
        );
    }
}
