using System.Numerics;
using System.Text;
using Waverless.Apps;

namespace Waverless.Splitting;

/// <summary>Counts and unifies the three kinds of line ends.</summary>
internal static class LineEnds
{
    private const byte CarriageReturn = (byte)'\r';
    private const byte LineFeed = (byte)'\n';

    public static int Count(ReadOnlySpan<byte> text) =>
        text.Count(LineFeed)
        + (text.Count(CarriageReturn) is > 0 and var returns ? returns - text.Count("\r\n"u8) : 0);

    /// <summary>Ends each record of a part with one line feed, in place. Returns the new length.</summary>
    /// <param name="buffer">The part, and room for one more byte.</param>
    /// <param name="length">Length of the part, at least 1.</param>
    /// <param name="place">The format of the part.</param>
    public static int Normalize(Span<byte> buffer, int length, PartPlace place)
    {
        if (place.Format == InputFormat.Exact)
        {
            return length;
        }

        if (buffer[..length].Contains(CarriageReturn))
        {
            length =
                place.Format == InputFormat.Csv
                    ? ReplaceUnquotedReturns(buffer[..length], place.Separator)
                    : ReplaceReturns(buffer[..length]);
        }

        length = RemoveMarks(buffer[..length]);
        if (length > 0 && buffer[length - 1] != LineFeed)
        {
            buffer[length++] = LineFeed;
        }

        return length;
    }

    private static int ReplaceReturns(Span<byte> text)
    {
        var edit = new Edit(text);
        while (text[edit.Next..].IndexOf(CarriageReturn) is >= 0 and var distance)
        {
            edit.ReplaceReturn(edit.Next + distance);
        }

        return edit.Complete();
    }

    private static int ReplaceUnquotedReturns(Span<byte> text, byte separator)
    {
        // The edit changes no byte after the block that the scanner has read.
        var edit = new Edit(text);
        var scanner = new CsvScanner(text, separator);
        while (scanner.MoveNext())
        {
            for (var left = scanner.LineEnds; left != 0; left &= left - 1)
            {
                var at = scanner.Offset + BitOperations.TrailingZeroCount(left);
                if (text[at] == CarriageReturn)
                {
                    edit.ReplaceReturn(at);
                }
            }
        }

        return edit.Complete();
    }

    /// <summary>Removes the byte order marks with which lines begin after files were concatenated.</summary>
    private static int RemoveMarks(Span<byte> text)
    {
        var mark = Encoding.UTF8.Preamble;
        var edit = new Edit(text);
        var from = 0;
        while (text[from..].IndexOf(mark) is >= 0 and var distance)
        {
            var at = from + distance;
            if (at == edit.Next || text[at - 1] == LineFeed)
            {
                edit.Remove(at, mark.Length);
            }

            from = at + mark.Length;
        }

        return edit.Complete();
    }

    /// <summary>Removes bytes from a text in place, from the first position to the last.</summary>
    private ref struct Edit(Span<byte> text)
    {
        private readonly Span<byte> _text = text;
        private int _written;

        /// <summary>Position of the first byte that was neither moved nor removed.</summary>
        public int Next { get; private set; }

        public void Remove(int at, int count)
        {
            _text[Next..at].CopyTo(_text[_written..]);
            _written += at - Next;
            Next = at + count;
        }

        public void ReplaceReturn(int at)
        {
            Remove(at, 1);
            if (Next == _text.Length || _text[Next] != LineFeed)
            {
                _text[_written++] = LineFeed;
            }
        }

        public int Complete()
        {
            Remove(_text.Length, 0);
            return _written;
        }
    }
}
