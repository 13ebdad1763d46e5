using Waverless.Apps;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Tenancy;

/// <summary>Decides the tenant of every call, message, job and timer in an app with tenants.</summary>
/// <remarks>Work has its sender's tenant. A key in the input only has to agree.</remarks>
internal static class TenantRule
{
    /// <summary>Phrase that completes "the tenant ..." for work that needs a tenant.</summary>
    public const string Missing =
        "is missing. Start the work for a user with a tenant or in TenantScope.Begin, or give the function "
        + "[AcrossTenants]";

    /// <summary>Returns the partition key of new work. There is none across tenants.</summary>
    /// <param name="function">Function that does the work.</param>
    /// <param name="sender">Context of the sender, with the fairness key that the sender names.</param>
    /// <param name="given">Explicit partition key, not encoded. Null if there is none.</param>
    /// <param name="inherited">Tenant of the data or timer that the work belongs to, or null.</param>
    public static FoundKey Select(
        DeployedFunction function,
        in WorkContext sender,
        string? given,
        string? inherited = null
    )
    {
        var type = function.App.Manifest.KeyType;
        var own = TenantSettings.Respell(sender.Baggage.Tenant, type);
        var named = given is null ? default : TenantSettings.Parse(given, type);
        var tenant = own ?? (sender.Access == TenantAccess.Denied ? null : named.Key ?? inherited);
        var (isAcross, text) = (
            function.Manifest.Tenants == TenantMode.Across,
            FairnessKeys.Of(tenant)
        );
        var error =
            named.Error
            ?? (
                isAcross && own is null && given is not null
                    ? "cannot be selected, because the function runs across tenants. Omit the partition key"
                : text is null ? (given is null ? null : Missing)
                : (named.Key ?? tenant) != tenant
                    ? $"is '{text}', but the partition key is '{named.Text}'. Omit the key"
                : function.Manifest.PartitionBy is { } source && source.Parse(text).Key != tenant
                    ? $"is '{text}', which is not the standard text of its '{source.Name}'. Declare IdType"
                : FindFairnessError(tenant, sender.HasNamedKey ? sender.FairnessKey : null)
            );
        return error is not null ? new(Error: error) { IsDenied = true }
            : isAcross ? default
            : new(tenant, text);
    }

    /// <summary>Returns the tenant of a call for a user: that of the user, or else of the caller.</summary>
    /// <exception cref="InvocationRefusedException">The tenants are invalid or differ.</exception>
    public static string? ForUser(FoundKey user, string? caller) =>
        user.Error is not null || user.Contradicts(caller ?? user.Key)
            ? throw new InvocationRefusedException(
                InvocationStatus.PermissionDenied,
                $"The tenant of the user {user.Error ?? "differs from that of the calling code"}."
            )
            : user.Key ?? caller;

    /// <summary>Returns why the work of a tenant cannot have a named fairness key, or null.</summary>
    public static string? FindFairnessError(string? tenant, string? named) =>
        tenant is null || named is null || named == FairnessKeys.Of(tenant)
            ? null
            : $"is also the fairness key, but the sender names '{named}'. Omit the fairness key";

    /// <summary>Returns the tenant that work has carried since before its app had tenants, or null.</summary>
    public static string? OfEarlierWork(AppManifest app, Baggage baggage) =>
        app.Tenancy is null
            ? null
            : baggage.Tenant
                ?? TenantSettings
                    .Parse(Uri.UnescapeDataString(baggage.CarriedTenant ?? ""), app.KeyType)
                    .Key;

    /// <summary>Returns why work cannot run with its partition key as the tenant, or null.</summary>
    public static string? FindStoredError(AppManifest app, string? key, EventRecord? record) =>
        key is null ? Missing
        : record is { Context.Baggage: { Tenant: null, Scoped: not null } baggage }
        && !record.Kind.IsKeyChange()
        && OfEarlierWork(app, baggage) is { } carried
        && carried != PartitionKeyText.Normalize(key)
            ? "is ambiguous, because CarryScoped and the partition key differ. Start the work again"
        : null;

    public static bool NeedsTenant(this DeployedFunction function) =>
        function is { App.Manifest.Tenancy: not null, Manifest.Tenants: not TenantMode.Across };

    /// <summary>Returns the sentence for a <see cref="FoundKey.Error"/>.</summary>
    public static string Describe(DeployedFunction function, string error = Missing) =>
        $"The tenant of '{function.Address}' {error}."
        + (
            function.Manifest.Traits.IsHostCode
                ? " For shared data, begin the unit of work in TenantScope.BeginAcross()."
                : ""
        );
}
