using Waverless.Apps;
using Waverless.Entities;

namespace Waverless.Hosting.Tenancy;

/// <summary>Declares where the tenant of a request comes from, and which data has no tenant.</summary>
public sealed class TenantsBuilder
{
    internal TenantsBuilder(IWaverlessBuilder host, TenantSettings settings) =>
        (Host, Settings) = (host, settings);

    internal IWaverlessBuilder Host { get; }

    internal TenantSettings Settings { get; }

    /// <summary>Declares keys that all tenants can read. Only code without a tenant can write them.</summary>
    /// <param name="app">Name of the app.</param>
    /// <param name="pattern">Pattern of the keys, such as <c>plan_{}</c>.</param>
    public TenantsBuilder Share(string app, string pattern)
    {
        ArgumentException.ThrowIfNullOrEmpty(app);
        Settings.Shared.Add((app, KeyPattern.Parse(pattern)));
        return this;
    }

    /// <summary>Declares entities that all tenants can read. Only code without a tenant can write them.</summary>
    /// <typeparam name="T">The entity type.</typeparam>
    /// <param name="app">Name of the app.</param>
    public TenantsBuilder Share<T>(string app)
        where T : class, IEntity<T> => Share(app, T.Entity.Pattern.Text);

    /// <summary>Declares an app without tenants. All tenants use the same data and ids in that app.</summary>
    /// <param name="app">Name of the app.</param>
    public TenantsBuilder Except(string app)
    {
        ArgumentException.ThrowIfNullOrEmpty(app);
        Settings.Excluded.Add(app);
        return this;
    }
}
