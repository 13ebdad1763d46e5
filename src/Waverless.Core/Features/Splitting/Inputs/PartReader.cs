using System.Buffers;
using System.Text;
using System.Text.Unicode;
using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Splitting;

/// <summary>Checks a source, and cuts it into parts that end where records end. Not thread-safe.</summary>
/// <remarks>The parts depend only on the bytes, and not on the sizes of the stream's reads.</remarks>
/// <param name="input">The source, which stays open.</param>
/// <param name="rules">How the source is decoded and cut.</param>
/// <param name="earlierBytes">Size of the run's earlier sources, which counts toward the limit.</param>
internal sealed class PartReader(Stream input, InputRules rules, long earlierBytes = 0)
    : IDisposable
{
    private const int HeaderBytesExpected = 256;

    private const string QuoteAdvice =
        "Close the quote, write each quote inside a quoted field twice, or correct the separator.";

    private readonly SourceText _text = new(input, rules);
    private readonly byte[] _delimiter = Encoding.UTF8.GetBytes(rules.Split.Delimiter ?? "\n");
    private byte[] _buffer = [];
    private int _start;
    private int _filled;
    private int _returned;
    private long _line = 1;
    private int? _openQuote;
    private bool _isAtEnd;

    /// <summary>Position of the latest part in the decoded source. At the end, the source's size.</summary>
    public long Offset { get; private set; }

    /// <summary>Position of the latest part in the source. Null if the source had to be decoded.</summary>
    public long? StoredOffset => _text.Start + Offset;

    /// <summary>The header with its line end, which the parts do not contain. Empty for none.</summary>
    public byte[] Header { get; private set; } = [];

    /// <summary>The bytes from the start of the latest part on.</summary>
    private ReadOnlySpan<byte> Buffered => _buffer.AsSpan(_start, _filled);

    /// <summary>Returns the next part, which is valid until the next call. Empty at the end.</summary>
    /// <exception cref="InvocationRefusedException">The input or a record is not valid.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> ReadAsync(CancellationToken ct)
    {
        if (rules.HasHeader && Header.Length == 0)
        {
            await ReadHeaderAsync(ct);
        }

        // The copies of a long header must not outweigh the records.
        var size = Math.Max(rules.Split.Size - Header.Length, Header.Length);
        return await CutAsync(Math.Max(size, rules.Split.RecordSize ?? 1), isHeader: false, ct);
    }

    public void Dispose()
    {
        _text.Dispose();
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = [];
    }

    private async ValueTask ReadHeaderAsync(CancellationToken ct)
    {
        while (await CutAsync(HeaderBytesExpected, isHeader: true, ct) is { IsEmpty: false } record)
        {
            var line = record.Span.Trim(" \r\n"u8);

            // Excel reads a line such as "sep=;" above the header.
            var isHint = line.Length == 5 && line.StartsWith("sep="u8);
            if (!line.Contains(rules.Separator) && line.IndexOfAny(",;\t"u8) is >= 0 and var other)
            {
                throw rules.Refuse(
                    $"separates the fields of line {_line} with '{NameOf(line[other])}'; expected "
                        + $"'{NameOf(rules.Separator)}'. Declare the content type and the separator."
                );
            }

            if (!line.IsEmpty && !isHint)
            {
                Header = record.ToArray();
                return;
            }
        }

        static string NameOf(byte separator) => separator == '\t' ? "\\t" : $"{(char)separator}";
    }

    private async ValueTask<ReadOnlyMemory<byte>> CutAsync(
        int size,
        bool isHeader,
        CancellationToken ct
    )
    {
        _line += rules.Charset is null ? 0 : LineEnds.Count(Buffered[.._returned]);
        _start += _returned;
        _filled -= _returned;
        Offset += _returned;

        await FillAsync(size, ct);
        _returned = FindEnd(size, isHeader);
        while (_returned == 0 && _filled > 0)
        {
            if (size == FunctionSplit.SizeMax)
            {
                throw TooLong();
            }

            size = Math.Min(2 * size, FunctionSplit.SizeMax);
            await FillAsync(size, ct);
            _returned = FindEnd(size, isHeader);
        }

        if (rules.Charset is not null)
        {
            CheckUtf8(Buffered[.._returned]);
        }

        return _buffer.AsMemory(_start, _returned);
    }

    // One further byte shows whether the input continues after a full part.
    private async ValueTask FillAsync(int size, CancellationToken ct)
    {
        if (_isAtEnd || _filled > size)
        {
            return;
        }

        MakeRoom(size + 1);
        try
        {
            while (!_isAtEnd && _filled <= size)
            {
                var read = await _text.ReadAsync(_buffer.AsMemory(_filled..(size + 1)), ct);
                _filled += read;
                _isAtEnd = read == 0;
            }
        }
        catch (DecoderFallbackException)
        {
            throw rules.Refuse(
                $"is not valid {_text.Charset!.WebName} in or shortly after {PlaceOf(_filled)}. "
                    + "State its true charset, or save it as UTF-8."
            );
        }
        catch (IOException failure)
            when (rules.ContentEncoding is not null
                && failure.InnerException is InvalidDataException or InvalidOperationException
            )
        {
            throw rules.Refuse(
                $"is truncated or is not '{rules.ContentEncoding}', in {PlaceOf(_filled)}. "
                    + "Send the whole file, or correct the content encoding."
            );
        }

        if (earlierBytes + Offset + _filled > rules.Split.InputMax)
        {
            throw rules.Refuse(
                $"takes the run beyond {rules.Split.InputMax} bytes. Raise 'input_max' of 'split'.",
                InvocationStatus.PayloadTooLarge
            );
        }
    }

    private void MakeRoom(int size)
    {
        var earlier = _buffer;
        var next = earlier.Length < size ? ArrayPool<byte>.Shared.Rent(size) : earlier;
        Buffered.CopyTo(next);
        _buffer = next;
        _start = 0;
        if (next != earlier)
        {
            ArrayPool<byte>.Shared.Return(earlier);
        }
    }

    /// <summary>Returns the end of the last record within a size. 0 if no record ends there.</summary>
    private int FindEnd(int size, bool isHeader)
    {
        var isLast = _filled <= size;
        var window = Buffered[..Math.Min(_filled, size)];
        if (rules.Charset is not null && !_delimiter.AsSpan().Contains((byte)0))
        {
            CheckNoNul(window);
        }

        if (rules.Format == InputFormat.Exact)
        {
            return FindExactEnd(window, isLast);
        }

        if (!isLast && Buffered[(size - 1)..].StartsWith("\r\n"u8))
        {
            window = window[..^1];
        }

        if (rules.Format == InputFormat.Csv)
        {
            return FindCsvEnd(window, isLast, isHeader);
        }

        return isLast ? window.Length : FindLineEnd(window);
    }

    private int FindLineEnd(ReadOnlySpan<byte> window)
    {
        // Each line end is right for lines. One outside quotes is also right if the lines are CSV.
        var unquoted =
            rules.Format == InputFormat.Lines && window.Contains((byte)'"')
                ? new CsvScanner(window, separator: null).FindLastEnd()
                : 0;
        return unquoted > 0 ? unquoted : window.LastIndexOfAny((byte)'\n', (byte)'\r') + 1;
    }

    private int FindCsvEnd(ReadOnlySpan<byte> window, bool isLast, bool isHeader)
    {
        var scanner = new CsvScanner(window, rules.Separator);
        var end = isHeader ? scanner.FindFirstEnd() : scanner.FindLastEnd();
        if (isHeader && end > 0)
        {
            return end;
        }

        // A quote that was not closed usually seems to end at the start of a later quoted field.
        _openQuote = scanner.IsQuoted ? scanner.Opening : null;
        if ((scanner.Malformed ?? (isLast ? _openQuote : null)) is { } quote)
        {
            throw rules.Refuse(
                $"has a quote in {PlaceOf(quote)} that is not closed at the end of a field. {QuoteAdvice}"
            );
        }

        return isLast ? window.Length : end;
    }

    private int FindExactEnd(ReadOnlySpan<byte> window, bool isLast)
    {
        if (rules.Split.RecordSize is not { } recordSize)
        {
            return isLast ? window.Length : EndOfLastDelimiter(window);
        }

        if (isLast && window.Length % recordSize != 0)
        {
            throw rules.Refuse(
                $"has {Offset + _filled} bytes; expected whole records of {recordSize} bytes."
            );
        }

        return window.Length / recordSize * recordSize;
    }

    private int EndOfLastDelimiter(ReadOnlySpan<byte> bytes)
    {
        if (_delimiter is [var only])
        {
            return bytes.LastIndexOf(only) + 1;
        }

        // A search from the end could match across two delimiters, as "\n\n" does in "\n\n\n".
        var end = 0;
        while (bytes[end..].IndexOf(_delimiter) is >= 0 and var next)
        {
            end += next + _delimiter.Length;
        }

        return end;
    }

    private void CheckNoNul(ReadOnlySpan<byte> text)
    {
        if (text.IndexOf((byte)0) is >= 0 and var at)
        {
            throw rules.Refuse(
                $"has a NUL in {PlaceOf(at)}; expected text. If the input is UTF-16, state the charset "
                    + $"'utf-16le' or 'utf-16be'. For bytes, declare the content type '{InputType.Bytes}'."
            );
        }
    }

    private void CheckUtf8(ReadOnlySpan<byte> text)
    {
        if (Utf8.IsValid(text))
        {
            return;
        }

        Utf8.ToUtf16(
            text,
            new char[text.Length],
            out var at,
            out _,
            replaceInvalidSequences: false
        );
        throw rules.Refuse(
            $"is not valid UTF-8 in {PlaceOf(at)}. State or declare its charset, as in 'text/plain; "
                + $"charset=windows-1252'. For bytes, declare the content type '{InputType.Bytes}'."
        );
    }

    private InvocationRefusedException TooLong() =>
        rules.Refuse(
            _openQuote is { } quote
                ? $"has a quote in {PlaceOf(quote)} that is not closed within a record of "
                    + $"{FunctionSplit.SizeMax} bytes. {QuoteAdvice}"
                : $"has a record of more than {FunctionSplit.SizeMax} bytes in {PlaceOf(0)}. "
                    + "Check the delimiter of 'split'.",
            InvocationStatus.PayloadTooLarge
        );

    private string PlaceOf(int at) =>
        rules.Charset is null
            ? $"byte {Offset + at}"
            : $"line {_line + LineEnds.Count(Buffered[..at])} (byte {Offset + at})";
}
