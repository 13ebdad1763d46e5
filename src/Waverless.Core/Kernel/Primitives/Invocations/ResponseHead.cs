using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Invocations;

/// <summary>Status and headers that a function has set for its HTTP response.</summary>
/// <param name="Status">HTTP status.</param>
/// <param name="Headers">Headers, without the media type.</param>
internal sealed record ResponseHead(
    int Status,
    ImmutableArray<KeyValuePair<string, string>> Headers
)
{
    /// <summary>
    /// Blob that is sent as the response body. Null if the body is part of the invocation's result.
    /// </summary>
    public BlobBody? Blob =>
        RequestValues.Find(Headers, BlobBody.Header) is { } blob ? BlobBody.Decode(blob) : null;

    /// <summary>Returns the contract that reads the body. Null if the body has the stored form.</summary>
    public Func<JsonTypeInfo, JsonTypeInfo>? Contracts { get; init; }

    /// <summary>The body, for a response that does not leave its node. Null if the result has it.</summary>
    public Stream? Content { get; init; }

    /// <summary>Headers that clients receive.</summary>
    public ImmutableArray<KeyValuePair<string, string>> ClientHeaders =>
        Headers.RemoveAll(static header =>
            header.Key is BlobBody.Header or SensitiveHeader || IsCommitHeader(header.Key)
        );

    /// <summary>Whether the run commits although its status is an error.</summary>
    public bool Commits =>
        string.Equals(
            RequestValues.Find(Headers, CommitHeader),
            "true",
            StringComparison.OrdinalIgnoreCase
        );

    /// <summary>Sensitive fields of the body that the function's manifest may not declare.</summary>
    public ImmutableArray<string> Sensitive =>
        RequestValues.Find(Headers, SensitiveHeader) is { } names
            ? [.. names.Split(' ').Select(Uri.UnescapeDataString)]
            : [];

    /// <summary>
    /// Header that holds <see cref="Sensitive"/>, so that the names are stored and sent with the result.
    /// The header is not sent to clients, and functions cannot set it.
    /// </summary>
    public const string SensitiveHeader = "Waverless-Sensitive";

    /// <summary>Header with which a function of any kind sets <see cref="Commits"/>.</summary>
    public const string CommitHeader = "Waverless-Commit";

    private const char Separator = '\n';
    private const string Colon = ": ";

    public static bool IsCommitHeader(string name) =>
        name.Equals(CommitHeader, StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns a copy that commits with any status.</summary>
    public ResponseHead WithCommit() =>
        Commits ? this : this with { Headers = Headers.Add(new(CommitHeader, "true")) };

    /// <summary>Returns a copy whose status decides about the commit.</summary>
    public ResponseHead WithoutCommit() =>
        this with
        {
            Headers = Headers.RemoveAll(static header => IsCommitHeader(header.Key)),
        };

    /// <summary>Returns a copy that names the sensitive fields of the body.</summary>
    public ResponseHead WithSensitive(IEnumerable<string> names) =>
        this with
        {
            Headers = Headers
                .RemoveAll(static header => header.Key == SensitiveHeader)
                .Add(
                    new(
                        SensitiveHeader,
                        string.Join(' ', Sensitive.Union(names).Select(Uri.EscapeDataString))
                    )
                ),
        };

    /// <summary>
    /// Combines the media type, the status and the headers of a response into one string for
    /// storage. The parts are separated by line feeds, which none of them can contain. Returns only
    /// the media type if <paramref name="head"/> is null.
    /// </summary>
    public static string? Join(string? contentType, ResponseHead? head) =>
        head is null
            ? contentType
            : string.Join(
                Separator,
                head.Headers.Select(header => header.Key + Colon + header.Value)
                    .Prepend(head.Status.ToString(CultureInfo.InvariantCulture))
                    .Prepend(contentType)
            );

    /// <summary>Parses a string that <see cref="Join"/> has created.</summary>
    public static (string? ContentType, ResponseHead? Head) Split(string? text)
    {
        var lines = text?.Split(Separator) ?? [];
        if (
            lines.Length < 2
            || !int.TryParse(lines[1], CultureInfo.InvariantCulture, out var status)
        )
        {
            return (text, null);
        }

        var headers = lines
            .Skip(2)
            .Select(line => line.Split(Colon, 2))
            .Where(parts => parts.Length == 2)
            .Select(parts => KeyValuePair.Create(parts[0], parts[1]));
        return (lines[0].Length == 0 ? null : lines[0], new ResponseHead(status, [.. headers]));
    }
}
