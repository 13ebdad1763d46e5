using System.Security.Cryptography;
using Waverless.Kv.Messages;
using Waverless.Serialization;

namespace Waverless.Invocations.Idempotency;

/// <summary>Detects that the idempotency key of a message was used with another payload.</summary>
internal static class MessageFingerprint
{
    /// <summary>
    /// Returns a hash of a message's payload. If the message represents an asynchronous call, the
    /// hash ignores JSON formatting, as it does for synchronous calls.
    /// </summary>
    public static byte[] Of(Message message) =>
        message.Principal is null
            ? SHA256.HashData(ScriptMarks.IdentityOf(message.Identity))
            : WithoutHeaders(message).With(message.HeaderHash).Normalized;

    /// <summary>
    /// Returns whether a message has the same payload as an earlier one with the same idempotency key.
    /// </summary>
    /// <param name="message">The message.</param>
    /// <param name="earlier">Stored hash of the earlier payload.</param>
    public static bool Matches(Message message, ReadOnlySpan<byte> earlier)
    {
        if (message.Principal is null)
        {
            return RepeatedPayloads.Matches(message.Identity, earlier);
        }

        // Releases before 2.0.0 stored the hash without the headers.
        var request = WithoutHeaders(message);
        return request.With(message.HeaderHash).Matches(earlier) || request.Matches(earlier);
    }

    private static PayloadFingerprint WithoutHeaders(Message message) =>
        PayloadFingerprint
            .Of(RequestInput.IdentityOf(message.Flags, message.Payload))
            .With(message.RequestLine);
}
