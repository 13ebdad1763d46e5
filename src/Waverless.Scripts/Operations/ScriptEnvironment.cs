using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Waverless.Apps;
using Waverless.Entities.Maintenance;
using Waverless.Entities.Storing;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Scripts.Grants;
using Waverless.Serialization;
using Waverless.Wasm.Settings;

namespace Waverless.Scripts.Operations;

/// <summary>What the calls of one app version share, created on first use. Thread-safe.</summary>
internal sealed class ScriptEnvironment(
    string app,
    IServiceProvider services,
    TimeProvider time,
    SecretMask? secrets
)
{
    private int _abandoned;

    public IServiceProvider Services => services;

    public TimeProvider Time => time;

    public AppSettings Settings => field ??= new(app, services, secrets);

    public BacklogGuard Backlog => field ??= services.GetRequiredService<BacklogGuard>();

    public GrantCatalog Catalog => field ??= GrantCatalog.Of(services);

    public GrantSet Grants => field ??= Catalog.For(app);

    public ScriptPermissions Permissions =>
        field ??= services.GetRequiredService<IOptions<ScriptPermissions>>().Value;

    /// <summary>Number of grants that still run after their invocation has ended.</summary>
    public ref int Abandoned => ref _abandoned;

    private EntityCatalog Entities => field ??= services.GetService<EntityCatalog>() ?? new();

    /// <summary>Adds the types of numbers to an entity that was stored without them.</summary>
    public ReadOnlyMemory<byte> MarkEntity(Invocation call, KvKey key, ReadOnlyMemory<byte> value)
    {
        if (
            call.App?.Traits.Script is not { IsTyped: true }
            || !QualifiedKey.TrySplit(key.Span, out var owner, out var local)
            || Entities.Find(owner.IsEmpty ? app : Encoding.UTF8.GetString(owner)) is not { } known
        )
        {
            return value;
        }

        var entry = new KvEntry(new(key.Utf8[^local.Length..]), value, 0);
        EntityKind? found = null;
        foreach (var kind in known.Kinds)
        {
            if (
                (found is null || kind.Version == EntityVersion.Of(value.Span))
                && kind.IsEntity(entry)
            )
            {
                found = kind;
            }
        }

        return found is null ? value : ScriptValues.ToScript(value, null, found.Contract);
    }
}
