using Microsoft.Extensions.Configuration;
using Waverless.Apps;

namespace Waverless.Wasm.Settings;

/// <summary>The current <c>config</c> values and secrets of an app version. Thread-safe.</summary>
internal sealed class AppSettings(string app, IServiceProvider? services)
{
    /// <summary>Values of one secret that stay masked. A reused instance can keep an old value.</summary>
    internal const int MaskedValuesMax = 8;

    private readonly Dictionary<string, List<string>> _read = [];
    private volatile string[] _revealed = [];

    /// <summary>Values of secrets that functions have read. A change replaces the array.</summary>
    internal string[] Revealed => _revealed;

    private IConfiguration[] Sections => field ??= SettingsSection.All(services);

    /// <summary>Returns the host's value, or else the manifest's. Null if the manifest has none.</summary>
    internal string? Get(FunctionManifest function, string name) =>
        function.Config.TryGetValue(name, out var value)
            ? Find($"Config:{app}:{name}") ?? value
            : null;

    /// <summary>Returns a secret. Null if the function does not list the name under <c>secrets</c>.</summary>
    /// <exception cref="MissingSecretException">The host's configuration has no value.</exception>
    internal string? GetSecret(FunctionManifest function, string name)
    {
        if (!function.Secrets.Contains(name))
        {
            return null;
        }

        var key = $"Secrets:{app}:{name}";
        if (Find(key) is not { Length: > 0 } value)
        {
            throw new MissingSecretException(
                $"The secret '{name}' has no value. Set Waverless:{key} in the host's configuration."
            );
        }

        Remember(name, value);
        return value;
    }

    private void Remember(string name, string value)
    {
        lock (_read)
        {
            var values = _read.GetValueOrDefault(name) ?? [];
            if (!values.Contains(value))
            {
                _read[name] = [.. values.TakeLast(MaskedValuesMax - 1), value];
                _revealed = [.. _read.Values.SelectMany(static known => known)];
            }
        }
    }

    private string? Find(string key) =>
        Sections.Select(section => section[key]).LastOrDefault(static value => value is not null);
}

/// <summary>The manifest names a secret that the host's configuration does not have.</summary>
internal sealed class MissingSecretException(string message) : Exception(message);
