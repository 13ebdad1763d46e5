using Waverless.Runtime;

namespace Waverless.Apps;

/// <summary>The declarations of <c>UseTenants</c>. Unchanged after the host has been built.</summary>
internal sealed class TenantSettings
{
    /// <summary>Names of the apps without tenants.</summary>
    public HashSet<string> Excluded { get; } = new(StringComparer.Ordinal);

    public List<(string App, KeyPattern Pattern)> Shared { get; } = [];

    /// <summary>Makes the tenant the partition key of an app, unless the app is excluded.</summary>
    public AppManifest Apply(AppManifest app) =>
        app.Tenancy is not null || Excluded.Contains(app.Name)
            ? app
            : app with
            {
                IsKeyed = true,
                Rules = [.. app.Rules, AppTenancy.Rule],
                Tenancy = new([
                    .. Shared.Where(one => one.App == app.Name).Select(one => one.Pattern),
                ]),
            };

    /// <summary>Like <see cref="Apply(AppManifest)"/>. The hash stays, because it names the stored package.</summary>
    public AppVersion Apply(AppVersion version) =>
        version with
        {
            Package = version.Package with { Manifest = Apply(version.Package.Manifest) },
        };
}
