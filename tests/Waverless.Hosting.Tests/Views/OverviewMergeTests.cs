using System.Text;
using System.Text.Json;
using Waverless.Cluster;
using Waverless.Cluster.Views;
using Waverless.Hosting.Api;

namespace Waverless.Hosting.Views;

/// <summary>The overviews of several nodes are merged.</summary>
public sealed class OverviewMergeTests
{
    [Fact]
    public void Alerts_of_several_nodes_for_the_same_app_are_merged()
    {
        var merged = Merge(
            Answer(1, "1.0", Concern("dead_letters", "shop", 2)),
            Answer(2, "1.1", Concern("dead_letters", "shop", 3))
        );
        var concerns = merged.GetProperty("attention").EnumerateArray().ToList();
        Assert.Equal(["version_skew", "dead_letters"], concerns.Select(CodeOf));
        Assert.Equal(5, concerns[1].GetProperty("count").GetInt32());
        Assert.Equal(2, merged.GetProperty("backlog").GetInt32());
        Assert.Equal(3, merged.GetProperty("apps").GetInt32());
    }

    [Fact]
    public void Alerts_are_capped_with_errors_listed_first()
    {
        var many = Enumerable
            .Range(0, 2 * OverviewMerge.AlertsMax)
            .Select(i => Concern("dead_letters", $"app{i}", 1));
        var merged = Merge(Answer(1, "1.0", [.. many, Concern("failing", "last", 1, "error")]));
        var concerns = merged.GetProperty("attention").EnumerateArray().ToList();
        Assert.Equal(OverviewMerge.AlertsMax, concerns.Count);
        Assert.Equal("failing", CodeOf(concerns[0]));
    }

    [Fact]
    public void An_empty_store_alert_is_listed_before_failing_function_alerts()
    {
        var failing = Enumerable
            .Range(0, OverviewMerge.AlertsMax)
            .Select(i =>
                $$"""
                    {"severity":"error","code":"failing","text":"x",
                    "app":"shop","function":"shop/f{{i}}","count":1}
                    """
            );
        var lost = """{"severity":"error","code":"store_empty","text":"x","node":2}""";
        var merged = Merge(Answer(1, "1.0", [.. failing]), Answer(2, "1.0", lost));
        Assert.Equal("store_empty", CodeOf(merged.GetProperty("attention")[0]));
    }

    private static string? CodeOf(JsonElement concern) => concern.GetProperty("code").GetString();

    private static string Concern(
        string code,
        string app,
        int count,
        string severity = "warning"
    ) =>
        $$"""
            {"severity":"{{severity}}","code":"{{code}}","text":"x","app":"{{app}}","count":{{count}}}
            """;

    private static (NodeId, ViewResponse) Answer(
        uint node,
        string version,
        params string[] concerns
    ) =>
        (
            new NodeId(node),
            new(
                Encoding.UTF8.GetBytes(
                    $$"""
                    {"self":{"node":{{node}},"state":"alive","version":"{{version}}"},
                     "apps":3,"functionCount":4,"deadLetters":0,"parked":0,"backlog":1,
                     "window":{"invocations":0,"failures":0,"coldStarts":0},
                     "attention":[{{string.Join(',', concerns)}}]}
                    """
                )
            )
        );

    private static JsonElement Merge(params (NodeId, ViewResponse)[] responses)
    {
        var merge = new OverviewMerge(null, TimeProvider.System);
        var merged = ApiJson.ResponseOf(merge.Merge(new(responses)));
        return JsonDocument.Parse(merged.Json).RootElement;
    }
}
