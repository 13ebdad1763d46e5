using CsCheck;
using Waverless.Cluster.Messages;

namespace Waverless.Cluster.Membership;

/// <summary>
/// Nodes that received the same records have the same view, in whatever order they arrived.
/// </summary>
public sealed class ConvergenceTests
{
    [Fact]
    public void The_view_does_not_depend_on_the_order_or_repetition_of_gossip() =>
        Gen.Select(RecordGen.Claim.Array[1, 20], Gen.Int)
            .Seeded()
            .Sample(
                (claims, seed) =>
                {
                    var expected = View(claims);
                    var shuffled = claims.Concat(claims).ToArray();
                    new Random(seed).Shuffle(shuffled);
                    Assert.Equal(expected, View(shuffled));
                },
                iter: 200
            );

    [Fact]
    public void Random_messages_never_break_the_protocol() =>
        Gen.Select(RecordGen.Message.Array[1, 20], Gen.UShort[0, 8])
            .Seeded()
            .Sample(
                (messages, kind) =>
                {
                    var one = new ProtocolHarness();
                    foreach (var message in messages)
                    {
                        one.Protocol.Receive(
                            one.Now,
                            message.From.Id,
                            kind,
                            MembershipCodec.Encode(message)
                        );
                        one.Pass(0.5);
                        one.Sent();
                    }

                    Assert.True(one.Protocol.Due >= TimeSpan.Zero);
                },
                iter: 50
            );

    /// <summary>
    /// Returns the view after the records. Records from nodes that are out are ignored.
    /// </summary>
    private static string View(MemberRecord[] claims)
    {
        var one = new ProtocolHarness();
        foreach (var claim in claims)
        {
            one.Arrive(9, ClusterMessages.Gossip, message => message with { Updates = [claim] });
        }

        return string.Join(
            "; ",
            one.Protocol.Others.Select(entry => entry.Record)
                .OrderBy(record => record.Id.Value)
                .Select(record => $"{record.Id} {record.Boot}.{record.Incarnation} {record.Health}")
        );
    }
}
