using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Settings;

/// <summary>The <c>config</c> values and secrets of the running function.</summary>
internal static class GuestConfig
{
    /// <inheritdoc cref="AppSettings.Get"/>
    internal static string? Get(GuestContext guest, string name) =>
        guest.App.Settings.Get(guest.Call.Function, name);

    /// <summary>Returns all <c>config</c> values, ordered by name. Secrets are not included.</summary>
    internal static IReadOnlyList<KeyValuePair<string, string>> All(GuestContext guest) =>
        [
            .. guest.Call.Function.Config.Keys.Select(name =>
                KeyValuePair.Create(name, Get(guest, name)!)
            ),
        ];

    /// <inheritdoc cref="AppSettings.GetSecret"/>
    internal static string? GetSecret(GuestContext guest, string name) =>
        guest.App.Settings.GetSecret(guest.Call.Function, name);
}
