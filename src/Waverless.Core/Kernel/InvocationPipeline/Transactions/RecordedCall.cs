using System.Text;
using Waverless.Binary;
using Waverless.Invocations;

namespace Waverless.Transactions;

/// <summary>A call of another function with its result.</summary>
/// <param name="Hash">The call's target and payload, from <see cref="CallLog.Identify"/>.</param>
/// <param name="Result">
/// Result of the call. Null if it was too long to be recorded.
/// </param>
internal sealed record RecordedCall(byte[] Hash, InvocationResult? Result)
{
    public const int HashBytes = 32;
    private const byte Version = 1;
    private const byte HasResult = 1;
    private const byte HasContentType = 2;

    /// <summary>Store time at which the record expires. 0 if it is only in memory.</summary>
    public long DeadlineMs { get; init; }

    /// <summary>
    /// Creates the record of a completed call. Includes the result unless it is too long.
    /// </summary>
    public static RecordedCall Of(byte[] hash, in InvocationResult response, long bytesMax) =>
        new(hash, response.Body.Length <= bytesMax ? response : null);

    /// <summary>
    /// Encodes the record. Format: version (1 byte), flags (1 byte), hash (32 bytes), a
    /// length-prefixed string, and the body of the result. The string contains the result's media
    /// type, status and headers, and may be empty.
    /// </summary>
    public byte[] Encode()
    {
        var type = ResponseHead.Join(Result?.ContentType, Result?.Head);
        var typeBytes = type is null ? 0 : Encoding.UTF8.GetByteCount(type);
        var prefix = Leb128.Length((ulong)typeBytes);
        var body = Result?.Body ?? default;
        var encoded = new byte[2 + HashBytes + prefix + typeBytes + body.Length];
        encoded[0] = Version;
        encoded[1] = (byte)((Result is null ? 0 : HasResult) | (type is null ? 0 : HasContentType));
        Hash.CopyTo(encoded.AsSpan(2));
        var rest = encoded.AsSpan(2 + HashBytes);
        rest = rest[Leb128.Write(rest, (ulong)typeBytes)..];
        if (type is not null)
        {
            rest = rest[Encoding.UTF8.GetBytes(type, rest)..];
        }

        body.Span.CopyTo(rest);
        return encoded;
    }

    /// <summary>Decodes a record. Null if the bytes are not a valid record.</summary>
    public static RecordedCall? Decode(ReadOnlySpan<byte> encoded)
    {
        if (encoded.Length < 2 + HashBytes || encoded[0] != Version)
        {
            return null;
        }

        var rest = encoded[(2 + HashBytes)..];
        if (!Leb128.TryReadBytes(ref rest, out var type))
        {
            return null;
        }

        var hash = encoded.Slice(2, HashBytes).ToArray();
        if ((encoded[1] & HasResult) == 0)
        {
            return new RecordedCall(hash, null);
        }

        var hasType = (encoded[1] & HasContentType) != 0;
        var contentType = hasType ? Encoding.UTF8.GetString(type) : null;
        var (mediaType, head) = ResponseHead.Split(contentType);
        var response = InvocationResult.Completed(rest.ToArray(), mediaType) with { Head = head };
        return new RecordedCall(hash, response);
    }
}
