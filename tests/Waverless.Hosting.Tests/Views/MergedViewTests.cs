using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Waverless.Cluster;
using Waverless.Cluster.Views;
using Waverless.Hosting.Api;

namespace Waverless.Hosting.Views;

/// <summary>Reports of several nodes, which can have other versions, are merged.</summary>
public sealed class MergedViewTests
{
    // Merging does not use the node.
    private static readonly AppsView Apps = new(null!, null!, null);

    [Fact]
    public void Merging_sums_the_counts_of_an_app_and_keeps_its_other_fields_once()
    {
        var merged = Merge(
            Apps,
            "",
            """
{"apps":[
  {"app":"shop","version":"v","backlog":3,"functions":2,"unknown":{"x":[1]},
   "runs":{"invocations":3,"failures":1,"coldStarts":1,"ratePerSecond":0.5}}]}
""",
            """
{"apps":[
  {"app":"shop","version":"v","backlog":4,"functions":2,
   "runs":{"invocations":5,"failures":0,"coldStarts":2,"ratePerSecond":0.25}},
  {"app":"bank","version":"w"}]}
"""
        );
        Assert.Equal(
            """
{"apps":[{"app":"bank","version":"w","runtime":"","invocations":0,"failures":0,
"coldStarts":0,"ratePerSecond":0,"backlog":0,"deadLetters":0,"functions":0},
{"app":"shop","version":"v","runtime":"","invocations":8,"failures":1,
"coldStarts":3,"ratePerSecond":0.75,"backlog":7,"deadLetters":0,"functions":2}]}
""".ReplaceLineEndings(""),
            Encoding.UTF8.GetString(merged.Json.Span)
        );
    }

    [Theory]
    [InlineData("""{"apps":[{"app":"b"},{"app":"d"}]}""", "b")]
    [InlineData("{}", "c")]
    public void A_merged_page_stops_at_the_limit_and_returns_a_continuation(
        string other,
        string last
    )
    {
        var page = Merge(Apps, "2", """{"apps":[{"app":"a"},{"app":"c"}],"next":"c"}""", other)
            .Read<AppList>();
        Assert.Equal(["a", last], page.Apps.Select(app => app.App));
        Assert.Equal(last, page.Next);
    }

    [Fact]
    public void A_function_is_long_if_any_node_has_measured_long_runs()
    {
        var merged = Merge(
            new FunctionsView(null!),
            "",
            """{"functions":[{"function":"a/f","character":{"runMs":80,"isLong":false}}]}""",
            """{"functions":[{"function":"a/f","character":{"runMs":80,"isLong":true}}]}"""
        );
        Assert.Equal(
            new(80, 0, true),
            Assert.Single(merged.Read<FunctionList>().Functions).Character
        );
    }

    [Fact]
    public void Missing_lists_of_an_app_are_merged_as_empty()
    {
        var app = Merge(new AppView(null!, null!), "", """{"app":"shop"}""").Read<AppDetail>();
        Assert.Equal(("shop", 0, 0), (app.App, app.Functions.Length, app.Versions.Length));
    }

    [Fact]
    public void Every_record_can_be_read_without_its_members()
    {
        var records =
            from attribute in typeof(ApiJsonContext).CustomAttributes
            where attribute.AttributeType == typeof(JsonSerializableAttribute)
            select ApiJson.ContractOf((Type)attribute.ConstructorArguments[0].Value!);
        Assert.NotEmpty(records);
        Assert.Empty(
            from contract in records
            // The bodies of requests can refuse unknown members, because they do not travel between nodes.
            let isStrict = contract.Type.IsDefined(
                typeof(JsonUnmappedMemberHandlingAttribute),
                false
            )
            let read = JsonSerializer.Deserialize(isStrict ? "{}" : """{"unknown":1}""", contract)
            from member in contract.Properties
            where !member.IsGetNullable && member.Get!(read) is null
            select $"{contract.Type}.{member.Name}"
        );
    }

    private static ViewResponse Merge(IMergedView view, string limit, params string[] reports)
    {
        var results = reports.Select(
            (json, i) => (new NodeId((uint)i + 1), new ViewResponse(Encoding.UTF8.GetBytes(json)))
        );
        return view.Merge([.. results], ViewQuery.Empty.With("limit", limit), silent: null);
    }
}
