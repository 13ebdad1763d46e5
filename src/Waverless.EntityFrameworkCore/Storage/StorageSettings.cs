using Microsoft.Extensions.Configuration;
using Waverless.Cluster;
using Waverless.Hosting;
using Waverless.Hosting.Cluster;

namespace Waverless.EntityFrameworkCore.Storage;

/// <summary>The section <c>Waverless:Database</c> of the host's configuration.</summary>
internal sealed class StorageSettings : IRegistrationSettings
{
    public const string Name = "Database";
    public const string Section = $"{WaverlessOptions.Section}:{Name}";

    public string? Address { get; set; }

    public string? Url { get; set; }

    public NodeRoles Roles { get; set; } = NodeRoles.All;

    public double Weight { get; set; } = 1;

    public bool BalanceLoad { get; set; } = true;

    public IList<string> Tags { get; } = [];

    /// <summary>Data folder to move to the database before the node joins. Null for none.</summary>
    public string? Attach { get; set; }

    /// <summary>A number above the stored one marks the database as restored from a backup.</summary>
    public long Restored { get; set; }

    public static StorageSettings Read(IConfiguration? configuration)
    {
        var settings = new StorageSettings();
        if (configuration?.GetSection(Section) is { } section)
        {
            section.Bind(settings);
            RegistrationSettings.BindLists(section, settings);
        }

        return settings;
    }
}
