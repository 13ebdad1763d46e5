using System.Text.Json;
using Waverless.Wasm.Platform;

namespace Waverless.Scripts.Operations;

/// <summary>Reads the JSON arguments of an operation. Null stands for a missing member.</summary>
internal readonly struct OperationOptions
{
    private readonly JsonElement _root;

    public OperationOptions(ReadOnlySpan<byte> json, params ReadOnlySpan<string> names)
    {
        if (json.Length > OperationLimits.OptionBytesMax)
        {
            throw PlatformException.TooLarge(
                $"The names and options have more than {OperationLimits.OptionBytesMax} bytes."
            );
        }

        try
        {
            _root = JsonElement.Parse(json.IsEmpty ? "{}"u8 : json);
            foreach (var member in _root.EnumerateObject())
            {
                if (!names.Contains(member.Name))
                {
                    throw PlatformException.InvalidArgument(
                        $"The option '{member.Name}' is unknown; expected {string.Join(", ", names)}."
                    );
                }
            }
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            throw PlatformException.InvalidArgument("The options must be a JSON object.");
        }
    }

    public string Text(string name) => FindText(name) ?? throw Invalid(name, "a string");

    public string? FindText(string name) => Find(name) is { } value ? TextOf(value, name) : null;

    public double Number(string name) =>
        Find(name) is { ValueKind: JsonValueKind.Number } value
        && value.TryGetDouble(out var number)
        && double.IsFinite(number)
            ? number
            : throw Invalid(name, "a number");

    public int? FindInteger(string name) =>
        Find(name) is null ? null
        : Number(name) is var number && number == (int)number ? (int)number
        : throw Invalid(name, "a 32-bit integer");

    public TimeSpan? FindDuration(string name, long least = 0) =>
        Find(name) is null
            ? null
            : GuestArguments.Duration(
                (long)Math.Ceiling(Number(name)),
                $"value of '{name}'",
                least
            );

    public bool Flag(string name) =>
        Find(name)?.ValueKind switch
        {
            null or JsonValueKind.False => false,
            JsonValueKind.True => true,
            _ => throw Invalid(name, "true or false"),
        };

    public List<KeyValuePair<string, string>> Pairs(string name) =>
        Find(name) switch
        {
            null => [],
            { ValueKind: JsonValueKind.Array } pairs =>
            [
                .. pairs.EnumerateArray().Select(pair => PairOf(pair, name)),
            ],
            _ => throw Invalid(name, "a list of names and values"),
        };

    private JsonElement? Find(string name) =>
        _root.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null
            ? value
            : null;

    private static KeyValuePair<string, string> PairOf(JsonElement pair, string name) =>
        pair.ValueKind == JsonValueKind.Array && pair.GetArrayLength() == 2
            ? new(TextOf(pair[0], name), TextOf(pair[1], name))
            : throw Invalid(name, "a list of names and values");

    private static string TextOf(JsonElement value, string name)
    {
        try
        {
            return value.ValueKind == JsonValueKind.String
                ? value.GetString()!
                : throw Invalid(name, "a string");
        }
        catch (InvalidOperationException)
        {
            throw Invalid(name, "valid Unicode, without lone surrogates");
        }
    }

    private static PlatformException Invalid(string name, string expected) =>
        PlatformException.InvalidArgument($"'{name}' must be {expected}.");
}
