using System.Globalization;
using System.Text;
using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>
/// A blob that is the body of an HTTP response. The node that received the request sends the blob
/// after the function's writes are committed.
/// </summary>
/// <param name="App">App to which the key belongs.</param>
/// <param name="Key">Key of the blob.</param>
/// <param name="FileName">
/// Name under which browsers save the content. Null for the name that is stored with the blob.
/// </param>
internal sealed record BlobBody(string App, KvKey Key, string? FileName)
{
    /// <summary>
    /// Name of the result header that holds the blob reference. Because the reference is a header,
    /// results with blobs need no special wire or disk format. The header is not sent to clients,
    /// and functions cannot set it.
    /// </summary>
    public const string Header = "Waverless-Blob";

    public const ulong Absent = ulong.MaxValue;

    private const char Separator = ' ';

    /// <summary>
    /// Revision of the blob at a call with an idempotency key, or <see cref="Absent"/>. 0 if the call's own
    /// commit writes the blob, until the response is repeated. Null for other calls.
    /// </summary>
    public ulong? Revision { get; init; }

    /// <summary>Whether the response is a repetition, whose blob must still have its revision.</summary>
    public bool IsRepeated { get; init; }

    /// <summary>Returns a failure if the blob has changed since the first response, or null.</summary>
    /// <param name="current">Revision of the blob. Null if it does not exist.</param>
    public InvocationResult? FindChange(ulong? current) =>
        IsRepeated && Revision != (current ?? Absent)
            ? InvocationResult.Fail(
                InvocationStatus.IdempotencyKeyBusy,
                "The call with this idempotency key has taken effect, but the blob of its response was "
                    + "changed or imported since. To keep each response, give its blob a key of its own."
            )
            : null;

    /// <summary>Encodes the blob reference as a value for <see cref="Header"/>.</summary>
    public string Encode() =>
        string.Join(
            Separator,
            App,
            Convert.ToBase64String(Key.Span),
            Convert.ToBase64String(Encoding.UTF8.GetBytes(FileName ?? ""))
        ) + (Revision is { } number ? $"{Separator}{number}{(IsRepeated ? " repeated" : "")}" : "");

    /// <summary>Returns a result that refers to this blob instead of its earlier one.</summary>
    public InvocationResult ReplaceIn(in InvocationResult result) =>
        result with
        {
            Head = new(
                result.Head!.Status,
                result
                    .Head.Headers.RemoveAll(static header => header.Key == Header)
                    .Add(KeyValuePair.Create(Header, Encode()))
            ),
        };

    /// <summary>Decodes a blob reference from a value of <see cref="Header"/>.</summary>
    public static BlobBody Decode(string header)
    {
        var parts = header.Split(Separator);
        var name = Encoding.UTF8.GetString(Convert.FromBase64String(parts[2]));
        return new BlobBody(
            parts[0],
            new KvKey(Convert.FromBase64String(parts[1])),
            name.Length == 0 ? null : name
        )
        {
            Revision =
                parts.Length > 3 ? ulong.Parse(parts[3], CultureInfo.InvariantCulture) : null,
            IsRepeated = parts.Length > 4,
        };
    }
}
