using CsCheck;

namespace Waverless.Cluster.Membership;

public sealed class MembershipCodecTests
{
    [Fact]
    public void Messages_round_trip() =>
        RecordGen
            .Message.Seeded()
            .Sample(
                message =>
                {
                    var bytes = MembershipCodec.Encode(message);
                    var read = MembershipCodec.TryDecode(bytes, out var reason);
                    Assert.True(read is not null, reason);
                    Assert.Equal(message.From, read.From);
                    Assert.Equal(message.Sequence, read.Sequence);
                    Assert.Equal(message.Boot, read.Boot);
                    Assert.Equal(message.Subject, read.Subject);
                    Assert.Equal(message.Updates, read.Updates);
                    Assert.Equal(bytes, MembershipCodec.Encode(read));
                },
                iter: 500
            );

    [Fact]
    public void An_encoded_message_never_exceeds_its_estimated_size() =>
        Gen.Select(RecordGen.Record, RecordGen.Load)
            .Seeded()
            .Sample(
                (record, load) =>
                {
                    var nothing = new MembershipMessage(record);
                    var both = nothing with { Updates = [record], Loads = [load] };
                    var more =
                        MembershipCodec.Encode(both).Length
                        - MembershipCodec.Encode(nothing).Length;
                    Assert.InRange(
                        more,
                        1,
                        MembershipCodec.BytesOf(record) + MembershipCodec.BytesOf(load.Value)
                    );
                },
                iter: 500
            );

    [Fact]
    public void Decoding_random_bytes_never_throws_and_each_rejection_has_a_reason() =>
        Gen
            .Byte.Array[0, 300]
            .Seeded()
            .Sample(
                bytes =>
                {
                    if (bytes.Length > 0)
                    {
                        bytes[0] = MembershipCodec.Version;
                    }

                    if (MembershipCodec.TryDecode(bytes, out var reason) is null)
                    {
                        Assert.NotNull(reason);
                    }
                },
                iter: 2_000
            );

    [Fact]
    public void Damaged_messages_are_rejected_or_read_and_never_throw() =>
        Gen.Select(RecordGen.Message, Gen.Int, Gen.Byte)
            .Seeded()
            .Sample(
                (message, place, value) =>
                {
                    var bytes = MembershipCodec.Encode(message);
                    bytes[(place & int.MaxValue) % bytes.Length] = value;
                    var read = MembershipCodec.TryDecode(bytes, out _);
                    if (read is not null)
                    {
                        // Decoded messages can be encoded again.
                        Assert.NotNull(
                            MembershipCodec.TryDecode(MembershipCodec.Encode(read), out _)
                        );
                    }
                },
                iter: 2_000
            );

    [Fact]
    public void A_truncated_message_or_a_message_with_trailing_bytes_is_rejected() =>
        RecordGen
            .Message.Seeded()
            .Sample(
                message =>
                {
                    var bytes = MembershipCodec.Encode(message);
                    for (var length = 0; length < bytes.Length; length += 7)
                    {
                        Assert.Null(MembershipCodec.TryDecode(bytes.AsSpan(0, length), out _));
                    }

                    Assert.Null(MembershipCodec.TryDecode([.. bytes, 0], out _));
                },
                iter: 200
            );

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    [InlineData(255)]
    public void An_unknown_protocol_version_is_rejected_with_its_number(byte version)
    {
        var bytes = MembershipCodec.Encode(new(ProtocolHarness.Record(2)));
        bytes[0] = version;
        Assert.Null(MembershipCodec.TryDecode(bytes, out var reason));
        Assert.Equal($"version {version}", reason);
    }

    [Fact]
    public void A_message_whose_sender_declares_itself_out_is_rejected() =>
        Assert.Null(
            MembershipCodec.TryDecode(
                MembershipCodec.Encode(new(ProtocolHarness.Record(2, health: MemberHealth.Out))),
                out _
            )
        );
}
