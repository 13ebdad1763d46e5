using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Waverless.Apps;
using Waverless.Hosting;

namespace Waverless.AspNetCore;

/// <summary>
/// Reads the HTTP options from the host's configuration, so that a container needs no code to set
/// its API keys. Options set in code take precedence.
/// </summary>
internal static class HttpSettings
{
    /// <summary>Name of the configuration section.</summary>
    public const string Section = "Waverless:Http";

    // The binder does not set the init-only properties of the package limits.
    public static SettingShape CreateShape() =>
        SettingShape.Of<WaverlessHttpOptions>(
            (
                nameof(WaverlessHttpOptions.Keys),
                SettingShape.CollectionOf(SettingShape.Of<ManagementKey>())
            ),
            (nameof(WaverlessHttpOptions.Packages), null)
        );

    public static WaverlessHttpOptions Read(
        IServiceProvider services,
        Action<WaverlessHttpOptions>? configure
    )
    {
        services.GetService<SettingsCheck>()?.MarkRead("Http");
        var options = new WaverlessHttpOptions();
        var configuration = services.GetService<IConfiguration>();
        if (configuration?.GetSection(Section) is { } section && section.Exists())
        {
            CreateShape().Normalize(section).Bind(options);
        }

        configure?.Invoke(options);
        ApplyNodeLimits(options, services.GetService<IOptions<WaverlessOptions>>()?.Value);
        return options;
    }

    /// <summary>
    /// Applies the node's package limits to uploads, unless uploads have limits of their own.
    /// </summary>
    private static void ApplyNodeLimits(WaverlessHttpOptions options, WaverlessOptions? node)
    {
        if (node is null || options.Packages != PackageLimits.Default)
        {
            return;
        }

        options.Packages = node.Packages;
        if (options.UploadBytesMax == WaverlessHttpOptions.UploadBytesDefault)
        {
            // A multipart body is larger than the zip file that it contains.
            var least = node.Packages.ArchiveBytesMax * 2;
            options.UploadBytesMax = Math.Max(options.UploadBytesMax, least);
        }
    }

    /// <summary>
    /// Formats a setting and its value for messages, both as a configuration key and as an
    /// environment variable.
    /// </summary>
    public static string NameOf(string setting, string value) =>
        $"'{Section}:{setting}' = '{value}' in the host's configuration "
        + $"({Section.Replace(":", "__", StringComparison.Ordinal)}__"
        + $"{setting.Replace(":", "__", StringComparison.Ordinal)}={value} in its environment)";
}
