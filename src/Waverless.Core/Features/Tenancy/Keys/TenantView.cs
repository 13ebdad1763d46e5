using System.Text;
using Waverless.Apps;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Tenancy;

/// <summary>Translates between the keys that code names and the stored keys of an app with tenants.</summary>
/// <param name="App">Name of the app.</param>
/// <param name="Classes">Classes of the app's keys.</param>
/// <param name="Layouts">Layouts of the app.</param>
/// <param name="Caller">Tenant of the code.</param>
internal sealed record TenantView(
    string App,
    KeyClasses Classes,
    AppLayouts Layouts,
    AmbientTenant Caller
) : IKeyView
{
    /// <summary>Whether the caller is a function, which is refused with a status.</summary>
    public bool IsOfRun { get; init; }

    /// <summary>Whether the tenant's keys can also be given in their stored form.</summary>
    public bool AcceptsStored { get; init; }

    /// <summary>Prefix of the tenant's private keys. Empty without a tenant.</summary>
    public byte[] Prefix => field ??= Caller.Key is { } tenant ? TenantKeys.PrefixOf(tenant) : [];

    /// <summary>The layouts for entities and bulk writes. A tenant's keys are like one partition.</summary>
    public AppLayouts VisibleLayouts =>
        !Caller.IsAcross
        && new KeyPartitioner(1, []) { App = App, Epoch = Layouts.Stored.Epoch } is var one
            ? new(one, one)
            : Layouts;

    /// <summary>Returns null for an app without tenants. The app need not be deployed.</summary>
    public static TenantView? Of(
        TenantSettings settings,
        CatalogSnapshot catalog,
        string app,
        AmbientTenant caller,
        bool isOfRun = false
    ) =>
        (
            catalog.Apps.TryGetValue(app, out var deployed)
                ? deployed.KeyClasses
                : settings.ClassesOf(app)
        )
            is { } classes
            ? new(app, classes, AppLayouts.Of(deployed), caller) { IsOfRun = isOfRun }
            : null;

    /// <summary>Returns the partition with the caller's keys of a class.</summary>
    public PartitionId PartitionOf(KeyClass kind) =>
        Layouts.Stored.IdOfValue(kind == KeyClass.Shared ? null : Caller.Key) with
        {
            App = App,
        };

    public PartitionId? FindPartition(ReadOnlySpan<byte> stored) =>
        Caller.Key is null ? null : PartitionOf(Classes.Of(stored));

    public void DemandVisible(KvRange range) => TenantScan.DemandVisible(this, range);

    public ValueTask<KvPage> ScanAsync(
        KvRange range,
        KvLimits limits,
        bool isOfPartition,
        StoredScan scan
    ) =>
        new TenantScan(
            this,
            limits,
            (kind, part) =>
                scan(PartitionOf(kind), kind == KeyClass.Shared ? null : Caller.Key, part)
        )
        {
            IsOfEntities = isOfPartition,
        }.ReadAsync(range);

    /// <summary>Returns the stored form of a key. Throws if the caller must not use the key.</summary>
    public KvKey ToStored(KvKey key, bool isWrite = false, bool maintainsIndexes = false)
    {
        if (Caller.IsAcross)
        {
            return (isWrite || !AcceptsStored) && !Classes.IsReachable(key.Span)
                ? throw Refusal(Unreachable(key.Span))
                : key;
        }

        if (key.Span.StartsWith("~tenant/"u8))
        {
            return AcceptsStored && key.Span.StartsWith(Prefix)
                ? key
                : throw Refusal(
                    $"The key '{key}' is reserved. Omit '{TenantKeys.Prefix}' and the tenant."
                );
        }

        return (Classes.Of(key.Span), Caller.Key) switch
        {
            (KeyClass.Shared, not null) when isWrite => throw Refusal(
                $"The key '{key}' of app '{App}' is shared, so a tenant can only read it. Change it in a "
                    + "function with [AcrossTenants], or in TenantScope.BeginAcross()."
            ),
            (KeyClass.Shared, _) => key,
            (_, null) => throw Refusal(NeedsTenant($"The key '{key}'")),
            (KeyClass.Private, _) => key.Span.IsEmpty ? key : Prefixed(key),
            // Tenants share the index state of named entities. The progress of a build names any of them.
            _ when IsOwn(key.Span)
                    || (
                        DerivedKeys.IsPerPartition(key.Span)
                        && (maintainsIndexes || !isWrite)
                        && !key.Span.EndsWith("/.build"u8)
                    ) => key,
            _ => throw Refusal(
                $"The key '{key}' of app '{App}' does not belong to the tenant "
                    + $"'{PartitionKeyText.Display(Caller.Key!)}'; expected that tenant in the key."
            ),
        };
    }

    /// <summary>Returns a stored key as the caller names it. Null if the key is hidden.</summary>
    public KvKey? ToLocal(KvKey stored) =>
        Caller.IsAcross ? stored
        : Caller.Key is not null && stored.Span.StartsWith(Prefix)
            ? new KvKey(stored.Utf8[Prefix.Length..])
        : Classes.Of(stored.Span) == KeyClass.Shared || IsOwn(stored.Span) ? stored
        : default(KvKey?);

    public KvKey Prefixed(KvKey key) =>
        Caller.Key is { } tenant ? new(TenantKeys.Stored(tenant, key.Span)) : key;

    /// <summary>Returns whether a stored key belongs to the caller's tenant.</summary>
    public bool IsOwn(ReadOnlySpan<byte> stored) =>
        Caller.Key is { } tenant && Ascii.Equals(Layouts.Declared.ValueIn(stored), tenant);

    /// <summary>Returns the class of an entity type. Throws if the caller cannot read the type.</summary>
    public KeyClass DemandEntities(KeyPattern pattern, string type) =>
        (Classes.Of(pattern), Caller) switch
        {
            (null, _) => throw Refusal(
                $"Only some keys '{pattern}' of {type} are shared or partitioned; expected all or none."
            ),
            (KeyClass.Private, { Key: null }) or (KeyClass.Named, { Key: null, IsAcross: false }) =>
                throw Refusal(NeedsTenant($"Each {type}")),
            ({ } kind, _) => kind,
        };

    public string NeedsTenant(string subject) =>
        $"{subject} of app '{App}' belongs to a tenant, but the calling code has no tenant. Call "
        + "TenantScope.Begin(tenant), or declare the data with Share in UseTenants.";

    /// <summary>Describes a stored key that no tenant would find.</summary>
    public string Unreachable(ReadOnlySpan<byte> key) =>
        PartitionRule.OfTenants.Pattern.Matches(key)
            ? $"The key {KeyText.Format(key)} is shared or names its tenant; expected no prefix."
            : NeedsTenant($"The key {KeyText.Format(key)}");

    public Exception Refusal(string message) =>
        IsOfRun
            ? new InvocationRefusedException(InvocationStatus.PermissionDenied, message)
            : new InvalidOperationException(message);
}
