using System.Text.RegularExpressions;

namespace Waverless.AspNetCore.Management.Api;

/// <summary>Parses <c>management.api</c>.</summary>
internal sealed partial class ApiDescription
{
    private const string Root = "/_waverless/api/v1/";

    private ApiDescription(string[] lines)
    {
        Operations =
        [
            .. lines
                .Select((line, i) => (Match: Route().Match(line), i))
                .Where(route => route.Match.Success)
                .Select(route => Read(route.Match, lines[route.i + 1], lines[route.i + 2])),
        ];
    }

    public static ApiDescription Instance { get; } =
        new(
            File.ReadAllLines(
                Path.Combine(AppContext.BaseDirectory, "Management", "Api", "management.api")
            )
        );

    public IReadOnlyList<ApiOperation> Operations { get; }

    private static ApiOperation Read(Match route, string summary, string response)
    {
        var path = route.Groups["path"].Value;
        var (query, role) = (route.Groups["query"], route.Groups["role"]);
        Assert.StartsWith("  -> ", response, StringComparison.Ordinal);
        return new ApiOperation(
            route.Groups["method"].Value,
            path.StartsWith('/') ? path : Root + path,
            query.Success ? query.Value.Split('&') : [],
            role.Success ? Enum.Parse<ManagementRole>(role.Value, ignoreCase: true)
                : route.Groups["method"].Value == "GET" ? ManagementRole.View
                : ManagementRole.Operate,
            route.Groups["body"] is { Success: true } body ? body.Value : null,
            summary.Trim(),
            response["  -> ".Length..]
        );
    }

    [GeneratedRegex(
        @"^(?<method>GET|POST|PUT|DELETE) (?<path>\S+)( \?(?<query>\S+))?"
            + @"( \[(?<role>\w+)\])?( <- (?<body>\w+))?$"
    )]
    private static partial Regex Route();
}
