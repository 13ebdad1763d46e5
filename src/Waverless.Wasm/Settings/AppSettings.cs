using Microsoft.Extensions.Configuration;
using Waverless.Apps;

namespace Waverless.Wasm.Settings;

/// <summary>The current <c>config</c> values and secrets of an app version. Thread-safe.</summary>
internal sealed class AppSettings(string app, IServiceProvider? services, SecretMask? mask)
{
    private IConfiguration[] Sections => field ??= SettingsSection.All(services);

    /// <summary>Configuration keys ignore case, so a section belongs to the lowercase app name.</summary>
    internal static bool HasOwnSection(string app) => !app.AsSpan().ContainsAnyInRange('A', 'Z');

    /// <summary>Returns a reason for each host value that could be meant for another app or name.</summary>
    internal IEnumerable<string> FindAmbiguous(AppManifest manifest) =>
        FindAmbiguous("Config", manifest.Functions.SelectMany(static f => f.Config.Keys))
            .Concat(FindAmbiguous("Secrets", manifest.Functions.SelectMany(static f => f.Secrets)));

    /// <summary>Returns the host's value, or else the manifest's. Null if the manifest has none.</summary>
    internal string? Get(FunctionManifest function, string name) =>
        function.Config.TryGetValue(name, out var value)
            ? (HasOwnSection(app) ? Find($"Config:{app}:{name}") : null) ?? value
            : null;

    /// <summary>Returns a secret. Null if the function does not list the name under <c>secrets</c>.</summary>
    /// <exception cref="MissingSecretException">The host's configuration has no value.</exception>
    internal string? GetSecret(FunctionManifest function, string name)
    {
        if (!function.Secrets.Contains(name))
        {
            return null;
        }

        return FindSecret(name) ?? throw new MissingSecretException(DescribeMissing(name));
    }

    /// <summary>Returns a warning for each secret without a value. Adds the others to the mask.</summary>
    internal IEnumerable<string> LoadSecrets(AppManifest manifest) =>
        [
            .. manifest
                .Functions.SelectMany(static function => function.Secrets)
                .Distinct()
                .Where(name => FindSecret(name) is null)
                .Select(DescribeMissing),
        ];

    private IEnumerable<string> FindAmbiguous(string section, IEnumerable<string> names) =>
        from alike in names
            .Distinct()
            .GroupBy(static name => name, StringComparer.OrdinalIgnoreCase)
        let key = $"{section}:{app}:{alike.Key}"
        where (alike.Count() > 1 || !HasOwnSection(app)) && Find(key) is not null
        select $"Configuration keys ignore case, so the host's setting Waverless:{key} applies "
            + (
                HasOwnSection(app)
                    ? $"to '{string.Join("' and '", alike)}'. Rename one of them."
                    : $"only to the app '{app.ToLowerInvariant()}'. Give '{app}' a lowercase name."
            );

    private string? FindSecret(string name)
    {
        if (Find($"Secrets:{app}:{name}") is not { Length: > 0 } value)
        {
            return null;
        }

        mask?.Add(name, value);
        return value;
    }

    private string DescribeMissing(string name) =>
        $"The secret '{name}' has no value. Set Waverless:Secrets:{app}:{name} in the host's configuration.";

    private string? Find(string key) =>
        Sections.Select(section => section[key]).LastOrDefault(static value => value is not null);
}

/// <summary>The manifest names a secret that the host's configuration does not have.</summary>
internal sealed class MissingSecretException(string message) : Exception(message);
