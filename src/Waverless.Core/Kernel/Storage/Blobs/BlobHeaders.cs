using System.Buffers;
using System.Text;

namespace Waverless.Kv;

/// <summary>Content type and file name of a blob.</summary>
/// <remarks>
/// <para>
/// The record is stored among the blob's chunks, so that older versions of Waverless also delete it
/// with the blob.
/// </para>
/// <para>
/// Format: version (1 byte), then both strings in UTF-8, separated by a line feed. An empty string
/// means null.
/// </para>
/// </remarks>
internal readonly record struct BlobHeaders(string? ContentType, string? FileName)
{
    /// <summary>Maximum length of a content type or file name in characters.</summary>
    public const int CharactersMax = 1_024;

    private const byte Version = 1;
    private const char Separator = '\n';

    /// <summary>
    /// Whether the content type and the file name are both null, so that no record is needed.
    /// </summary>
    public bool IsEmpty => ContentType is null && FileName is null;

    /// <summary>
    /// Validates and returns a content type or file name. Returns null for an empty string.
    /// </summary>
    /// <exception cref="ArgumentException">
    /// The string is too long, or contains control characters, which are invalid in HTTP headers.
    /// </exception>
    public static string? Check(string? text, string name) =>
        text is { Length: > CharactersMax } || text?.Any(char.IsControl) == true
            ? throw new ArgumentException(
                $"The {name} of a blob has {text.Length} characters; expected at most "
                    + $"{CharactersMax}, without control characters.",
                name
            )
            : TextOf(text ?? "");

    public byte[] Encode() =>
        [Version, .. Encoding.UTF8.GetBytes($"{ContentType}{Separator}{FileName}")];

    /// <summary>Reads the headers of a blob from a snapshot that contains the blob.</summary>
    public static async ValueTask<BlobHeaders> ReadAsync(
        IReadSnapshot snapshot,
        BlobDescriptor blob,
        CancellationToken ct
    )
    {
        var into = new ArrayBufferWriter<byte>();
        var key = new KvKey(BlobKeys.Headers(blob.Id.Span));
        var read = await snapshot.GetAsync(key, KeyArea.System, into, ct);
        return read.Found ? Decode(into.WrittenSpan) : default;
    }

    /// <summary>Reads the headers of a blob. They are empty if the blob was deleted.</summary>
    public static async ValueTask<BlobHeaders> ReadAsync(
        IStorageEngine engine,
        PartitionId partition,
        BlobDescriptor blob,
        CancellationToken ct
    )
    {
        var into = new ArrayBufferWriter<byte>();
        var key = new KvKey(BlobKeys.Headers(blob.Id.Span));
        var read = await engine.GetAsync(partition, key, ReadOptions.System, into, ct);
        return read.Found ? Decode(into.WrittenSpan) : default;
    }

    private static BlobHeaders Decode(ReadOnlySpan<byte> value)
    {
        if (value is not [Version, .. var text])
        {
            return default;
        }

        // Ignore any further lines, which a later Waverless version may append.
        var lines = Encoding.UTF8.GetString(text).Split(Separator);
        return new BlobHeaders(TextOf(lines[0]), lines.Length > 1 ? TextOf(lines[1]) : null);
    }

    private static string? TextOf(string line) => line.Length == 0 ? null : line;
}
