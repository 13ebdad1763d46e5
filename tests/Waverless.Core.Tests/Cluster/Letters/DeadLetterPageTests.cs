using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Cluster.Letters;

/// <summary>Pages of dead letters that nodes send to each other and merge.</summary>
public sealed class DeadLetterPageTests
{
    private const int PayloadBytes = 900_000;

    [Fact]
    public void A_merged_page_ends_where_the_first_incomplete_page_ends()
    {
        var merged = MergedDeadLetters.Of(
            [
                (new NodeId(1), Page(isMore: false, 1, 6)),
                (new NodeId(2), Page(isMore: true, 2, 4)),
                (new NodeId(3), Page(isMore: true, 3, 5)),
            ],
            limit: 10
        );
        Assert.Equal(
            [(1u, 1), (2u, 2), (3u, 3), (2u, 4)],
            merged.Letters.Select(item => (item.Node.Value, item.Letter.Id.Ordinal))
        );
        Assert.Equal(4, merged.Next?.Ordinal);
    }

    [Theory]
    [InlineData(2, 2)]
    [InlineData(3, null)]
    public void A_merged_page_has_a_continuation_only_if_dead_letters_remain(int limit, int? next)
    {
        var merged = MergedDeadLetters.Of(
            [(new NodeId(1), Page(isMore: false, 1, 3)), (new NodeId(2), Page(isMore: false, 2))],
            limit
        );
        Assert.Equal(limit, merged.Letters.Count);
        Assert.Equal(next, merged.Next?.Ordinal);
    }

    [Fact]
    public void Large_payloads_shorten_a_page_unless_they_are_left_out()
    {
        var page = Page(isMore: false, 1, 2, 3);
        var full = DeadLetterRequests.Page(page, withoutPayload: false);
        Assert.True(full.IsMore);
        Assert.Equal([PayloadBytes, PayloadBytes], full.Letters.Select(PayloadOf));
        var summary = DeadLetterRequests.Page(page, withoutPayload: true);
        Assert.False(summary.IsMore);
        Assert.Equal([0, 0, 0], summary.Letters.Select(PayloadOf));
    }

    private static int PayloadOf(Messages.Wire.DeadLetterReply.Types.Letter letter) =>
        DeadLetterCodec.Decode(letter)!.Record.Payload.Length;

    private static DeadLetterPage Page(bool isMore, params int[] ordinals)
    {
        var letters = ordinals.Select(Letter).ToList();
        return new DeadLetterPage(letters, isMore ? letters[^1].Id : null);
    }

    private static DeadLetter Letter(int ordinal) =>
        new(
            new DeadLetterId(new PartitionId("app", 0), "on", 0, 1, ordinal),
            new EventRecord { Kind = EventKind.Message, Payload = new byte[PayloadBytes] },
            IsParked: false
        );
}
