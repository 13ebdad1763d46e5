using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Binary;
using Waverless.Compatibility;
using Waverless.Runtime;

namespace Waverless.Outputs;

/// <summary>An item before it is stored, with the sensitive fields that its type declares.</summary>
internal readonly record struct OutputText(string Text, ImmutableArray<string> Sensitive)
{
    private const string MaskedJson = $"\"{SensitiveFields.Mask}\"";

    public static OutputText Of(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return new(text, []);
    }

    public static OutputText Of<T>(T value, JsonTypeInfo<T> type, LossPolicy losses) =>
        new(
            Encoding.UTF8.GetString(JsonCodec.WritePayload(value, type, losses)),
            SensitiveValues.SensitiveNamesOf(value, type)
        );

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
            using var json = JsonDocument.Parse(Encoding.UTF8.GetBytes(Text));
            var masked = Write(json.RootElement);
            using var result = JsonDocument.Parse(masked);
            return plain == Text && JsonElement.DeepEquals(json.RootElement, result.RootElement)
                ? Text
                : masked;
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            return Sensitive.IsEmpty ? plain : MaskedJson;
        }

        string Quote(string text) => $"\"{JsonEncodedText.Encode(withoutSecrets(text))}\"";

        string WriteMember(JsonProperty one) =>
            $"{Quote(one.Name)}:{(fields?.Contains(one.Name) == true ? MaskedJson : Write(one.Value))}";

        string Write(JsonElement value) =>
            value.ValueKind switch
            {
                JsonValueKind.Object =>
                    $"{{{string.Join(',', value.EnumerateObject().Select(WriteMember))}}}",
                JsonValueKind.Array =>
                    $"[{string.Join(',', value.EnumerateArray().Select(Write))}]",
                JsonValueKind.String => Quote(value.GetString()!),
                _ => value.GetRawText() is var raw && withoutSecrets(raw) == raw ? raw : MaskedJson,
            };
    }
}
