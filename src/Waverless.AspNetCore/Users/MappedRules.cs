using System.Security.Claims;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Endpoints;
using Waverless.Hosting;
using Waverless.Hosting.Views;
using Waverless.Invocations;
using Waverless.Nodes;
using Waverless.Tenancy;

namespace Waverless.AspNetCore.Users;

/// <summary>Gives host code the rules of <c>MapWaverless()</c>, or else those of the configuration.</summary>
internal sealed class MappedRules(IServiceProvider services) : IUserAuthorization
{
    private readonly List<FunctionRules> _mapped = [];
    private readonly Lazy<FunctionRules> _configured = new(() =>
    {
        var options = HttpSettings.Read(services, null);
        return new(services, options, new(services, options));
    });

    /// <summary>Identifies the users of requests that do not address a function.</summary>
    public CallerIdentity Callers =>
        (_mapped is [var first, ..] ? first : _configured.Value).Callers;

    public string? OwnerOf(ClaimsPrincipal user) =>
        new UserCaller(user, null).Identify(Callers.OwnerOfWork);

    public void Add(FunctionRules rules) => _mapped.Add(rules);

    /// <summary>Null if the host has no tenants.</summary>
    public TenantSettings? Tenants { get; } = services.GetService<TenantSettings>();

    public OpenCalls OpenCalls => services.GetRequiredService<OpenCalls>();

    public bool IsRoot(IServiceProvider scope) =>
        services.GetRequiredService<HostContainer>().IsRoot(scope);

    public AsyncServiceScope CreateScope() => services.CreateAsyncScope();

    /// <summary>Waits until the node is ready, and returns the rules.</summary>
    /// <exception cref="InvocationRefusedException">The rules are not known.</exception>
    public async ValueTask<FunctionRules> OpenAsync(CancellationToken ct)
    {
        try
        {
            await services.GetRequiredService<Node>().Readiness.EnsureOpen().WaitAsync(ct);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw new InvocationRefusedException(
                ct.IsCancellationRequested
                    ? InvocationStatus.Cancelled
                    : InvocationStatus.Unavailable,
                $"The node is not ready: {failure.Message}"
            );
        }

        return _mapped switch
        {
            [] => _configured.Value,
            [var only] => only,
            _ => throw new InvocationRefusedException(
                InvocationStatus.NotCallable,
                "Calls for users need one set of policies, but MapWaverless() was called several times."
            ),
        };
    }

    public async Task AuthorizeAsync(InvocationRequest request, CancellationToken ct)
    {
        var target = (await OpenAsync(ct)).Get(request.Function);
        var caller = new UserCaller(request.User!, null);
        await using var scope = CreateScope();
        var http = caller.CreateContext(target, scope.ServiceProvider, ct);
        var (input, _) = RequestInput.Split(request);
        http.Request.QueryString = new($"?{input.Query}");
        foreach (var (name, value) in input.Values?.Headers ?? [])
        {
            http.Request.Headers[name] = value;
        }

        // A typed client passes route values in the query string.
        foreach (var name in target.Pattern.Parameters.Select(one => one.Name))
        {
            http.Request.RouteValues[name] = http.Request.Query[name] is [var first, ..]
                ? first
                : null;
        }

        _ = await target.AuthorizeAsync(caller, http) ?? throw target.Denied();
    }
}
