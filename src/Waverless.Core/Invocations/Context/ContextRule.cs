using System.Diagnostics;
using System.Globalization;
using System.Security.Claims;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Compatibility;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Kv.Messages;

namespace Waverless.Invocations;

/// <summary>Decides which context new work gets. Thread-safe.</summary>
/// <remarks>
/// Work gets the context of its sender. The sender's service scope, the header hooks and the options of the
/// send replace single values, in this order.
/// </remarks>
internal sealed class ContextRule(Behaviors behaviors)
{
    private const int CallerCharsMax = 1024;

    /// <summary>The root services of the host. Null if the node has no host.</summary>
    public IServiceProvider? Services { get; init; }

    public CarriedServices? Carried { get; init; }

    /// <summary>Null if the host has not called <c>UseTenants</c>.</summary>
    public TenantSettings? Tenants { get; init; }

    /// <summary>The part of the calling code's context that decides the tenant. Runs no hooks.</summary>
    public WorkContext CompartmentContext =>
        Tenants is not null && AmbientContext.Current?.Inherited is { } context
            ? context.InCompartment(
                TenantSettings.Respell(context.Baggage.Compartment, Tenants.IdType)
            )
            : default;

    public HeaderHook[] Hooks { get; init; } = [];

    /// <summary>The cultures of a thread that has set none. Null to pass on no cultures.</summary>
    public (CultureInfo Formats, CultureInfo Texts)? HostCultures { get; init; }

    public FormatGate Formats { get; } = new();

    /// <summary>Whether the service scope of a sender contributes to the context.</summary>
    public bool ReadsScopes =>
        Hooks.Length > 0 || (Carried is not null && behaviors.PropagateContext);

    public bool HasCallers => behaviors.PropagateContext;

    /// <summary>Whether jobs belong to the user whose request has led to them.</summary>
    public bool HasOwners => behaviors is { PropagateContext: true, AuthorizeUsers: true };

    private bool HasTenants => behaviors.PropagateContext && Carried is { HasTenant: true };

    /// <summary>Sets the cultures of the calling asynchronous method.</summary>
    public static void ApplyCulture(Baggage baggage)
    {
        if (baggage[BaggageTag.Culture]?.Split(' ') is [var formats, var texts])
        {
            try
            {
                CultureInfo.CurrentCulture = CultureInfo.GetCultureInfo(formats);
                CultureInfo.CurrentUICulture = CultureInfo.GetCultureInfo(texts);
            }
            catch (CultureNotFoundException)
            {
                // A host with InvariantGlobalization has chosen to run without cultures.
            }
        }
    }

    /// <summary>Returns the context of work that code starts through a service of the host.</summary>
    /// <param name="scope">The scope that has provided the service. Null for the root.</param>
    /// <param name="user">The user that the sender has named. Null for the user of the request.</param>
    /// <param name="hasOwner">Whether the work names its owner itself.</param>
    public WorkContext OfHost(
        IServiceProvider? scope,
        ClaimsPrincipal? user = null,
        bool hasOwner = false
    )
    {
        var ambient = AmbientContext.Current;
        var context = Tenants is null
            ? Narrow(ambient?.Inherited ?? default, "An injected service")
            : CompartmentContext;
        var baggage = context.Baggage;
        if (Tenants is null && baggage.Compartment is not null && ambient!.HasSelection)
        {
            throw new InvalidOperationException(
                "The calling code has a TenantScope, but the host has no tenants. Call UseTenants."
            );
        }

        if (HasCallers && (user ?? ambient?.Sender?.User?.Invoke()) is { } caller)
        {
            baggage = baggage.With(BaggageTag.Caller, IdOf(caller));
        }

        if (HasOwners && !hasOwner && OwnerOf(user, ambient?.Sender) is { } owner)
        {
            baggage = baggage.With(BaggageTag.Owner, owner);
        }

        if (HostCultures is var (formats, texts))
        {
            var names = (
                Formats: CultureInfo.CurrentCulture.Name,
                Texts: CultureInfo.CurrentUICulture.Name
            );
            baggage =
                names == (formats.Name, texts.Name)
                    ? baggage
                    : baggage.With(BaggageTag.Culture, $"{names.Formats} {names.Texts}");
        }

        return WithFormat(context) with
        {
            Trace = Activity.Current is { } activity ? TraceRef.From(activity.Context) : default,
            Baggage = ReadsScopes ? Read(baggage, ambient?.Sender?.Scope(), scope) : baggage,
        };
    }

    /// <summary>Returns the tenant of code that reads through a service of the host, or null.</summary>
    public string? TenantOfHost(IServiceProvider? scope)
    {
        var ambient = AmbientContext.Current;
        return HasTenants
            ? Read(
                ambient?.Inherited.Baggage ?? default,
                ambient?.Sender?.Scope(),
                scope,
                runsHooks: false
            ).Tenant
            : null;
    }

    /// <summary>Returns the <see cref="Idempotency.RecordScope.Tenant"/> of an idempotency key.</summary>
    public string? TenantOfKey(Baggage sender)
    {
        if (Tenants is not null)
        {
            // The same text as for CarryScoped, whose records therefore stay valid.
            return Uri.EscapeDataString(FairnessKeys.Of(sender.Compartment) ?? "");
        }

        if (behaviors.PropagateContext)
        {
            return sender.Tenant ?? (HasTenants ? "" : null);
        }

        if (sender.Tenant is not null)
        {
            behaviors.Traps.Report(
                nameof(Behaviors.PropagateContext),
                "The tenant of CarryScoped() does not separate idempotency keys."
            );
        }

        return null;
    }

