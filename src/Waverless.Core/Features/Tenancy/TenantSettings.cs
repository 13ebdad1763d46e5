using System.Security.Claims;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Tenancy;

/// <summary>The declarations of <c>UseTenants</c>. Unchanged after the host has been built.</summary>
internal sealed class TenantSettings : IAppsWithTenants
{
    /// <summary>Names of the apps without tenants.</summary>
    public HashSet<string> Excluded { get; } = new(StringComparer.Ordinal);

    public List<(string App, KeyPattern Pattern)> Shared { get; } = [];

    /// <summary>Type whose spellings are one tenant. Null if ids are compared as text.</summary>
    public Type? IdType { get; set; }

    /// <summary>Null if requests have no tenant.</summary>
    public TenantSource? Source
    {
        get;
        set =>
            field = field is null
                ? value
                : throw new InvalidOperationException(
                    $"The tenant already comes from {field.Name}. Combine several sources in FromRequest."
                );
    }

    /// <summary>Converts the text of an id to its normal form.</summary>
    public static FoundKey Parse(string text, Type? idType)
    {
        var found = new PartitionKeyPlace(default, "", idType ?? typeof(string)).Parse(
            text,
            isOfRequest: false
        );
        return found.Text is { } id && TenantIds.FindError(id) is not null
            ? new(Error: "is not valid; expected a short id of printable characters")
            : found;
    }

    /// <summary>Returns the standard spelling of a tenant in normal form.</summary>
    /// <exception cref="ArgumentException">The id is no value of the type.</exception>
    public static string? Respell(string? key, Type? idType) =>
        key is null || idType is null
            ? key
            : Parse(PartitionKeyText.Display(key), idType).Key
                ?? throw new ArgumentException(
                    $"The tenant '{PartitionKeyText.Display(key)}' is not valid; expected a {idType.Name}."
                );

    /// <summary>Returns the tenant that all values of a source name.</summary>
    public FoundKey ParseOnly(IEnumerable<string> values) =>
        values.Select(text => Parse(text, IdType)).Distinct().ToList() switch
        {
            [] => default,
            [var only] => only,
            _ => new(Error: "has different values; expected one"),
        };

    /// <summary>Returns the tenant in the claims of a user's authenticated identities.</summary>
    public FoundKey OfUser(ClaimsPrincipal? user) =>
        Source?.Claim is { } claim && user is not null
            ? ParseOnly(
                ClaimValues.Of(new(user.Identities.Where(one => one.IsAuthenticated)), claim)
            )
            : default;

    /// <summary>Returns the ids of all tenants. Null to find the tenants in the store.</summary>
    public Func<IServiceProvider, CancellationToken, Task<IEnumerable<string>>>? List { get; set; }

    /// <summary>Quota of each tenant in the apps that declare none. Null if unlimited.</summary>
    public AppQuota? Quota { get; set; }

    /// <summary>Returns the quota that replaces the declared quotas for a tenant, or null.</summary>
    public Func<IServiceProvider, string, AppQuota?>? FindQuota { get; set; }

    public bool HasQuota => Quota is not null || FindQuota is not null;

    public bool Divides(string app) => !Excluded.Contains(app);

    /// <summary>Makes the tenant the partition key of an app, unless the app is excluded.</summary>
    public AppManifest Apply(AppManifest app) =>
        app.Tenancy is not null || Excluded.Contains(app.Name)
            ? app
            : app with
            {
                IsKeyed = true,
                KeyType = IdType,
                Rules = [.. app.Rules, PartitionRule.OfTenants],
                Tenancy = new([
                    .. Shared.Where(one => one.App == app.Name).Select(one => one.Pattern),
                ]),
            };

    /// <summary>Like <see cref="Apply(AppManifest)"/>. Keeps the hash of the stored package.</summary>
    public AppVersion Apply(AppVersion version) =>
        version with
        {
            Package = version.Package with { Manifest = Apply(version.Package.Manifest) },
        };
}

/// <summary>The part of a request that contains the tenant.</summary>
/// <param name="Name">Description for errors.</param>
/// <param name="Claim">Type of the claim, or null.</param>
/// <param name="Header">Name of the header, or null.</param>
/// <param name="Callback">Function of the <c>HttpContext</c>, or null.</param>
internal sealed record TenantSource(
    string Name,
    string? Claim = null,
    string? Header = null,
    Func<object, string?>? Callback = null
);
