using Waverless.Maintenance;

namespace Waverless.Hosting.Exports;

/// <summary>A temporary copy of an import's source, which is read once to check and once to write.</summary>
/// <param name="lineBytesMax">Maximum length of a line.</param>
internal sealed class ImportFile(long lineBytesMax) : IDisposable
{
    private readonly FileStream _lines = SystemTemp.CreateFile(64 * 1024);
    private readonly byte[] _page = new byte[1024];
    private long _number;

    public void Dispose() => _lines.Dispose();

    public async Task LoadAsync(Stream source, CancellationToken ct)
    {
        await source.CopyToAsync(_lines, ct);
        MoveTo(0, 1);
    }

    /// <summary>Returns the whole file as a stream, which this object owns.</summary>
    public Stream Rewind()
    {
        MoveTo(0, 1);
        return _lines;
    }

    public void MoveTo(long offset, long number) =>
        (_lines.Position, _number) = (offset, number - 1);

    /// <summary>Returns the next line that is not blank. Null at the end of the file.</summary>
    public ImportLine? TryRead()
    {
        for (var offset = _lines.Position; SkipLine() is > 0 and var length; offset += length)
        {
            var bytes = new byte[length];
            _lines.Position = offset;
            _lines.ReadExactly(bytes);
            var text = bytes.AsMemory(bytes.AsSpan().StartsWith("\uFEFF"u8) ? 3 : 0);
            if (text.Span.ContainsAnyExcept(" \t\r\n"u8))
            {
                return new(_number, offset, text);
            }
        }

        return null;
    }

    public ImportLine Read() =>
        TryRead()
        ?? throw ImportLine.Error(
            _number,
            """The file ends early; expected {"type":"end"} as its last line. Copy the whole file."""
        );

    /// <summary>Reads the file from its beginning, and returns a line that was read before.</summary>
    public ImportLine ReadAgain(long number)
    {
        MoveTo(0, 1);
        while (_number < number - 1)
        {
            SkipLine();
        }

        return Read();
    }

    /// <summary>Returns the content of a blob, whose line was read last.</summary>
    public IEnumerable<byte[]> ReadChunks(string type = "chunk")
    {
        ImportLine line;
        while ((line = Read()).Type == type)
        {
            yield return line.Value;
        }

        MoveTo(line.Offset, line.Number);
    }

    /// <summary>Moves to the next line, and returns the length. 0 at the end of the file.</summary>
    private long SkipLine()
    {
        var (start, length, end) = (_lines.Position, 0L, 0);
        _number++;
        while (end == 0 && _lines.Read(_page) is > 0 and var count)
        {
            end = _page.AsSpan(0, count).IndexOf((byte)'\n') + 1;
            length += end > 0 ? end : count;
            if (length > lineBytesMax)
            {
                throw ImportLine.Error(
                    _number,
                    $"The line has more than {lineBytesMax} bytes. Write a large value as a blob with chunks."
                );
            }
        }

        _lines.Position = start + length;
        return length;
    }
}
