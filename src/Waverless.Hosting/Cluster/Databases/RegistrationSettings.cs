using Microsoft.Extensions.Configuration;
using Waverless.Cluster;

namespace Waverless.Hosting.Cluster;

/// <summary>The settings with which a node registers in a shared database.</summary>
internal interface IRegistrationSettings
{
    string? Address { get; }

    string? Url { get; }

    NodeRoles Roles { get; set; }

    double Weight { get; }

    bool BalanceLoad { get; }

    IList<string> Tags { get; }
}

/// <summary>Reads the keys of <see cref="IRegistrationSettings"/> that have several forms.</summary>
internal static class RegistrationSettings
{
    /// <summary>The forms of those keys.</summary>
    public static (string Key, SettingShape? Shape)[] Shapes =>
        [
            (nameof(IRegistrationSettings.Roles), SettingShape.Any),
            (nameof(IRegistrationSettings.Tags), SettingShape.Any),
        ];

    /// <summary>Reads a list in place of an enum, and a single value in place of a list.</summary>
    /// <remarks>The binder skips both.</remarks>
    public static void BindLists(IConfigurationSection section, IRegistrationSettings settings)
    {
        if (
            section.GetSection(nameof(settings.Roles)).GetChildren().ToList() is [_, ..] roles
            && string.IsNullOrEmpty(section[nameof(settings.Roles)])
        )
        {
            settings.Roles = roles.Aggregate(
                NodeRoles.None,
                (all, role) =>
                    Enum.TryParse<NodeRoles>(role.Value, ignoreCase: true, out var one)
                        ? all | one
                        : throw new InvalidOperationException(
                            $"'{role.Path}' is '{role.Value}'; expected master, worker or meta."
                        )
            );
        }

        var tags = section[nameof(settings.Tags)] ?? "";
        foreach (
            var tag in tags.Split(
                ',',
                StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries
            )
        )
        {
            settings.Tags.Add(tag);
        }
    }
}
