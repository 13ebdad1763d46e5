using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Functions;
using Waverless.Hosting.Views;
using Waverless.Jobs;
using Waverless.Workflows;

namespace Waverless.AspNetCore.Management;

public sealed class EnumNameTests
{
    [Theory]
    [InlineData("{'day':1,'id':9007199254740993}", "{'day':'Monday','id':9007199254740993}")]
    [InlineData("{'Next':{'Day':2},'other':1}", "{'Next':{'Day':'Tuesday'},'other':1}")]
    [InlineData("{'days':{'a':[0,null,9,1.5]}}", "{'days':{'a':['Sunday',null,9,1.5]}}")]
    [InlineData("{'$type':1,'share':5}", "{'$type':1,'share':'Read, Delete'}")]
    [InlineData("{'day':'***','id':1,'share':1}", "")]
    [InlineData("{'day':1", "")]
    public void Only_the_named_numbers_of_declared_enums_are_replaced(string json, string expected)
    {
        var named = EnumNames.Apply(
            Encoding.UTF8.GetBytes(json.Replace('\'', '"')),
            JsonSerializerOptions.Web.GetTypeInfo(typeof(Plan))
        );

        Assert.Equal(expected.Replace('\'', '"'), Encoding.UTF8.GetString(named ?? []));
    }

    [FullRunFact]
    [ExpectsLog(Faults.Functions)]
    public async Task Inputs_and_results_have_a_masked_copy_with_names()
    {
        const string Named = """{"day":"Monday","secret":"***"}""";
        await using var node = await WebNode.StartAsync(w =>
            w.AddFunction(
                    "app/echo",
                    (Visit visit) => Task.FromResult(visit),
                    f => f.OnMessage().Rpc()
                )
                .AddFunction(
                    "app/fail",
                    string (Visit visit) => throw new IOException("no"),
                    f => f.OnMessage().Retry(attempts: 1)
                )
                .AddWorkflow<Visit, Visit?>(
                    "app/flow",
                    async (flow, visit) => await flow.Call<Visit>("app/echo", visit)
                )
        );
        var (workflows, jobs) = (
            node.Services.GetRequiredService<IWorkflows>(),
            node.Services.GetRequiredService<IJobs>()
        );
        ReadOnlyMemory<byte> input = """{"day":1,"secret":5}"""u8.ToArray();
        var id = await workflows.StartAsync("app/flow", input);
        await workflows.WaitAsync("app/flow", id);
        var job = await jobs.EnqueueAsync("app/echo", input);
        await jobs.WaitAsync(job);
        await jobs.EnqueueAsync("app/fail", input);

        var workflow = await GetAsync(node, $"workflows/app/flow/{id}");
        var run = await FirstAsync("invocations", "?function=app/echo", "invocations");
        JsonNode?[] copies =
        [
            workflow["namedResult"],
            workflow["history"]![0]!["namedInput"],
            workflow["history"]![1]!["namedInput"],
            workflow["history"]![1]!["namedResult"],
            (await GetAsync(node, $"jobs/{job}"))["namedResult"],
            run["namedInput"],
            run["namedOutput"],
            (await FirstAsync("dead-letters", "", "deadLetters"))["namedPayload"],
        ];
        Assert.All(copies, copy => Assert.Equal(Named, $"{copy}"));
        Assert.Equal(1, (int)workflow["history"]![0]!["input"]!["day"]!);

        async Task<JsonNode> FirstAsync(string path, string query, string list)
        {
            var page = await Eventually.ReadAsync(
                () => GetAsync(node, path + query),
                found => found[list]!.AsArray().Count > 0
            );
            return await GetAsync(node, $"{path}/{page[list]![0]!["id"]}");
        }
    }

    [FullRunFact]
    [ExpectsLog(Faults.Functions)]
    public async Task An_entity_has_names_beside_its_unchanged_value()
    {
        await using var node = await WebNode.StartAsync(Depot.AddTo);
        await Depot.FillAsync(node.Services);

        var tour = (await GetAsync(node, "entities/depot/Tour?tenant=acme"))["entities"]![0]!;

        Assert.Equal(5, (int)tour["value"]!["day"]!);
        Assert.Contains("\"day\":\"Friday\"", $"{tour["namedValue"]}");
    }

    private static async Task<JsonNode> GetAsync(WebNode node, string path) =>
        JsonNode.Parse(await node.Client.GetStringAsync("/_waverless/api/v1/" + path))!;

    public sealed record Visit(DayOfWeek Day, [property: Sensitive] DayOfWeek Secret);

    [JsonDerivedType(typeof(SharedPlan), 1)]
    public abstract record Plan(
        DayOfWeek Day,
        long Id,
        Plan? Next,
        Dictionary<string, DayOfWeek?[]>? Days
    );

    public sealed record SharedPlan(FileShare Share) : Plan(default, 0, null, null);
}
