using System.Text;
using Waverless.Binary;

namespace Waverless.Invocations.Idempotency;

/// <summary>The stored response of a call with an idempotency key.</summary>
/// <remarks>
/// Format version 1 stores these fields in order: version (1 byte), <c>IsBodyOmitted</c> (1 byte),
/// <c>Fingerprint</c> (32 bytes), <c>ContentType</c> (with a LEB128 length prefix) and <c>Body</c>.
/// </remarks>
/// <param name="Fingerprint">SHA-256 hash of the payload.</param>
/// <param name="IsBodyOmitted">Whether the body was too long to store.</param>
/// <param name="ContentType">
/// Media type, status and headers of the response, combined into one string by
/// <see cref="ResponseHead.Join"/>. Null if the function set none of them.
/// </param>
/// <param name="Body">Body of the response.</param>
internal sealed record StoredResponse(
    ReadOnlyMemory<byte> Fingerprint,
    bool IsBodyOmitted,
    string? ContentType,
    ReadOnlyMemory<byte> Body
)
{
    public const int FingerprintBytes = 32;

    private const byte Version = 1;
    private const int HeadBytes = 2 + FingerprintBytes;

    public static StoredResponse Of(
        ReadOnlyMemory<byte> fingerprint,
        in InvocationResult result,
        int bodyBytesMax
    )
    {
        var isCut = result.Body.Length > bodyBytesMax;
        return new StoredResponse(
            fingerprint,
            isCut,
            isCut ? null : ResponseHead.Join(result.ContentType, result.Head),
            isCut ? default : result.Body
        );
    }

    /// <summary>Converts the stored response to the result of a completed call.</summary>
    /// <param name="revision">Revision of the call's commit.</param>
    public InvocationResult ToResult(ulong revision)
    {
        var (type, head) = ResponseHead.Split(ContentType);
        var result = InvocationResult.Completed(Body, type) with { Head = head };
        if (head?.Blob is not { Revision: { } pinned } blob)
        {
            return result;
        }

        blob = blob with { Revision = pinned == 0 ? revision : pinned, IsRepeated = true };
        return blob.ReplaceIn(result);
    }

    public byte[] Encode()
    {
        var type = Encoding.UTF8.GetBytes(ContentType ?? "");
        var prefixBytes = Leb128.Length((ulong)type.Length);
        var encoded = new byte[HeadBytes + prefixBytes + type.Length + Body.Length];
        encoded[0] = Version;
        encoded[1] = IsBodyOmitted ? (byte)1 : (byte)0;
        Fingerprint.Span.CopyTo(encoded.AsSpan(2, FingerprintBytes));
        var rest = encoded.AsSpan(HeadBytes);
        rest = rest[Leb128.Write(rest, (ulong)type.Length)..];
        type.CopyTo(rest);
        Body.Span.CopyTo(rest[type.Length..]);
        return encoded;
    }

    /// <summary>Decodes a stored response. Null if the bytes are invalid.</summary>
    public static StoredResponse? Decode(ReadOnlyMemory<byte> encoded)
    {
        var bytes = encoded.Span;
        if (bytes.Length < HeadBytes || bytes[0] != Version || bytes[1] > 1)
        {
            return null;
        }

        var rest = bytes[HeadBytes..];
        if (!Leb128.TryReadBytes(ref rest, out var type))
        {
            return null;
        }

        return new StoredResponse(
            encoded.Slice(2, FingerprintBytes),
            bytes[1] == 1,
            type.IsEmpty ? null : Encoding.UTF8.GetString(type),
            encoded[^rest.Length..]
        );
    }
}
