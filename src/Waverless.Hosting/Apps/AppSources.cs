using Microsoft.Extensions.Configuration;
using Waverless.Apps;
using Waverless.Runtime.Managed;
using Waverless.Tenancy;

namespace Waverless.Hosting;

/// <summary>
/// Apps and functions registered with <c>AddApps</c> and <c>AddFunction</c>. The node reads them
/// when it starts.
/// </summary>
internal sealed class AppSources
{
    private readonly List<string> _paths = [];
    private readonly List<IConfiguration> _lists = [];

    /// <summary>Paths of app folders, parent folders of apps, and zip files.</summary>
    /// <remarks>
    /// The configuration is read on each access, because tests and later configuration sources can
    /// override it.
    /// </remarks>
    public IReadOnlyList<string> Paths =>
        [
            .. _paths
                .Concat(_lists.SelectMany(list => list.GetChildren()).Select(path => path.Value))
                .Where(path => !string.IsNullOrWhiteSpace(path))
                .OfType<string>()
                .Distinct(StringComparer.Ordinal),
        ];

    public List<FunctionRegistration> Functions { get; } = [];

    /// <summary>Keys and functions that apps with .NET functions share with other apps.</summary>
    public List<(string App, AppShare Share)> Shares { get; } = [];

    /// <summary>Settings of apps with .NET functions.</summary>
    public List<AppBuilder> Settings { get; } = [];

    /// <summary>Partition rules of the entity types that the host has registered.</summary>
    public List<(string App, PartitionRule Rule)> Rules { get; } = [];

    /// <summary>Null if the host has no tenants.</summary>
    public TenantSettings? Tenants { get; set; }

    /// <summary>Returns the functions, after marking the partition keys that are tenants.</summary>
    public List<FunctionRegistration> MarkTenantKeys()
    {
        foreach (var function in Functions)
        {
            function
                .Declaration
                .Partition
                ?.IsTenant =
                    Tenants?.Excluded.Contains(function.Address.App) == false
                    && function.Manifest.Tenants != TenantMode.Across;
        }

        return [.. Functions];
    }

    /// <summary>Returns a .NET function as the node runs it. Null if the host has not added it.</summary>
    public ManagedFunction? FindBound(FunctionAddress address, IServiceProvider services) =>
        Functions.Find(one => one.Address == address)?.Bind(KnownServices.Of(services));

    public List<string> FullPathsIn(string contentRoot) =>
        [.. Paths.Select(path => Path.GetFullPath(path, contentRoot)).Distinct()];

    public void Add(string path) => _paths.Add(path);

    /// <summary>
    /// Adds a configuration section that lists paths. The section is read when the node starts.
    /// </summary>
    public void Add(IConfiguration list) => _lists.Add(list);
}
