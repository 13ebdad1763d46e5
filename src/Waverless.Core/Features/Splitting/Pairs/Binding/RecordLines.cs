using System.Text;
using System.Text.Unicode;
using Waverless.Apps;

namespace Waverless.Splitting.Pairs;

/// <summary>Decodes the records of a part or share one by one, so that no large string is needed.</summary>
internal static class RecordLines
{
    /// <summary>Returns the records without their delimiters.</summary>
    /// <param name="text">The part or share.</param>
    /// <param name="split">Defines the records. Null for the lines of a share.</param>
    /// <param name="ended">Cancelled when the bytes are no longer valid.</param>
    public static IEnumerable<string> Of(
        ReadOnlyMemory<byte> text,
        FunctionSplit? split,
        CancellationToken ended
    )
    {
        var delimiter = Encoding.UTF8.GetBytes(split?.Delimiter ?? "\n");
        var isLine = split?.Delimiter is null;
        for (var rest = text; !rest.IsEmpty; )
        {
            ended.ThrowIfCancellationRequested();
            yield return split?.RecordSize is { } size
                ? Take(ref rest, Math.Min(size, rest.Length), skipped: 0)
                : TakeDelimited(ref rest, delimiter, isLine);
        }
    }

    /// <summary>Returns the records of CSV, whose quoted fields can contain line ends.</summary>
    /// <param name="text">A part, in which each record ends with a line feed.</param>
    /// <param name="separator">The character between fields.</param>
    /// <param name="ended">Cancelled when the bytes are no longer valid.</param>
    public static IEnumerable<string> OfCsv(
        ReadOnlyMemory<byte> text,
        byte separator,
        CancellationToken ended
    )
    {
        for (var rest = text; !rest.IsEmpty; )
        {
            ended.ThrowIfCancellationRequested();
            yield return Take(ref rest, LengthOfRecord(rest.Span, separator), skipped: 1);
        }
    }

    private static int LengthOfRecord(ReadOnlySpan<byte> csv, byte separator) =>
        new CsvScanner(csv, separator).FindFirstEnd() - 1;

    private static string TakeDelimited(
        ref ReadOnlyMemory<byte> rest,
        byte[] delimiter,
        bool isLine
    )
    {
        var end = rest.Span.IndexOf(delimiter);
        if (end < 0)
        {
            return Take(ref rest, rest.Length, skipped: 0);
        }

        var returns = isLine && rest.Span[..end] is [.., (byte)'\r'] ? 1 : 0;
        return Take(ref rest, end - returns, returns + delimiter.Length);
    }

    private static string Take(ref ReadOnlyMemory<byte> rest, int length, int skipped)
    {
        var record = rest.Span[..length];
        rest = rest[(length + skipped)..];
        return Utf8.IsValid(record)
            ? Encoding.UTF8.GetString(record)
            : throw PairLine.Refuse("The input is not valid UTF-8. Convert it, or read bytes.");
    }
}
