using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Net.Http.Headers;
using Waverless.AspNetCore.Users;
using Waverless.Flow;
using Waverless.Hosting;

namespace Waverless.AspNetCore.Endpoints;

/// <summary>Passes the scope and the user of each HTTP request to the work that the request starts.</summary>
internal sealed class RequestSenders : IStartupFilter
{
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) =>
        app =>
        {
            var services = app.ApplicationServices;
            var isolation = services.GetService<IHttpContextAccessor>() is null
                ? null
                : ContextServices.EmptyContext;
            var rules = services.GetRequiredService<MappedRules>();
            app.Use((http, rest) => RunAsync(http, rest, rules, isolation));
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

        var reader = new RequestReader(http, rules);
        var sender = reader.CreateSender(isolation);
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

            reader.Detach(AmbientContext.Current!.Sender);
        }
    }
}
