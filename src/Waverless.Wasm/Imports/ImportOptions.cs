using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;
using Waverless.Kv;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Imports;

/// <summary>The options of one call. An option that the guest has not set is null.</summary>
internal readonly ref struct ImportOptions
{
    private readonly ReadOnlySpan<byte> _bytes;

    internal ImportOptions(ReadOnlySpan<byte> bytes, scoped ReadOnlySpan<Field> known)
    {
        _bytes = GuestArguments.Bounded(bytes, "options");
        var reader = new FieldReader(bytes);
        var seen = 0;
        while (reader.TryReadAny(out var tag, out _))
        {
            var index = known.IndexOf(tag);
            if (index < 0 || (seen & (1 << index)) != 0)
            {
                var names = string.Join(", ", known.ToArray().Select(FieldReader.NameOf));
                throw PlatformException.InvalidArgument(
                    $"The option '{FieldReader.NameOf(tag)}' is {(index < 0 ? "unknown here" : "repeated")}; "
                        + $"expected each at most once: {names}."
                );
            }

            seen |= 1 << index;
        }
    }

    internal string? Text(Field tag) =>
        !TryFind(tag, out var value) ? null
        : Utf8.IsValid(value) ? Encoding.UTF8.GetString(value)
        : throw Invalid(tag, "UTF-8");

    internal KvKey? Key(Field tag) =>
        TryFind(tag, out var value) ? GuestArguments.Key(value) : default(KvKey?);

    internal long? Number(Field tag) =>
        !TryFind(tag, out var value) ? null
        : value.Length == sizeof(long) ? BinaryPrimitives.ReadInt64LittleEndian(value)
        : throw Invalid(tag, "a number of 8 bytes");

    internal bool Flag(Field tag) =>
        Number(tag) switch
        {
            null or 0 => false,
            1 => true,
            _ => throw Invalid(tag, "0 or 1"),
        };

    internal List<KeyValuePair<string, string>> Pairs(Field tag) =>
        TryFind(tag, out var value) ? FieldReader.ReadPairs(value) : [];

    private static PlatformException Invalid(Field tag, string expected) =>
        PlatformException.InvalidArgument(
            $"The option '{FieldReader.NameOf(tag)}' is not {expected}."
        );

    private bool TryFind(Field wanted, out ReadOnlySpan<byte> value)
    {
        var reader = new FieldReader(_bytes);
        while (reader.TryReadAny(out var tag, out value))
        {
            if (tag == wanted)
            {
                return true;
            }
        }

        return false;
    }
}
