using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Tenancy;

/// <summary>Checks the key patterns of an app with tenants.</summary>
internal static class TenantKeyRules
{
    /// <exception cref="AppRejectedException">A key or an event would have no definite tenant.</exception>
    public static void CheckKeys(this TenantSettings settings, AppManifest app)
    {
        if (KeyClasses.Of(app) is not { } classes)
        {
            return;
        }

        List<string> errors =
        [
            .. from rule in classes.Rules
            where
                rule.Pattern.App is not null
                || rule.Pattern.Intersects(PartitionRule.OfTenants.Pattern)
                || DerivedKeys.Contains(rule.Pattern.LiteralPrefix)
            select $"The pattern '{rule.Pattern}' cannot be shared or partitioned; expected keys that do not "
                + $"begin with '@', '{TenantKeys.Prefix}' or '{DerivedKeys.Prefix}'.",
            .. from shared in classes.Shared
            from rule in classes.Named
            where shared.Intersects(rule.Pattern)
            select $"The shared keys '{shared}' overlap '{rule.Pattern}', whose partition key is the tenant. "
                + "Remove the Share, or the partition key.",
            .. from function in app.Functions
            from trigger in function.Triggers
            let error = FindError(settings, classes, function, trigger.Pattern)
            where error is not null
            select $"'{app.Name}/{function.Name}' is triggered by '{trigger.Pattern}', {error}.",
        ];
        if (errors.Count > 0)
        {
            throw new AppRejectedException(app.Name, AppRejectionCode.ManifestInvalid, errors);
        }
    }

    /// <summary>Returns an app's classes without its partition rules. Null without tenants.</summary>
    public static KeyClasses? ClassesOf(this TenantSettings settings, string app) =>
        settings.Excluded.Contains(app)
            ? null
            : new(settings.Shared.Where(one => one.App == app).Select(one => one.Pattern), []);

    private static string? FindError(
        TenantSettings settings,
        KeyClasses own,
        FunctionManifest function,
        KeyPattern trigger
    ) =>
        (trigger.App is { } other ? settings.ClassesOf(other) : own) switch
        {
            null => null,
            var classes when function.Tenants == TenantMode.Across => classes.Of(trigger)
                is null
                    or KeyClass.Private
                ? "which matches keys of tenants. Remove [AcrossTenants], or declare the keys with Share"
                : null,
            var classes => classes.Shared.Any(trigger.Intersects)
                ? "which matches shared keys. These have no tenant, so add [AcrossTenants]"
                : null,
        };
}
