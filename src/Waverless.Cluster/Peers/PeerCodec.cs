using System.Buffers;
using Google.Protobuf;
using Waverless.Cluster.Messages.Wire;
using Waverless.Messaging;

namespace Waverless.Cluster.Peers;

/// <summary>
/// Encodes and decodes replies between nodes. A reply consists of one byte for the type of message,
/// followed by the message.
/// </summary>
internal static class PeerCodec
{
    private const byte ReplyTag = 0;
    private const byte RefusalTag = 1;
    private const byte FailureTag = 2;

    /// <summary>Encodes a reply.</summary>
    /// <param name="message">The reply.</param>
    /// <param name="payload">
    /// A large field that <paramref name="message"/> does not contain.
    /// </param>
    public static TransportReply Reply(IMessage message, BytesField payload = default) =>
        Encode(ReplyTag, message, payload);

    public static TransportReply Refuse(Refusal.Types.Code code, string message) =>
        Encode(RefusalTag, new Refusal { Code = code, Message = message });

    public static TransportReply Refuse(Refusal refusal) => Encode(RefusalTag, refusal);

    public static TransportReply Fail(StorageFailure failure) => Encode(FailureTag, failure);

    public static PeerResponse<T> Decode<T>(in ReadOnlySequence<byte> body, MessageParser<T> parser)
        where T : class, IMessage<T>
    {
        if (body.IsEmpty)
        {
            return Malformed<T>("It is empty.");
        }

        var tag = body.FirstSpan[0];
        var message = body.Slice(1);
        try
        {
            return tag switch
            {
                ReplyTag => new() { Reply = parser.ParseFrom(message) },
                RefusalTag => new() { Refusal = Refusal.Parser.ParseFrom(message) },
                FailureTag => new() { Failure = StorageFailure.Parser.ParseFrom(message) },
                _ => Malformed<T>($"It has the unknown tag {tag}."),
            };
        }
        catch (InvalidProtocolBufferException unreadable)
        {
            return Malformed<T>(unreadable.Message);
        }
    }

    private static PeerResponse<T> Malformed<T>(string what)
        where T : class =>
        new()
        {
            Refusal = new Refusal
            {
                Code = Refusal.Types.Code.Malformed,
                Message = $"The other node sent an invalid reply. {what}",
            },
        };

    private static TransportReply Encode(byte tag, IMessage message, BytesField payload = default)
    {
        var size = message.CalculateSize();
        var buffer = ArrayPool<byte>.Shared.Rent(1 + size + BytesField.PrefixBytesMax);
        buffer[0] = tag;
        message.WriteTo(buffer.AsSpan(1, size));
        return new TransportReply(payload.AppendTo(buffer, size + 1), new PooledBuffer(buffer));
    }
}

/// <summary>Returns a rented array to the pool when it is disposed.</summary>
internal sealed class PooledBuffer(byte[] buffer) : IDisposable
{
    private byte[]? _buffer = buffer;

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _buffer, null) is { } rented)
        {
            ArrayPool<byte>.Shared.Return(rented);
        }
    }
}