    /// <summary>Returns the values that a request to a function names itself.</summary>
    public Baggage OfRequest(IServiceProvider? scope, ClaimsPrincipal? user) =>
        default(Baggage)
            .With(BaggageTag.Scoped, scope is null ? null : Carried?.Read(scope))
            .With(BaggageTag.Caller, user is null ? null : IdOf(user));

    /// <summary>Returns a call with the context of the calling code.</summary>
    /// <exception cref="ArgumentException">The headers exceed a limit.</exception>
    public InvocationRequest Apply(InvocationRequest request, IServiceProvider? scope)
    {
        var key = behaviors.PropagateContext ? request.PartitionKey : null;
        if (
            request.Hops > 0
            || ForUser(OfHost(scope, request.User, request.Baggage.Owner is not null), request)
                .WithLongKey(key)
                is not { IsEmpty: false } sender
        )
        {
            return request;
        }

        var baggage = request.Context.Baggage.Over(sender.Baggage);
        return baggage.NeedsTags && Baggage.FindError(baggage.Headers) is { } error
            ? throw new ArgumentException(error, nameof(request))
            : request.With(sender.Named(request.FairnessKey) with { Baggage = baggage });
    }

    /// <summary>Adds the values of the sender's scopes, of which either can be null.</summary>
    public Baggage Read(
        Baggage baggage,
        IServiceProvider? outer,
        IServiceProvider? inner = null,
        bool runsHooks = true
    )
    {
        try
        {
            foreach (
                var scope in (ReadOnlySpan<IServiceProvider?>)[outer, inner == outer ? null : inner]
            )
            {
                if (scope is not null && Carried is not null && behaviors.PropagateContext)
                {
                    baggage = baggage.With(BaggageTag.Scoped, Carried.Read(scope, baggage.Scoped));
                }
            }

            return Hooks.Length == 0 || !runsHooks ? baggage : RunHooks(baggage, inner ?? outer);
        }
        catch (ObjectDisposedException failure)
        {
            throw new InvalidOperationException(
                "The work was not started, because the service scope of its sender is disposed. "
                    + "Await the call before the scope ends, or resolve the service from a new scope.",
                failure
            );
        }
    }

    /// <summary>Removes the values of <c>CarryScoped</c> where release 1.1.0 did not pass them on.</summary>
    public WorkContext Narrow(in WorkContext context, string receiver)
    {
        if (behaviors.PropagateContext || context.Baggage.Scoped is null)
        {
            return context;
        }

        behaviors.Traps.Report(
            nameof(Behaviors.PropagateContext),
            $"{receiver} has dropped the values of CarryScoped()."
        );
        return context with { Baggage = context.Baggage.With(BaggageTag.Scoped, null) };
    }

    /// <summary>Selects the form in which the records of a context are stored.</summary>
    public WorkContext WithFormat(in WorkContext context) =>
        context with
        {
            PrefersTags = behaviors.PropagateContext && Formats.Oldest is null,
        };

    private static string? IdOf(ClaimsPrincipal user) =>
        user
            .Identities.Where(one => one.IsAuthenticated)
            .Select(one =>
                (one.FindFirst("sub") ?? one.FindFirst(ClaimTypes.NameIdentifier))?.Value
                ?? one.Name
            )
            .FirstOrDefault(id => id is { Length: > 0 })
            is var found
        && found?.Length > CallerCharsMax
            ? throw new InvalidOperationException(
                $"The id of the user has {found.Length} characters; expected at most {CallerCharsMax}. "
                    + "Give the user a shorter claim 'sub'."
            )
            : found;

    // The tenant of an HTTP request is already that of the calling code.
    private WorkContext ForUser(in WorkContext sender, InvocationRequest request) =>
        Tenants?.Source?.Claim is not null
        && request is { User: { } user, Trigger: not TriggerKind.Http }
            ? sender.InCompartment(
                TenantRule.ForUser(Tenants.OfUser(user), sender.Baggage.Compartment)
            ) with
            {
                Access = CompartmentAccess.Denied,
            }
            : sender;

    private string? OwnerOf(ClaimsPrincipal? named, AmbientSender? sender) =>
        named is null || named == sender?.User?.Invoke()
            ? sender?.Owner?.Invoke()
            : Services?.GetService<JobOwners>()?.Of(named);

    private Baggage RunHooks(Baggage baggage, IServiceProvider? scope)
    {
        if (scope is null)
        {
            using var own = Services!.CreateScope();
            Carried?.Write(own.ServiceProvider, baggage.Scoped);
            return RunHooks(baggage, own.ServiceProvider);
        }

        var headers = baggage.CopyHeaders();
        foreach (var hook in Hooks)
        {
            hook.Run(scope, headers);
        }

        return baggage.WithHeaders(headers);
    }
}

/// <summary>Changes the headers of work that a sender starts.</summary>
internal sealed record HeaderHook(Action<IServiceProvider, IDictionary<string, string>> Run);

/// <summary>Returns the owner of the jobs of a user without a request. Null if there is none.</summary>
internal sealed record JobOwners(Func<ClaimsPrincipal, string?> Of);

/// <summary>A service of the host that starts work.</summary>
internal abstract class WorkSender
{
    /// <summary>The scope that has provided this instance. Null for the root.</summary>
    protected IServiceProvider? Scope { get; private set; }

    /// <summary>Returns a copy that passes on the values of a scope.</summary>
    public virtual WorkSender In(IServiceProvider? scope)
    {
        var copy = (WorkSender)MemberwiseClone();
        copy.Scope = scope;
        return copy;
    }
}
