using System.Security.Claims;
using Waverless.Events;

namespace Waverless.Flow;

/// <summary>The function or HTTP request that the calling code and its tasks belong to.</summary>
internal sealed class AmbientContext
{
    private static readonly AsyncLocal<AmbientContext?> Running = new();

    private readonly AmbientContext? _outer;
    private readonly AmbientContext _root;

    // Null for the context of an invocation or a request.
    private readonly string? _key;
    private AmbientTenant? _selected;
    private WorkContext _context;
    private AmbientSender? _sender;

    private AmbientContext(string? key, AmbientContext? outer) =>
        (_key, _outer, _root, _selected) = (key, outer, outer?._root ?? this, outer?._selected);

    /// <summary>Null if the calling code inherits nothing.</summary>
    public static AmbientContext? Current => Running.Value;

    public WorkContext Inherited
    {
        get
        {
            var tenant = Tenant;
            var context = _root._context.Named(_key) with
            {
                Baggage = Sender?.Baggage?.Invoke() ?? _root._context.Baggage,
                Access = tenant.Access,
            };
            return context.InTenant(tenant.Key);
        }
    }

    /// <summary>The tenant of the innermost selection, or else of the function or request.</summary>
    public AmbientTenant Tenant =>
        _selected
        ?? (
            Sender?.Tenant is { } ofRequest
                ? new(ofRequest(), TenantAccess.Denied)
                : new(_root._context.Baggage.Tenant, _root._context.Access)
        );

    /// <summary>Like <see cref="Tenant"/>, but reads no request and calls no code of the host.</summary>
    public string? KnownTenant =>
        _selected is { } scope ? scope.Key : _root._context.Baggage.Tenant;

    /// <summary>The tenant of the running function, whatever its code has selected.</summary>
    public string? OwnTenant => _root._context.Baggage.Tenant;

    public bool HasSelection => _selected is not null;

    /// <summary>The context of the invocation or request, without inner selections.</summary>
    public AmbientContext Root => _root;

    public AmbientSender? Sender => _root._sender;

    /// <summary>Key of the innermost <c>FairnessScope</c>. Null if there is none.</summary>
    public string? NamedKey => _key;

    /// <summary>Returns the current context if its sender is the invocation, or else null.</summary>
    public static AmbientContext? Of(ulong invocationId) =>
        Current is { } current && current.Sender?.InvocationId == invocationId ? current : null;

    public static AmbientContext BeginKey(string key) => Running.Value = new(key, Running.Value);

    /// <summary>Selects a tenant, whichever function has called the code.</summary>
    public static AmbientContext BeginUnchecked(AmbientTenant tenant) =>
        Running.Value = new(Current?._key, Current) { _selected = tenant };

    public static AmbientContext BeginWithoutTenant() =>
        BeginUnchecked(new(null, TenantAccess.Denied));

    /// <summary>Applies to the calling asynchronous method, and to the code that it calls.</summary>
    public static void Enter(in WorkContext context, AmbientSender? sender = null) =>
        Running.Value =
            context.IsEmpty && sender is null
                ? null
                : new(null, null) { _context = context, _sender = sender };

    /// <summary>Replaces the context and the sender, also for tasks that are still running.</summary>
    public static void Replace(in WorkContext context, AmbientSender? sender = null)
    {
        if (Running.Value?._root is { } root)
        {
            (root._context, root._sender) = (context, sender);
        }
    }

    /// <summary>Ends the function or request. Its remaining tasks cannot name a tenant.</summary>
    public static void End() =>
        Replace(
            Current?._root
                is { _context.Baggage.Tenant: not null }
                    or { _context.Access: TenantAccess.Denied }
                    or { _sender.Tenant: not null }
                ? new WorkContext { Access = TenantAccess.Denied }
                : default
        );

    /// <summary>Makes this context the current one again.</summary>
    public void Restore() => Running.Value = this;

    /// <summary>Ends this scope, also if a scope inside it is still open.</summary>
    public void EndWithInner()
    {
        for (var open = Current; open is not null; open = open._outer)
        {
            if (open == this)
            {
                Running.Value = _outer;
            }
        }
    }

    public void EndKey()
    {
        if (Running.Value == this)
        {
            Running.Value = _outer;
        }
    }
}

/// <summary>The tenant of the calling code.</summary>
/// <param name="Key">The tenant in the normal form of partition keys. Null if there is none.</param>
/// <param name="Access">The rights of the code if it has no tenant.</param>
internal readonly record struct AmbientTenant(string? Key, TenantAccess Access = default)
{
    /// <summary>The tenant as a selection has spelled it.</summary>
    public static AmbientTenant Current => AmbientContext.Current?.Tenant ?? default;

    public bool IsAcross => Access == TenantAccess.Across;
}

/// <summary>A running function or HTTP request, as a source of values for the work that it starts.</summary>
/// <param name="Scope">Returns the service scope.</param>
/// <param name="User">Returns the user of a request. Null for a function.</param>
/// <param name="Isolation">The execution context in which called functions begin. Null to share it.</param>
internal sealed record AmbientSender(
    Func<IServiceProvider?> Scope,
    Func<ClaimsPrincipal?>? User = null,
    ExecutionContext? Isolation = null
)
{
    /// <summary>Returns the owner of the jobs that a request starts. Null for a function.</summary>
    public Func<string?>? Owner { get; init; }

    /// <summary>Returns the tenant of a request in normal form. Null for a function.</summary>
    public Func<string?>? Tenant { get; init; }

    /// <summary>Returns the method and the route template of a request. Null for a function.</summary>
    public Func<string?>? Route { get; init; }

    /// <summary>0 for a request.</summary>
    public ulong InvocationId { get; init; }

    /// <summary>Returns the baggage of a function, which changes with the events of a batch.</summary>
    public Func<Baggage>? Baggage { get; init; }
}
