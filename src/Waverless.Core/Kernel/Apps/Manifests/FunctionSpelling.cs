using System.Text.Json;

namespace Waverless.Apps;

/// <summary>Relates the names of methods and exports to the names of their functions.</summary>
internal static class FunctionSpelling
{
    private const string Suffix = "Async";

    /// <summary>Returns <c>place_order</c> for <c>placeOrder</c> and for <c>PlaceOrderAsync</c>.</summary>
    public static string Of(string name) =>
        JsonNamingPolicy.SnakeCaseLower.ConvertName(
            name.Length > Suffix.Length && name.EndsWith(Suffix, StringComparison.Ordinal)
                ? name[..^Suffix.Length]
                : name
        );

    /// <summary>Returns the function for a name as source code spells it. Null if there is none.</summary>
    public static string? Find(AppManifest? app, string name) => app?.Find(Of(name))?.Name;

    /// <summary>Returns a sentence to append to the error for a missing function. Can be empty.</summary>
    public static string Hint(AppManifest? app, string name) =>
        Find(app, name) is { } meant ? $" Did you mean '{meant}'?" : "";
}
