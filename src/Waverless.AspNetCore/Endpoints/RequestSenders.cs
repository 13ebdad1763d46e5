using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Net.Http.Headers;
using Waverless.AspNetCore.Tenancy;
using Waverless.AspNetCore.Users;
using Waverless.Compatibility;
using Waverless.Flow;
using Waverless.Hosting;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Endpoints;

/// <summary>Passes the scope and the user of each HTTP request to the work that the request starts.</summary>
internal sealed class RequestSenders : IStartupFilter
{
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) =>
        app =>
        {
            var services = app.ApplicationServices;
            var behaviors = services.GetRequiredService<Behaviors>();
            var isolation =
                behaviors.HideHttpContext && services.GetService<IHttpContextAccessor>() is not null
                    ? ContextServices.EmptyContext
                    : null;
            var hasUsers =
                behaviors.PropagateContext
                && services.GetService<IAuthenticationSchemeProvider>() is not null;
            if (
                isolation is not null
                || hasUsers
                || (behaviors.JoinServices && ContextServices.AreBound(services))
                || services.GetRequiredService<ContextRule>()
                    is { ReadsScopes: true }
                        or { HasOwners: true }
            )
            {
                var rules = services.GetRequiredService<MappedRules>();
                app.Use((http, rest) => RunAsync(http, rest, rules, isolation));
            }

            next(app);
        };

    private static async Task RunAsync(
        HttpContext http,
        RequestDelegate next,
        MappedRules rules,
        ExecutionContext? isolation
    )
    {
        if (rules.Tenants?.Source?.Header is { } header)
        {
            http.Response.Headers.Append(HeaderNames.Vary, header);
        }

        var sender = new AmbientSender(
            () => Read(http, rules, static (http, _) => http.RequestServices),
            () => CallerIdentity.UserOf(http),
            isolation
        )
        {
            Owner = () =>
                Read(http, rules, static (http, rules) => rules.Callers.OwnerOfWork(http)),
            Tenant = rules.Tenants is null
                ? null
                : () =>
                    Read(http, rules, static (http, rules) => rules.Tenants!.OfRequest(http).Key),
        };
        AmbientContext.Enter(default, sender);
        try
        {
            await next(http);
        }
        finally
        {
            // The server reuses the HttpContext for another request.
            if (!HubSenders.TryKeep(http, sender))
            {
                AmbientContext.End();
            }
        }
    }

    // A request can send from several threads, but HttpContext creates its scope and items without a lock.
    private static T Read<T>(
        HttpContext http,
        MappedRules rules,
        Func<HttpContext, MappedRules, T> read
    )
    {
        lock (http)
        {
            return read(http, rules);
        }
    }
}
