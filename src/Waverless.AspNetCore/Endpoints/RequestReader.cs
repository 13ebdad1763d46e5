using System.Security.Claims;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.AspNetCore.Tenancy;
using Waverless.AspNetCore.Users;
using Waverless.Flow;

namespace Waverless.AspNetCore.Endpoints;

/// <summary>Reads the values of a request for the work that the request starts. Thread-safe.</summary>
/// <remarks>
/// A request can send from several threads, but <see cref="HttpContext"/> creates its scope and items without
/// a lock. A task can also still hold the sender when the server reuses the context for another request.
/// </remarks>
internal sealed class RequestReader(HttpContext http, MappedRules rules)
{
    private readonly Lock _lock = new();
    private AmbientSender? _successor;
    private bool _isDetached;

    public AmbientSender CreateSender(ExecutionContext? isolation) =>
        new(Scope, User, isolation)
        {
            Owner = Owner,
            Route = Route,
            Tenant = rules.Tenants is null ? null : Tenant,
        };

    /// <summary>Stops reading the request. Later reads go to the successor, which can be null.</summary>
    public void Detach(AmbientSender? successor)
    {
        using var locked = _lock.EnterScope();
        _successor = successor;
        _isDetached = true;
    }

    private IServiceProvider? Scope()
    {
        using var locked = _lock.EnterScope();
        return _isDetached ? _successor?.Scope() : http.RequestServices;
    }

    private ClaimsPrincipal? User()
    {
        using var locked = _lock.EnterScope();
        return _isDetached ? _successor?.User?.Invoke() : CallerIdentity.UserOf(http);
    }

    // The template has none of the values that the path can contain.
    private string? Route()
    {
        using var locked = _lock.EnterScope();
        if (_isDetached)
        {
            return null;
        }

        var route = (http.GetEndpoint() as RouteEndpoint)?.RoutePattern.RawText;
        return $"{http.Request.Method} {route}".TrimEnd();
    }

    private string? Owner()
    {
        using var locked = _lock.EnterScope();
        return _isDetached ? _successor?.Owner?.Invoke() : rules.Callers.OwnerOfWork(http);
    }

    private string? Tenant()
    {
        using var locked = _lock.EnterScope();
        return _isDetached ? _successor?.Tenant?.Invoke() : rules.Tenants!.OfRequest(http).Key;
    }
}
