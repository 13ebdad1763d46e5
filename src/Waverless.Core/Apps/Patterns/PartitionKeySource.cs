using System.Text.Json;
using Waverless.Kv;

namespace Waverless.Apps;

/// <summary>The value from which a .NET function takes its partition key.</summary>
/// <param name="Name">Name of the value.</param>
internal sealed record PartitionKeySource(string Name)
{
    /// <summary>Returns the key in a payload, in normal form. Null if the payload has none.</summary>
    public string? InPayload(ReadOnlySpan<byte> payload)
    {
        try
        {
            var json = new Utf8JsonReader(payload);
            json.Read();
            while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
            {
                var isKey = Name.Equals(json.GetString(), StringComparison.OrdinalIgnoreCase);
                json.Read();
                if (isKey && json.TokenType == JsonTokenType.String)
                {
                    return PartitionKeyText.Normalize(json.GetString()!);
                }

                json.Skip();
            }

            return null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
