using System.Text;
using Waverless.Invocations;

namespace Waverless.Splitting.Pairs;

/// <summary>The line that carries a pair: a key, a tab, a value and a line feed.</summary>
internal static class PairLine
{
    public const byte Separator = (byte)'\t';

    public const byte End = (byte)'\n';

    public const string MediaType = "text/plain; charset=utf-8";

    /// <summary>Size of the pieces in which lines are read and written.</summary>
    public const int PieceBytes = 64 << 10;

    private const int QuotedBytesMax = 200;

    /// <summary>Returns the text before the first tab, or else the whole line.</summary>
    /// <param name="line">A line without its line feed. A final carriage return is ignored.</param>
    /// <param name="value">The text after the first tab. Empty if there is no tab.</param>
    public static ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> line, out ReadOnlySpan<byte> value)
    {
        line = line is [.., (byte)'\r'] ? line[..^1] : line;
        var tab = line.IndexOf(Separator);
        value = tab < 0 ? default : line[(tab + 1)..];
        return tab < 0 ? line : line[..tab];
    }

    /// <summary>Returns the beginning of a key or value, for an error message.</summary>
    public static string Excerpt(ReadOnlySpan<byte> text) =>
        text.Length <= QuotedBytesMax
            ? Encoding.UTF8.GetString(text)
            : $"{Encoding.UTF8.GetString(text[..QuotedBytesMax])}...";

    /// <summary>Creates the error for data that would fail in the same way in each attempt.</summary>
    public static InvocationRefusedException Refuse(string message) =>
        new(InvocationStatus.BadPayload, message);
}
