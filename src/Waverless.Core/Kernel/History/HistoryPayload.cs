using System.Buffers;
using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.History;

/// <summary>The stored input or output of an invocation.</summary>
/// <param name="Bytes">First bytes of the payload.</param>
/// <param name="Length">Length of the whole payload in bytes.</param>
/// <param name="ContentType">Media type of the payload. Null if unknown.</param>
internal readonly record struct HistoryPayload(
    ReadOnlySequence<byte> Bytes,
    long Length,
    string? ContentType
)
{
    /// <summary>Whether only a part of the payload is stored.</summary>
    public bool IsTruncated => Bytes.Length < Length;

    /// <summary>Creates the stored form of a payload. Long payloads are truncated.</summary>
    public static HistoryPayload Of(ReadOnlySequence<byte> bytes, string? contentType) =>
        new(
            bytes.Length <= HistoryLimits.PayloadBytesMax
                ? bytes
                : bytes.Slice(0, HistoryLimits.PayloadBytesMax),
            bytes.Length,
            contentType
        );

    /// <summary>
    /// Creates the stored form of a payload, without the values of sensitive fields.
    /// </summary>
    public static HistoryPayload Of(
        ReadOnlySequence<byte> bytes,
        string? contentType,
        SensitiveFields? sensitive,
        ref bool isMasked
    )
    {
        if (sensitive is null)
        {
            return Of(bytes, contentType);
        }

        var masked = sensitive.Apply(bytes, contentType, []);
        isMasked |= !masked.IsComplete;
        var shown = Of(new ReadOnlySequence<byte>(masked.Bytes), contentType);
        return shown with { Length = bytes.Length };
    }

    /// <summary>
    /// Creates the stored form of a response, without its sensitive fields and the secrets of the input.
    /// </summary>
    public static HistoryPayload OfResponse(
        in InvocationResult result,
        SensitiveFields? sensitive,
        InvocationSecrets? secrets
    )
    {
        var body =
            SensitiveFields
                .Union(sensitive, result.Head?.Sensitive ?? [])
                ?.ApplyToResponse(new(result.Body), result.ContentType, [])
                .Bytes
            ?? result.Body;
        return Of(new(secrets?.Mask(body) ?? body), result.ContentType) with
        {
            Length = result.Body.Length,
        };
    }

    /// <summary>Returns the payload without its bytes and media type.</summary>
    public HistoryPayload Redacted() => new(default, Length, null);
}
