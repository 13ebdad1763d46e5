using System.Buffers;
using System.Text;
using Google.Protobuf;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;

namespace Waverless.Cluster;

/// <summary>
/// Payloads are sent behind the other fields of a message. Earlier versions send them in the order
/// of the field numbers, and read both.
/// </summary>
public sealed class PayloadMessageTests
{
    /// <summary>Call of <c>a/f</c> with the payload <c>xyz</c>.</summary>
    private static readonly CallRequest Call = new()
    {
        App = "a",
        Function = "f",
        HasPayload = true,
        Hops = 1,
    };

    [Theory]
    [InlineData("0A01611201664801520378797A6801")]
    [InlineData("0A016112016648016801520378797A")]
    public void A_call_decodes_the_same_in_either_field_order(string recorded)
    {
        var expected = Call.Clone();
        expected.Payload = ByteString.CopyFromUtf8("xyz");

        Assert.Equal(expected, CallRequest.Parser.ParseFrom(Convert.FromHexString(recorded)));
    }

    [Theory]
    [InlineData("00120378797A1A0474657874")]
    [InlineData("001A0474657874120378797A")]
    public void A_reply_decodes_the_same_in_either_field_order(string recorded)
    {
        var bytes = Convert.FromHexString(recorded);

        var response = PeerCodec.Decode(new ReadOnlySequence<byte>(bytes), CallReply.Parser);

        Assert.Equal("xyz", response.Reply!.Body.ToStringUtf8());
        Assert.Equal("text", response.Reply.ContentType);
    }

    [Fact]
    public void The_payload_is_the_last_field_of_an_encoded_call()
    {
        var size = Call.CalculateSize();
        var buffer = new byte[size + BytesField.PrefixBytesMax];
        Call.WriteTo(buffer.AsSpan(0, size));
        var payload = new BytesField(CallRequest.PayloadFieldNumber, new("xyz"u8.ToArray()));

        var sent = payload.AppendTo(buffer, size).ToArray();

        Assert.Equal("0A016112016648016801520378797A", Convert.ToHexString(sent));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(127)]
    [InlineData(128)]
    [InlineData(70_000)]
    public void A_reply_of_any_length_is_read(int length)
    {
        var body = Encoding.UTF8.GetBytes(new string('x', length));
        var reply = new CallReply { ContentType = "text" };

        using var sent = PeerCodec.Reply(reply, new(CallReply.BodyFieldNumber, new(body)));

        var read = PeerCodec.Decode(sent.Body, CallReply.Parser).Reply!;
        Assert.Equal(body, read.Body.ToByteArray());
        Assert.Equal("text", read.ContentType);
    }
}
