using System.Buffers.Binary;
using System.Text.Json;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Imports;

/// <summary>Reads a sequence of fields that a guest has written.</summary>
internal ref struct FieldReader(ReadOnlySpan<byte> bytes)
{
    internal const int HeadBytes = 2 * sizeof(int);

    private ReadOnlySpan<byte> _unread = bytes;

    internal static string NameOf(Field tag) =>
        JsonNamingPolicy.SnakeCaseLower.ConvertName(tag.ToString());

    /// <summary>Reads pairs of <c>name</c> and <c>value</c>.</summary>
    internal static List<KeyValuePair<string, string>> ReadPairs(ReadOnlySpan<byte> bytes)
    {
        List<KeyValuePair<string, string>> pairs = [];
        var reader = new FieldReader(GuestArguments.Bounded(bytes, "headers"));
        while (reader.TryRead(Field.Name, out var name))
        {
            pairs.Add(
                reader.TryRead(Field.Value, out var value)
                    ? new(GuestArguments.Text(name, "name"), GuestArguments.Text(value, "value"))
                    : throw PlatformException.InvalidArgument("The last header has no 'value'.")
            );
        }

        return pairs;
    }

    internal bool TryRead(Field expected, out ReadOnlySpan<byte> value) =>
        TryReadAny(out var tag, out value)
        && (
            tag == expected
                ? true
                : throw PlatformException.InvalidArgument(
                    $"Found the field '{NameOf(tag)}'; expected '{NameOf(expected)}'."
                )
        );

    internal bool TryReadAny(out Field tag, out ReadOnlySpan<byte> value)
    {
        tag = default;
        value = default;
        if (_unread.IsEmpty)
        {
            return false;
        }

        var length =
            _unread.Length < HeadBytes
                ? -1
                : BinaryPrimitives.ReadInt32LittleEndian(_unread[sizeof(int)..]);
        if (length < 0 || length > _unread.Length - HeadBytes)
        {
            throw PlatformException.InvalidArgument(
                "A field is cut off; expected a 32-bit tag, a 32-bit length, and that many bytes."
            );
        }

        tag = (Field)BinaryPrimitives.ReadInt32LittleEndian(_unread);
        value = _unread.Slice(HeadBytes, length);
        _unread = _unread[(HeadBytes + length)..];
        return true;
    }
}
