using System.Text.Json;

namespace Waverless.Scripts.Languages;

/// <summary>Names a script's functions by the rule for the host's own methods.</summary>
internal static class ScriptFunctionName
{
    private const string Suffix = "Async";

    /// <summary>Returns <c>place_order</c> for <c>placeOrder</c> and for <c>PlaceOrderAsync</c>.</summary>
    public static string Of(string name) =>
        JsonNamingPolicy.SnakeCaseLower.ConvertName(
            name.Length > Suffix.Length && name.EndsWith(Suffix, StringComparison.Ordinal)
                ? name[..^Suffix.Length]
                : name
        );
}
