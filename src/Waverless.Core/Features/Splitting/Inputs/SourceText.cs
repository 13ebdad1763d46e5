using System.Text;
using Waverless.Binary;

namespace Waverless.Splitting;

/// <summary>The decompressed bytes of a source. Text is UTF-8 without a byte order mark.</summary>
internal sealed class SourceText : IDisposable
{
    private const int HeadBytes = 4;

    // The mark of UTF-32 LE begins with that of UTF-16 LE.
    private static readonly Encoding[] MarkedCharsets =
    [
        Encoding.UTF8,
        new UTF32Encoding(bigEndian: false, byteOrderMark: true, throwOnInvalidCharacters: true),
        new UTF32Encoding(bigEndian: true, byteOrderMark: true, throwOnInvalidCharacters: true),
        new UnicodeEncoding(bigEndian: false, byteOrderMark: true, throwOnInvalidBytes: true),
        new UnicodeEncoding(bigEndian: true, byteOrderMark: true, throwOnInvalidBytes: true),
    ];

    private readonly InputRules _rules;
    private readonly Stream? _decompressed;
    private Stream? _transcoded;
    private Stream _content;
    private int _markBytes;

    /// <param name="content">The source, which stays open.</param>
    /// <param name="rules">The compression and the charset.</param>
    public SourceText(Stream content, InputRules rules)
    {
        _rules = rules;
        _decompressed = rules.ContentEncoding is { } encoding
            ? DecompressedStream.Open(content, encoding)
            : null;
        _content = _decompressed ?? content;
    }

    /// <summary>The charset. Null before the first read, and if the source is not text.</summary>
    public Encoding? Charset { get; private set; }

    /// <summary>Position of the text in the source. Null if the source had to be decoded.</summary>
    public int? Start => _decompressed is null && _transcoded is null ? _markBytes : null;

    /// <exception cref="DecoderFallbackException">The bytes are not valid in another charset.</exception>
    public async ValueTask<int> ReadAsync(Memory<byte> into, CancellationToken ct)
    {
        if (Charset is null && _rules.Charset is { } expected)
        {
            var head = new byte[HeadBytes];
            var count = await _content.FillAsync(head, ct);
            Begin(head.AsMemory(0, count), expected);
        }

        return await _content.ReadAsync(into, ct);
    }

    public void Dispose()
    {
        _transcoded?.Dispose();
        _decompressed?.Dispose();
    }

    private void Begin(ReadOnlyMemory<byte> head, Encoding expected)
    {
        if (head.Span is [0x1F, 0x8B, ..])
        {
            throw _rules.Refuse(
                "begins with the signature of gzip; expected text. State or declare the content "
                    + "encoding 'gzip'."
            );
        }

        if (head.Span.StartsWith("PK\u0003\u0004"u8))
        {
            throw _rules.Refuse(
                "begins with the signature of a zip archive, such as a workbook; expected text. "
                    + "Unpack the archive, or save the workbook as CSV."
            );
        }

        var marked = Array.Find(MarkedCharsets, one => head.Span.StartsWith(one.Preamble));
        _markBytes = marked?.Preamble.Length ?? 0;
        Charset = marked ?? expected;
        _content = new ResumedStream(head[_markBytes..], _content);
        if (Charset is not UTF8Encoding)
        {
            _transcoded = Encoding.CreateTranscodingStream(_content, Charset, Encoding.UTF8);
            _content = _transcoded;
        }
    }

    /// <summary>Returns bytes that were read from a stream, and then the rest of that stream.</summary>
    private sealed class ResumedStream(ReadOnlyMemory<byte> head, Stream rest) : ReadStream
    {
        private ReadOnlyMemory<byte> _head = head;

        public override ValueTask<int> ReadAsync(
            Memory<byte> buffer,
            CancellationToken cancellationToken = default
        )
        {
            if (_head.IsEmpty)
            {
                return rest.ReadAsync(buffer, cancellationToken);
            }

            var count = Math.Min(buffer.Length, _head.Length);
            _head[..count].CopyTo(buffer);
            _head = _head[count..];
            return new(count);
        }
    }
}
