using Waverless.Apps;
using Waverless.Nodes;
using Waverless.Views;

namespace Waverless.Hosting.Views;

/// <summary>View <c>functions</c>: the deployed functions with their statistics.</summary>
internal sealed class FunctionsView(Node node) : INodeView
{
    private static readonly MergedNames Merged = new("functions", "function");

    public string Name => "functions";

    public IViewMerge? Merge => Merged;

    public ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        if (ViewPage.Read(query, out var page) is { } refused)
        {
            return new(refused);
        }

        var (wanted, text) = (query["app"], query["text"]);
        var functions = node
            .Catalog.Current.Apps.Values.Where(app => wanted is null || app.Manifest.Name == wanted)
            .SelectMany(app => app.Functions.Values)
            .Where(function => Matches(function, text));
        return new(
            ViewResponse.Of(json =>
                page.Write(
                    json,
                    "functions",
                    functions,
                    function => function.Address.ToString(),
                    function => FunctionJson.Write(json, function, node)
                )
            )
        );
    }

    private static bool Matches(DeployedFunction function, string? text) =>
        text is null
        || function.Address.ToString().Contains(text, StringComparison.OrdinalIgnoreCase);
}
