using System.Text;
using Waverless.Cluster;

namespace Waverless.Messaging.Memory;

/// <summary>Connections that break while both nodes continue.</summary>
public sealed class ResetTests
{
    private static readonly TimeSpan OnTheWay = TimeSpan.FromMilliseconds(10);

    private readonly TestNetwork _net = new();

    [Theory]
    [InlineData(0.005, 0)]
    [InlineData(0.015, 1)]
    [InlineData(0.105, 1)]
    public void A_reset_fails_a_request_in_flight_whether_handled_or_not(double after, int begun) =>
        _net.Run(async () =>
        {
            var (one, _) = await _net.JoinAsync(1);
            var (_, other) = await _net.JoinAsync(2);
            _net.Network.Faults = new LinkFaults { MinDelay = OnTheWay };
            var handled = 0;
            other.Request = async (text, _) =>
            {
                handled++;
                await _net.Loop.DelayAsync(0.09);
                return text;
            };
            var asked = one.SendAsync(
                TestNetwork.Address(2),
                TestNetwork.Message("first"),
                default
            );
            await _net.Loop.DelayAsync(after);
            Reset();

            using var reply = await asked;
            Assert.Equal(TransportErrorCode.ConnectionLost, reply.Error?.Code);
            Assert.True(reply.Error!.MayHaveBegun);
            Assert.Equal("next", await TestNetwork.AskAsync(one, 2, "next"));
            Assert.Equal(begun + 1, handled);
        });

    [Fact]
    public void A_reset_cancels_the_running_handler() =>
        _net.Run(async () =>
        {
            var (one, _) = await _net.JoinAsync(1);
            var (_, other) = await _net.JoinAsync(2);
            var ended = new TaskCompletionSource();
            other.Request = async (_, ct) =>
            {
                ct.Register(() => ended.TrySetResult());
                await Task.Delay(Timeout.InfiniteTimeSpan, ct);
                return "";
            };
            var asked = TestNetwork.AskAsync(one, 2, "hello");
            await _net.Loop.DelayAsync(1);
            Reset();
            Assert.Equal("ConnectionLost", await asked);
            await ended.Task;
        });

    [Fact]
    public void A_reset_does_not_affect_other_connections() =>
        _net.Run(async () =>
        {
            var (one, _) = await _net.JoinAsync(1);
            await _net.JoinAsync(2);
            await _net.JoinAsync(3);
            _net.Network.Faults = new LinkFaults { MinDelay = OnTheWay };
            var asked = TestNetwork.AskAsync(one, 3, "hello");
            Reset();
            Assert.Equal("hello", await asked);
        });

    [Fact]
    public void A_reset_drops_posts_in_flight_and_frees_their_queue_slots() =>
        _net.Run(async () =>
        {
            var (one, _) = await _net.JoinAsync(1, new MemoryTransportOptions { PostsMax = 2 });
            var (_, other) = await _net.JoinAsync(2);
            _net.Network.Faults = new LinkFaults { MinDelay = OnTheWay };
            for (var i = 0; i < 4; i++)
            {
                // The first two messages fill the queue. The others are queued when those are lost.
                var post = one.PostAsync(
                    TestNetwork.Address(2),
                    TestNetwork.Message($"{i}"),
                    default
                );
                if (i == 1)
                {
                    Reset();
                }

                Assert.Null(await post);
            }

            await _net.Loop.DelayAsync(1);
            Assert.Equal(["2", "3"], other.Posts);
        });

    [Fact]
    public void A_reset_ends_streams_on_both_sides_and_new_streams_can_be_opened() =>
        _net.Run(async () =>
        {
            var (one, _) = await _net.JoinAsync(1);
            var (_, other) = await _net.JoinAsync(2);
            _net.Network.Faults = new LinkFaults { MinDelay = OnTheWay };
            var ends = new List<TransportErrorCode>();
            other.Stream = async (stream, _) => ends.Add(await EndAsync(stream));
            var stream = await one.ConnectAsync(TestNetwork.Address(2), 9, default);
            await stream.Output.WriteAsync(Encoding.UTF8.GetBytes("lost"));
            Reset();
            Assert.Equal(TransportErrorCode.ConnectionLost, await EndAsync(stream));
            await stream.DisposeAsync();
            Assert.Equal(TransportErrorCode.ConnectionLost, Assert.Single(ends));

            var opening = one.ConnectAsync(TestNetwork.Address(2), 9, default);
            Reset();
            var refused = await Assert.ThrowsAsync<TransportStreamException>(async () =>
                await opening
            );
            Assert.False(refused.Error.MayHaveBegun);
            await (await one.ConnectAsync(TestNetwork.Address(2), 9, default)).DisposeAsync();
        });

    private void Reset() => _net.Network.Reset(new NodeId(2), new NodeId(1));

    private static async Task<TransportErrorCode> EndAsync(TransportStream stream)
    {
        try
        {
            while (true)
            {
                var read = await stream.Input.ReadAsync();
                stream.Input.AdvanceTo(read.Buffer.End);
            }
        }
        catch (TransportStreamException end)
        {
            return end.Error.Code;
        }
    }
}
