using Waverless.Cluster;

namespace Waverless.Scheduling;

public sealed class SentWorkTests
{
    private static readonly NodeId Node = new(7);

    [Fact]
    public void Sent_work_drains_at_the_given_rate()
    {
        var sent = new SentWork();
        sent.Add(Node, nowMs: 100, drained: 2, ms: 6);
        sent.Add(Node, nowMs: 100, drained: 2, ms: 4);

        Assert.Equal(10f, sent.Read(Node, 100, 2), 0.1f);
        Assert.Equal(6f, sent.Read(Node, 102, 2), 0.1f);
        Assert.Equal(0f, sent.Read(Node, 200, 2));
    }

    [Fact]
    public void Sent_work_is_tracked_per_node() =>
        Assert.Equal(0f, Filled().Read(new NodeId(8), 100, 1));

    [Fact]
    public void Reading_with_an_earlier_timestamp_drains_no_work() =>
        Assert.Equal(5f, Filled().Read(Node, 90, 1), 0.1f);

    [Theory]
    [InlineData(1)]
    [InlineData(10)]
    [InlineData(18)]
    [InlineData(30)]
    public void No_work_is_left_after_idle_hours(int hours) =>
        Assert.Equal(0f, Filled().Read(Node, hours * 3_600_000.0, 1));

    [Fact]
    public async Task Concurrent_additions_are_all_counted()
    {
        var sent = new SentWork();
        await Task.WhenAll(
            Enumerable
                .Range(0, 4)
                .Select(_ =>
                    Task.Run(() =>
                    {
                        for (var i = 0; i < 5_000; i++)
                        {
                            sent.Add(Node, 1, 1, 1);
                        }
                    })
                )
        );

        Assert.Equal(20_000f, sent.Read(Node, 1, 1));
    }

    private static SentWork Filled()
    {
        var sent = new SentWork();
        sent.Add(Node, 100, 1, 5);
        return sent;
    }
}
