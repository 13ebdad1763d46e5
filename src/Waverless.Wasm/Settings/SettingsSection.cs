using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Waverless.Wasm.Settings;

/// <summary>A configuration section that the host has passed to <c>AddWaverless</c>.</summary>
internal sealed record SettingsSection(IConfiguration Configuration)
{
    /// <summary>Returns the sections with the node's settings. Later ones override earlier ones.</summary>
    internal static IConfiguration[] All(IServiceProvider? services)
    {
        var passed =
            services?.GetServices<SettingsSection>().Select(static section => section.Configuration)
            ?? [];
        return services?.GetService<IConfiguration>() is { } root
            ? [root.GetSection("Waverless"), .. passed]
            : [.. passed];
    }
}
