using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using Waverless.Maintenance;

namespace Waverless.Hosting.Exports;

/// <summary>A temporary copy of an import's source, which is read once to check and once to write.</summary>
/// <param name="lineBytesMax">Maximum length of a line.</param>
internal sealed class ImportFile(long lineBytesMax) : IDisposable
{
    /// <summary>Number of names that one search for duplicates holds in memory.</summary>
    private const int NamesPerPass = 500_000;

    private const int NameBytes = 16;

    private readonly FileStream _lines = CreateTemporary();

    // The hash and the line of each name that must be unique.
    private readonly FileStream _names = CreateTemporary();
    private readonly ArrayBufferWriter<byte> _line = new();
    private long _number;

    public void Dispose()
    {
        _lines.Dispose();
        _names.Dispose();
    }

    public async Task LoadAsync(Stream source, CancellationToken ct)
    {
        await source.CopyToAsync(_lines, ct);
        MoveTo(0, 1);
    }

    public void MoveTo(long offset, long number) =>
        (_lines.Position, _number) = (offset, number - 1);

    /// <summary>Returns the next line that is not blank. Null at the end of the file.</summary>
    public ImportLine? TryRead()
    {
        for (var offset = _lines.Position; ReadBytes(); offset = _lines.Position)
        {
            var bytes = _line.WrittenSpan[(_line.WrittenSpan.StartsWith("\uFEFF"u8) ? 3 : 0)..];
            if (bytes.ContainsAnyExcept(" \t\r\n"u8))
            {
                return new(_number, offset, bytes);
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
            ReadBytes();
        }

        return Read();
    }

    /// <summary>Returns the content of a blob, whose line was read last.</summary>
    public IEnumerable<byte[]> ReadChunks()
    {
        ImportLine line;
        while ((line = Read()).Type == "chunk")
        {
            yield return line.Value;
        }

        MoveTo(line.Offset, line.Number);
    }

    /// <summary>Records a name that no other line may have within the same space.</summary>
    public void AddName(ImportLine line, string space, ReadOnlySpan<byte> name)
    {
        _names.Write(SHA256.HashData([.. Encoding.UTF8.GetBytes(space), 0, .. name]), 0, NameBytes);
        _names.Write(BitConverter.GetBytes(line.Number));
    }

    /// <summary>Returns two lines with the same name, or null.</summary>
    public (long First, long Second)? FindDuplicate(CancellationToken ct)
    {
        Span<byte> entry = stackalloc byte[NameBytes + sizeof(long)];
        var (passes, seen) = (
            (_names.Length / entry.Length / NamesPerPass) + 1,
            new Dictionary<Guid, long>()
        );
        for (var pass = 0; pass < passes; pass++, seen.Clear())
        {
            ct.ThrowIfCancellationRequested();
            for (
                _names.Position = 0;
                _names.ReadAtLeast(entry, entry.Length, throwOnEndOfStream: false) > 0;

            )
            {
                var (name, number) = (
                    new Guid(entry[..NameBytes]),
                    BitConverter.ToInt64(entry[NameBytes..])
                );
                if (BitConverter.ToUInt32(entry) % passes == pass && !seen.TryAdd(name, number))
                {
                    return (seen[name], number);
                }
            }
        }

        return null;
    }

    private static FileStream CreateTemporary() => SystemTemp.CreateFile(64 * 1024);

    private bool ReadBytes()
    {
        _line.ResetWrittenCount();
        _number++;
        while (_line.GetSpan(1024)[..1024] is var room && _lines.Read(room) is > 0 and var count)
        {
            var end = room[..count].IndexOf((byte)'\n') + 1;
            _line.Advance(end > 0 ? end : count);
            if (end > 0)
            {
                _lines.Position -= count - end;
                break;
            }

            if (_line.WrittenCount > lineBytesMax)
            {
                throw ImportLine.Error(
                    _number,
                    $"The line has more than {lineBytesMax} bytes. Write a large value as a blob with chunks."
                );
            }
        }

        return _line.WrittenCount > 0;
    }
}
