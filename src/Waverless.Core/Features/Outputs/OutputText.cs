using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Runtime;
using Waverless.Serialization;

namespace Waverless.Outputs;

/// <summary>An item before it is stored, with the sensitive fields that its type declares.</summary>
internal readonly record struct OutputText(string Text, ImmutableArray<string> Sensitive)
{
    private const string MaskedJson = $"\"{SensitiveFields.Mask}\"";

    private static readonly UTF8Encoding StrictUtf8 = new(false, throwOnInvalidBytes: true);

    public static OutputText Of(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        try
        {
            _ = StrictUtf8.GetByteCount(text);
            return new(text, []);
        }
        catch (EncoderFallbackException invalid)
        {
            throw new ArgumentException(
                $"The output item has half of a surrogate pair at index {invalid.Index}. "
                    + "Split text between characters, for example with EnumerateRunes().",
                nameof(text)
            );
        }
    }

    public static OutputText Of<T>(T value, JsonTypeInfo<T> type, LossPolicy losses)
    {
        var json = JsonCodec.WritePayload(value, type, losses);
        if (SurrogateCheck.HasReplaced(json, value, type))
        {
            throw new ArgumentException(
                $"The output item of type {type.Type.Name} contains a text with half of a surrogate pair. "
                    + "Split text between characters, for example with EnumerateRunes().",
                nameof(value)
            );
        }

        return new(Encoding.UTF8.GetString(json), SensitiveValues.SensitiveNamesOf(value, type));
    }

    /// <summary>Replaces sensitive fields and input values. Objects and arrays remain valid JSON.</summary>
    public string Mask(SensitiveFields? declared, Func<string, string> withoutSecrets)
    {
        if (Sensitive.Contains(FunctionManifest.WholeResponse))
        {
            return MaskedJson;
        }

        var (fields, plain) = (SensitiveFields.Union(declared, Sensitive), withoutSecrets(Text));
        if ((fields is null && plain == Text) || Text.AsSpan().TrimStart() is not ['{' or '[', ..])
        {
            return plain;
        }

        try
        {
            // A secret that is itself JSON spans several tokens.
            var masked = MaskTokens(Encoding.UTF8.GetBytes(Text), fields, withoutSecrets);
            return withoutSecrets(masked) == masked ? masked : MaskedJson;
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            return Sensitive.IsEmpty ? plain : MaskedJson;
        }
    }

    private static string MaskTokens(
        byte[] json,
        SensitiveFields? fields,
        Func<string, string> withoutSecrets
    )
    {
        var (result, copied, isHidden) = (new StringBuilder(), 0, false);
        for (var reader = new Utf8JsonReader(json); reader.Read(); )
        {
            var start = (int)reader.TokenStartIndex;
            var isName = reader.TokenType == JsonTokenType.PropertyName;
            var isQuoted = isName || reader.TokenType == JsonTokenType.String;
            var text = isQuoted ? reader.GetString()! : Encoding.UTF8.GetString(reader.ValueSpan);
            var shown = withoutSecrets(text);
            if (isHidden || (!isQuoted && shown != text))
            {
                reader.Skip();
                Replace(start, (int)reader.BytesConsumed, MaskedJson);
            }
            else if (shown != text)
            {
                Replace(
                    start + 1,
                    start + 1 + reader.ValueSpan.Length,
                    JsonEncodedText.Encode(shown).Value
                );
            }

            isHidden = isName && fields?.Contains(text) == true;
        }

        Replace(json.Length, json.Length, "");
        return result.ToString();

        void Replace(int from, int to, string replacement)
        {
            result.Append(Encoding.UTF8.GetString(json.AsSpan(copied..from))).Append(replacement);
            copied = to;
        }
    }
}
