using System.Text.Json;
using Waverless.Views;

namespace Waverless.Cluster.Views;

/// <summary>Data from several nodes about the same object is merged.</summary>
public sealed class MergedNamesTests
{
    [Fact]
    public void Counts_of_the_same_thing_are_added_and_the_rest_is_taken_once()
    {
        var merged = Merge(
            "",
            """
            {"apps":[
              {"app":"shop","version":"v","backlog":3,
               "runs":{"invocations":3,"failures":1,"coldStarts":1,"ratePerSecond":0.5}}]}
            """,
            """
            {"apps":[
              {"app":"shop","version":"v","backlog":4,
               "runs":{"invocations":5,"failures":0,"coldStarts":2,"ratePerSecond":0.25}},
              {"app":"bank","version":"w"}]}
            """
        );
        Assert.Equal(
            """
            {"apps":[{"app":"bank","version":"w"},{"app":"shop","version":"v","backlog":7,
            "invocations":8,"failures":1,"coldStarts":3,"ratePerSecond":0.75}]}
            """.ReplaceLineEndings(""),
            merged
        );
    }

    [Fact]
    public void A_page_ends_where_the_next_one_begins()
    {
        var merged = Merge(
            "2",
            """{"apps":[{"app":"a"},{"app":"c"}],"next":"c"}""",
            """{"apps":[{"app":"b"},{"app":"d"}]}"""
        );
        Assert.Equal("""{"apps":[{"app":"a"},{"app":"b"}],"next":"b"}""", merged);
    }

    private static string Merge(string limit, params string[] answers)
    {
        var told = answers.Select(
            (json, i) => (new NodeId((uint)i + 1), JsonDocument.Parse(json).RootElement)
        );
        var query = ViewQuery.Empty.With("limit", limit);
        var merged = ViewResponse.Of(json =>
            new MergedNames("apps", "app").Write([.. told], query, json)
        );
        return System.Text.Encoding.UTF8.GetString(merged.Json.Span);
    }
}
