using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore;

/// <summary>Released routes and parameters must not be removed, because clients use them.</summary>
public sealed partial class ReleasedRoutesTests
{
    [Fact]
    public async Task Released_routes_still_exist()
    {
        await using var node = await WebNode.StartAsync(_ => { });
        var routes = node
            .Services.GetRequiredService<EndpointDataSource>()
            .Endpoints.OfType<RouteEndpoint>()
            .SelectMany(route =>
                route
                    .Metadata.GetOrderedMetadata<IHttpMethodMetadata>()
                    .SelectMany(methods => methods.HttpMethods)
                    .DefaultIfEmpty("ANY")
                    .Select(method => $"{method} {route.RoutePattern.RawText}")
            );
        ReleasedList.Verify("routes.txt", routes);
    }

    [Fact]
    public async Task Released_management_operations_still_exist()
    {
        var description = await File.ReadAllTextAsync(
            Path.Combine(AppContext.BaseDirectory, "Management", "Api", "management.api"),
            TestContext.Current.CancellationToken
        );
        var operations =
            from Match operation in Operation().Matches(description)
            from line in operation
                .Groups[2]
                .Value.Split('&')
                .Select(parameter => $"{operation.Groups[1].Value} {parameter}".TrimEnd())
                .Append(operation.Groups[1].Value)
            select line;
        ReleasedList.Verify("operations.txt", operations);
    }

    [GeneratedRegex(@"^((?:GET|POST|PUT|DELETE) \S+)(?: \?(\S+))?", RegexOptions.Multiline)]
    private static partial Regex Operation();
}
