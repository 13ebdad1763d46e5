using System.Collections.Immutable;

namespace Waverless.Apps;

/// <summary>The host's grants to a confined app. They are never stored.</summary>
internal sealed record Confinement
{
    /// <summary>Quota of an app for which the host has no other quota.</summary>
    public static AppQuota DefaultQuota { get; } = new() { Bytes = 256L << 20 };

    public ImmutableArray<string> Calls { get; init; } = [];

    public ImmutableArray<string> Sends { get; init; } = [];

    public ImmutableArray<string> KeyOwners { get; init; } = [];

    public ImmutableArray<HostPattern> Hosts { get; init; } = [];

    public ImmutableArray<string> Secrets { get; init; } = [];

    public ImmutableArray<string> Headers { get; init; } = [];

    public ImmutableArray<string> NamedLimits { get; init; } = [];

    public FunctionLimits Limits { get; init; } = new() { Concurrency = 64 };

    /// <summary>Null if the host's quota for all apps applies.</summary>
    public AppQuota? Storage { get; init; }

    public int Partitions { get; init; } = 1;

    public bool HasHttp { get; init; }

    public bool HasClaims { get; init; }

    public bool HasLoops { get; init; }

    public bool HasScheduling { get; init; }

    public bool HasAllTenants { get; init; }

    public bool HasAnyTenant { get; init; }

    /// <summary>Returns the id of the tenant that owns an app. Null if the rules name no owner.</summary>
    public Func<string, string>? OwnerOf { get; init; }

    /// <summary>The only tenant for which the app runs, in normal form. Null for any tenant.</summary>
    public string? Owner { get; init; }

    public static string Refusal(string action, string grant) =>
        $"The app is confined and may not {action}. The host can grant that with allow.{grant}.";
}

/// <summary>A rule of the host that confines apps.</summary>
/// <param name="Apps">Selects apps by name. Null for the versions that the host does not provide.</param>
/// <param name="Grant">Adds the rule's grants.</param>
internal sealed record ConfinementRule(
    Func<string, bool>? Apps,
    Func<Confinement, Confinement> Grant
);

/// <summary>Selects the confined apps.</summary>
internal sealed class ConfinementRules(IEnumerable<ConfinementRule> rules)
{
    /// <summary>Returns the hash of the host's own version of an app, or null.</summary>
    public Func<string, string?> BuiltInHashOf { get; set; } = static _ => null;

    /// <summary>Returns the grants of a version. Null if it is not confined.</summary>
    /// <exception cref="AppRejectedException">The version would replace an app of the host.</exception>
    public Confinement? Find(string app, string hash)
    {
        var own = BuiltInHashOf(app);
        Confinement? found = null;
        foreach (var (apps, grant) in rules)
        {
            if (apps is null ? own != hash : Ask(apps, app))
            {
                found = grant(found ?? new());
            }
        }

        return found is null ? null
            : own is null || own == hash ? found
            : throw new AppRejectedException(
                app,
                AppRejectionCode.PackageInvalid,
                ["A confined app cannot replace an app of the host. Choose another name."]
            );
    }

    /// <summary>Calls a delegate of the host, and rejects the app if the delegate throws.</summary>
    public static T Ask<T>(Func<string, T> apps, string app)
    {
        try
        {
            return apps(app);
        }
        catch (Exception failure)
        {
            throw new AppRejectedException(
                app,
                AppRejectionCode.StartFailed,
                [$"The host's delegate in ConfineApps threw {failure.GetType().Name}."],
                failure
            );
        }
    }
}
