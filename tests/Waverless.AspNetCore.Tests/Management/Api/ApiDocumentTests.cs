using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.OpenApi;
using Waverless.AspNetCore.Hosts;
using Waverless.Cluster.Views;

namespace Waverless.AspNetCore.Management.Api;

/// <summary>The OpenAPI document lists exactly the existing routes.</summary>
public sealed class ApiDocumentTests
{
    private const string Root = "/_waverless/api/v1/";

    private static readonly string CheckedIn = Path.Combine(
        AppContext.BaseDirectory,
        "openapi.json"
    );

    [Fact]
    public async Task The_served_and_the_checked_in_document_match_the_api_description()
    {
        var made = ApiDocument.Create(ApiDescription.Instance);

        await using var node = await WebNode.StartAsync(_ => { });
        Assert.Equal(made, await node.Client.GetStringAsync(Root + "openapi.json"));
    }

    [Fact]
    public void The_document_is_valid_OpenApi_and_contains_every_operation()
    {
        var read = OpenApiDocument.Parse(File.ReadAllText(CheckedIn), "json");
        Assert.Empty(read.Diagnostic!.Errors);
        Assert.Equal(
            ApiDescription.Instance.Operations.Count,
            read.Document!.Paths.Sum(path => path.Value.Operations!.Count)
        );
    }

    [Fact]
    public async Task The_api_description_lists_every_route_and_public_view()
    {
        await using var node = await WebNode.StartAsync(_ => { });
        var routes = node
            .Services.GetRequiredService<EndpointDataSource>()
            .Endpoints.OfType<RouteEndpoint>()
            .Where(route => route.RoutePattern.RawText is { } path && IsManagement(path))
            .SelectMany(route =>
                // A route without methods only rejects the other methods.
                (route.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? []).Select(
                    method => $"{method} {route.RoutePattern.RawText}"
                )
            );
        var views = node
            .Services.GetServices<INodeView>()
            .Where(view => view.IsPublic)
            .Select(view =>
                $"GET {Root}{view.Name.Replace("/detail", "/{id}", StringComparison.Ordinal)}"
            );
        Assert.Equal(
            routes.Concat(views).Order(StringComparer.Ordinal),
            ApiDescription
                .Instance.Operations.Select(operation => operation.ToString())
                .Order(StringComparer.Ordinal)
        );
    }

    private static bool IsManagement(string path) =>
        (
            path.StartsWith(Root, StringComparison.Ordinal)
            && !path.Contains("**", StringComparison.Ordinal)
        ) || path.StartsWith("/appmgmt/", StringComparison.Ordinal);
}
