namespace Waverless.Cluster.Membership;

public sealed class GossipQueueTests
{
    private readonly GossipQueue<string> _queue = new(static text => text.Length);

    [Fact]
    public void An_update_is_sent_a_limited_number_of_times()
    {
        _queue.Add(new NodeId(1), "a");
        Assert.Equal(["a"], Take(10, 3));
        Assert.Equal(["a"], Take(10, 3));
        Assert.Equal(["a"], Take(10, 3));
        Assert.Empty(Take(10, 3));
        Assert.True(_queue.IsEmpty);
    }

    [Fact]
    public void The_least_sent_update_is_sent_first()
    {
        _queue.Add(new NodeId(1), "old");
        Take(3, 5);
        _queue.Add(new NodeId(2), "new");
        Assert.Equal(["new"], Take(3, 5));
        Assert.Equal(["old", "new"], Take(10, 5));
    }

    [Fact]
    public void A_newer_update_about_a_node_replaces_the_older_update()
    {
        _queue.Add(new NodeId(1), "older");
        Take(10, 5);
        _queue.Add(new NodeId(1), "newer");
        Assert.Equal(["newer"], Take(10, 5));
        Assert.Equal(1, _queue.Count);
        _queue.Remove(new NodeId(1));
        Assert.Empty(Take(10, 5));
    }

    [Fact]
    public void A_message_takes_as_many_updates_as_fit_and_at_least_one()
    {
        _queue.Add(new NodeId(1), "12345");
        _queue.Add(new NodeId(2), "12345");
        Assert.Single(Take(3, 5));
        Assert.Single(Take(9, 5));
        Assert.Equal(2, Take(10, 5).Count);
    }

    [Fact]
    public void An_update_added_with_a_skip_count_is_sent_fewer_times()
    {
        _queue.Add(new NodeId(1), "a", skip: 2);
        Assert.Single(Take(10, 3));
        Assert.Empty(Take(10, 3));
    }

    private List<string> Take(int bytes, int times)
    {
        var taken = new List<KeyValuePair<NodeId, string>>();
        _queue.Take(bytes, times, taken);
        return [.. taken.Select(item => item.Value)];
    }
}
