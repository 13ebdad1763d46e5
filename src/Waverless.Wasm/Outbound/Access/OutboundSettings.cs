using System.Globalization;
using Microsoft.Extensions.Configuration;

namespace Waverless.Wasm.Outbound;

/// <summary>Reads <see cref="OutboundHttpOptions"/> from the configuration.</summary>
/// <remarks>The binder would ignore a misspelled key, which must not remove a restriction.</remarks>
internal static class OutboundSettings
{
    internal const string Section = "Outbound";
    internal const string Path = $"Waverless:{Section}";

    /// <exception cref="OutboundException">A setting is unknown or invalid.</exception>
    internal static void Read(IConfiguration section, OutboundHttpOptions options)
    {
        foreach (var setting in section.GetChildren())
        {
            if (Is(setting, nameof(options.AllowedHosts)))
            {
                options.AllowedHosts = ListOf(setting);
            }
            else if (Is(setting, nameof(options.PrivateHosts)))
            {
                options.PrivateHosts = ListOf(setting);
            }
            else if (Is(setting, nameof(options.CheckAddresses)))
            {
                options.CheckAddresses = bool.TryParse(setting.Value, out var isOn)
                    ? isOn
                    : throw Invalid(setting.Key, "true or false");
            }
            else if (Is(setting, nameof(options.RequestsPerAppMax)))
            {
                options.RequestsPerAppMax = int.TryParse(
                    setting.Value,
                    CultureInfo.InvariantCulture,
                    out var max
                )
                    ? max
                    : 0;
            }
            else if (Is(setting, nameof(options.Credentials)))
            {
                foreach (var credential in setting.GetChildren())
                {
                    options.Credentials.Add(CredentialOf(credential));
                }
            }
            else
            {
                throw Invalid(
                    setting.Key,
                    "AllowedHosts, PrivateHosts, Credentials, CheckAddresses or RequestsPerAppMax"
                );
            }
        }
    }

    internal static OutboundException Invalid(string key, string expected) =>
        new(
            OutboundError.ConfigurationError,
            $"The host's setting {Path}:{key} is invalid; expected {expected}."
        );

    private static bool Is(IConfigurationSection setting, string name) =>
        setting.Key.Equals(name, StringComparison.OrdinalIgnoreCase);

    private static string[] ListOf(IConfigurationSection setting) =>
        setting.Value is { Length: > 0 } single
            ? [single]
            : [.. setting.GetChildren().Select(static item => item.Value ?? "")];

    private static OutboundCredential CredentialOf(IConfigurationSection section)
    {
        string[] keys = ["App", "Origin", "Header", "Value"];
        if (
            section.GetChildren().FirstOrDefault(item => !keys.Any(key => Is(item, key))) is
            { } unknown
        )
        {
            throw Invalid(
                $"Credentials:{section.Key}:{unknown.Key}",
                "App, Origin, Header or Value"
            );
        }

        return new()
        {
            Name = section.Key,
            App = section["App"] ?? "",
            Origin = section["Origin"] ?? "",
            Header = section["Header"] ?? OutboundCredential.DefaultHeader,
            Value = section["Value"] ?? "",
        };
    }
}
