using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Mvc.Abstractions;
using Microsoft.AspNetCore.Mvc.ApiExplorer;
using Microsoft.AspNetCore.Mvc.Infrastructure;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Primitives;
using Waverless.AspNetCore.Functions;
using Waverless.Hosting;
using Waverless.Nodes;

namespace Waverless.AspNetCore.Endpoints;

/// <summary>
/// Adds the routes and methods of uploaded apps to the host's API descriptions, and makes ASP.NET Core
/// create the descriptions again after a deployment.
/// </summary>
internal sealed class UploadedAppDescriptions(IServiceProvider services)
    : IApiDescriptionProvider,
        IActionDescriptorChangeProvider
{
    private ConfigurationReloadToken _changed = new();
    private int _isWatching;

    public int Order => 0;

    public IChangeToken GetChangeToken() => _changed;

    [SuppressMessage("Usage", "VSTHRD002", Justification = "The interface is synchronous.")]
    public void OnProvidersExecuting(ApiDescriptionProviderContext context)
    {
        if (DesignTime.IsOn(services))
        {
            // Some tools start no hosted services, so the apps may not be deployed yet.
            services.GetRequiredService<NodeStart>().OpenAsync(default).GetAwaiter().GetResult();
        }

        var catalog = services.GetRequiredService<Node>().Catalog;

        // Subscribe only now, so that deployments cost nothing in a host that does not describe its API.
        if (Interlocked.Exchange(ref _isWatching, 1) == 0)
        {
            catalog.Changed += _ => Interlocked.Exchange(ref _changed, new()).OnReload();
        }

        var prefixes =
            from endpoint in services
                .GetRequiredService<EndpointDataSource>()
                .Endpoints.OfType<RouteEndpoint>()
            where
                endpoint
                    .Metadata.GetMetadata<IExcludeFromDescriptionMetadata>()
                    ?.ExcludeFromDescription != true
            where endpoint.DisplayName == FunctionRoutes.NameOf(FunctionRoutes.Pattern)
            select endpoint.RoutePattern.RawText![..^FunctionRoutes.Pattern.Length];
        var descriptions =
            from prefix in prefixes
            from app in catalog.Current.Apps.Values
            where app.Version.Package.Files.Count > 0
            from function in app.Functions.Values
            from trigger in function.Manifest.Http
            select (
                function.Manifest,
                new ApiDescription
                {
                    HttpMethod = trigger.Method,
                    RelativePath = $"{prefix}/{function.Address}".TrimStart('/'),
                    ActionDescriptor = new ActionDescriptor
                    {
                        RouteValues = { ["controller"] = function.Address.App },
                        EndpointMetadata = [],
                    },
                }
            );
        foreach (var (function, description) in descriptions)
        {
            if (function.Split is not null)
            {
                foreach (var (status, text) in EndpointDescription.UploadResponses)
                {
                    description.SupportedResponseTypes.Add(
                        new() { StatusCode = status, Description = text }
                    );
                }
            }
            else if (!function.LimitedBy.IsEmpty)
            {
                description.SupportedResponseTypes.Add(new() { StatusCode = 200 });
                description.SupportedResponseTypes.Add(
                    new() { StatusCode = 429, Description = EndpointDescription.Throttled }
                );
            }

            context.Results.Add(description);
        }
    }

    public void OnProvidersExecuted(ApiDescriptionProviderContext context) { }
}
