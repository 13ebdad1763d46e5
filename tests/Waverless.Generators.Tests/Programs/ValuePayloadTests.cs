namespace Waverless.Generators.Programs;

public sealed class ValuePayloadTests
{
    [Theory]
    [InlineData("int", "7")]
    [InlineData("int?", "null")]
    [InlineData("decimal", "1.5m")]
    [InlineData("DayOfWeek", "DayOfWeek.Friday")]
    [InlineData("Guid", "Guid.NewGuid()")]
    [InlineData("DateOnly", "new DateOnly(2020, 1, 2)")]
    [InlineData("long[]", "new[] { 1L, 2L }")]
    public async Task A_value_reaches_a_job_and_a_workflow_without_a_JSON_context(
        string type,
        string value
    )
    {
        var program = new UserProgram(
            $$"""
            using System.Text.Json;

            [FunctionClient(typeof(Shop))] public partial class ShopClient;

            [Functions('shop')]
            public static class Shop
            {
                public static readonly List<string> Seen = [];

                [QueueTrigger] public static {{type}} Confirm({{type}} order) => See(order);
                [Job] public static void Ship({{type}} order) => See(order);
                [Workflow] public static Task<{{type}}> Pay(WorkflowContext flow, {{type}} order) =>
                    flow.Step('see', () => Task.FromResult(See(order)));

                static T See<T>(T value)
                {
                    lock (Seen) Seen.Add(JsonSerializer.Serialize(value));
                    return value;
                }
            }

            public static class Entry
            {
                public static async Task<List<string>> RunAsync()
                {
                    {{type}} value = {{value}};
                    await using var host = await WaverlessTestHost.StartAsync(w => w.AddGeneratedFunctions());
                    using var scope = host.Services.CreateScope();
                    var jobs = scope.ServiceProvider.GetRequiredService<IJobs>();
                    var client = scope.ServiceProvider.GetRequiredService<ShopClient>();
                    await jobs.EnqueueJsonAsync('shop/confirm', value);
                    await jobs.EnqueueAsync(ShopJobs.Ship(value));
                    await client.EnqueueConfirmJobAsync(value);
                    await client.StartPayAsync(value);
                    await host.RunUntilIdleAsync();
                    return [JsonSerializer.Serialize(value), .. Shop.Seen];
                }
            }
            """
        );

        var seen = await program.Load<Func<Task<List<string>>>>("RunAsync")();

        Assert.Equal(Enumerable.Repeat(seen[0], 5), seen);
    }

    [Fact]
    public void A_value_of_a_request_still_comes_from_the_query_string()
    {
        var compiled = Compiled.Of(
            """[Functions("a")] class C { [HttpTrigger, QueueTrigger] public void F(int id) { } }"""
        );

        Assert.Contains(".ReadsQuery()", compiled.Files["GeneratedC.g.cs"]);
        Assert.DoesNotContain("JsonSerializerOptions", compiled.Files["GeneratedC.g.cs"]);
    }
}
