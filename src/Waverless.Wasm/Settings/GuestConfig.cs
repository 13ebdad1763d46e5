using Waverless.Invocations;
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

    /// <summary>Adds the secrets to a command's environment. They replace other variables.</summary>
    /// <exception cref="GuestFaultException">A secret has no value.</exception>
    internal static IEnumerable<(string Name, string Value)> AddSecrets(
        GuestContext guest,
        IEnumerable<(string Name, string Value)> variables
    )
    {
        var names = guest.Call.Function.Secrets;
        try
        {
            return
            [
                .. variables.Where(variable => !names.Contains(variable.Name)),
                .. names.Select(name => (name, GetSecret(guest, name)!)),
            ];
        }
        catch (MissingSecretException missing)
        {
            throw new GuestFaultException(InvocationStatus.Failed, missing.Message);
        }
    }

    /// <inheritdoc cref="AppSettings.GetSecret"/>
    internal static string? GetSecret(GuestContext guest, string name) =>
        guest.App.Settings.GetSecret(guest.Call.Function, name);
}
