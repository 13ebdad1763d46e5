using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Waverless.Serialization;

namespace Waverless.Outputs;

/// <summary>Finds half of a surrogate pair in a value. The serializer would write U+FFFD for it.</summary>
/// <remarks>An encoder receives every text that is written, including those of custom converters.</remarks>
internal sealed unsafe class SurrogateCheck : JavaScriptEncoder
{
    private bool _hasHalf;

    public override int MaxOutputCharactersPerInputCharacter =>
        Default.MaxOutputCharactersPerInputCharacter;

    /// <summary>Returns whether the JSON of a value has U+FFFD in place of half of a pair.</summary>
    public static bool HasReplaced<T>(ReadOnlySpan<byte> json, T value, JsonTypeInfo<T> type)
    {
        // The value can also contain U+FFFD itself, so only a second pass can decide.
        if (json.IndexOf(@"\uFFFD"u8) < 0 && json.IndexOf("\uFFFD"u8) < 0)
        {
            return false;
        }

        var written =
            PolymorphicBase.Find(type) is { } owner
            && value is not null
            && PolymorphicBase.Declares(owner, value.GetType())
                ? owner
                : type;
        var check = new SurrogateCheck();
        try
        {
            check.Write(value, JsonCodec.Of(written).Contract);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // The codec also omits the members that it has added and cannot write.
            check.Write(value, written);
        }

        return check._hasHalf;
    }

    public override int FindFirstCharacterToEncode(char* text, int textLength)
    {
        var rest = new ReadOnlySpan<char>(text, textLength);
        while (Rune.DecodeFromUtf16(rest, out _, out var length) == OperationStatus.Done)
        {
            rest = rest[length..];
        }

        _hasHalf |= !rest.IsEmpty;
        return Default.FindFirstCharacterToEncode(text, textLength);
    }

    public override bool TryEncodeUnicodeScalar(
        int unicodeScalar,
        char* buffer,
        int bufferLength,
        out int numberOfCharactersWritten
    ) =>
        Default.TryEncodeUnicodeScalar(
            unicodeScalar,
            buffer,
            bufferLength,
            out numberOfCharactersWritten
        );

    public override bool WillEncode(int unicodeScalar) => Default.WillEncode(unicodeScalar);

    private void Write(object? value, JsonTypeInfo type)
    {
        using var writer = new Utf8JsonWriter(Stream.Null, new() { Encoder = this });
        JsonSerializer.Serialize(writer, value, type);
    }
}
