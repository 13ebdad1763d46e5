using System.Text;

namespace Waverless.Processes.Starting;

/// <summary>Reads the output of a process line by line. Very long lines are split.</summary>
internal static class LineReader
{
    /// <summary>Maximum length of a line in bytes. Longer lines are split.</summary>
    public const int LineBytesMax = 8 * 1024;

    /// <summary>Calls the delegate for each line until the stream ends.</summary>
    public static async Task ReadAsync(Stream stream, Action<string> line)
    {
        var buffer = new byte[LineBytesMax];
        var length = 0;
        while (await stream.ReadAsync(buffer.AsMemory(length)) is > 0 and var count)
        {
            length += count;
            length = TakeLines(buffer, length, line);
        }

        if (length > 0)
        {
            line(Text(buffer.AsSpan(0, length)));
        }
    }

    /// <summary>
    /// Calls the delegate for each complete line in the buffer. Returns the length of the incomplete
    /// line that remains at the start of the buffer.
    /// </summary>
    private static int TakeLines(byte[] buffer, int length, Action<string> line)
    {
        var begin = 0;
        while (buffer.AsSpan(begin, length - begin).IndexOf((byte)'\n') is >= 0 and var end)
        {
            line(Text(buffer.AsSpan(begin, end)));
            begin += end + 1;
        }

        if (begin == 0 && length == buffer.Length)
        {
            line(Text(buffer));
            return 0;
        }

        buffer.AsSpan(begin, length - begin).CopyTo(buffer);
        return length - begin;
    }

    private static string Text(ReadOnlySpan<byte> line) =>
        Encoding.UTF8.GetString(line).TrimEnd('\r');
}
