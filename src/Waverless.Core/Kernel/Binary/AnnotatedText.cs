using System.Text;

namespace Waverless.Binary;

/// <summary>
/// Encodes a text and an optional note in one length-prefixed field. The byte 0xFF, which UTF-8 never
/// contains, separates both.
/// </summary>
/// <remarks>
/// Earlier releases read the whole field as the text. They reject a record with an additional field,
/// which would lose events during an update or after a rollback.
/// </remarks>
internal static class AnnotatedText
{
    private const byte Separator = 0xFF;

    /// <summary>Returns the size of the field in bytes, including its length prefix.</summary>
    public static int Bytes(ReadOnlySpan<char> text, ReadOnlySpan<char> note)
    {
        var length = LengthOf(text, note);
        return Leb128.Length((ulong)length) + length;
    }

    /// <summary>Writes the field with its length prefix. Returns the number of bytes.</summary>
    public static int Write(Span<byte> to, ReadOnlySpan<char> text, ReadOnlySpan<char> note)
    {
        var at = Leb128.Write(to, (ulong)LengthOf(text, note));
        at += Encoding.UTF8.GetBytes(text, to[at..]);
        if (!note.IsEmpty)
        {
            to[at++] = Separator;
            at += Encoding.UTF8.GetBytes(note, to[at..]);
        }

        return at;
    }

    /// <summary>Reads a field. Returns false if the bytes are malformed.</summary>
    /// <param name="rest">Bytes that begin with the field. Advanced past the field.</param>
    /// <param name="text">The text.</param>
    /// <param name="note">The note. Null if there is none.</param>
    public static bool TryRead(
        scoped ref ReadOnlySpan<byte> rest,
        out string text,
        out string? note
    )
    {
        var isRead = Leb128.TryReadBytes(ref rest, out var field);
        var at = field.IndexOf(Separator);
        text = Encoding.UTF8.GetString(at < 0 ? field : field[..at]);
        note = at < 0 ? null : Encoding.UTF8.GetString(field[(at + 1)..]);
        return isRead;
    }

    private static int LengthOf(ReadOnlySpan<char> text, ReadOnlySpan<char> note) =>
        Encoding.UTF8.GetByteCount(text)
        + (note.IsEmpty ? 0 : 1 + Encoding.UTF8.GetByteCount(note));
}
