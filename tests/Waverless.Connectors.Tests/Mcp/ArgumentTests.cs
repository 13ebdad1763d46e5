using System.ComponentModel.DataAnnotations;
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Connectors.Support;
using Waverless.Tools;

namespace Waverless.Connectors.Mcp;

public sealed class ArgumentTests
{
    [Theory]
    [InlineData("""{"n":1.0,"price":1e-07,"day":"Monday"}""", "1 0.0000001 Monday")]
    [InlineData("""{"n":1,"price":1.50,"day":6}""", "1 1.50 Saturday")]
    [InlineData("""{"n":1,"price":"1,5","day":1}""", "'price' has a comma")]
    [InlineData("""{"n":1,"price":1,"day":7}""", "'day' is not a value of DayOfWeek")]
    [InlineData("""{"n":1,"price":1e-40,"day":1}""", "1e-40")]
    [InlineData("""{"n":0,"price":1,"day":1}""", "between 1 and 10")]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public async Task A_call_and_a_job_read_and_refuse_the_same_arguments(
        string arguments,
        string expected
    )
    {
        await using var host = await WebHost.StartAsync(waverless =>
            waverless
                .AddFunction("a/call", Describe, f => f.AsTool(new()))
                .AddFunction("a/job", Describe, f => f.AsTool(new() { Task = ToolTask.Optional }))
                .Services.AddMcpServer()
                .WithWaverlessTools()
        );
        await using var ann = await WebHost.ConnectAsync(host.Url, "ann@acme", "2025-06-18");

        Assert.Contains(expected, (await ann.RunAsync("a_call", arguments)).Text());
        Assert.Contains(expected, (await ann.RunAsync("a_job", arguments)).Text());
    }

    [Fact]
    public async Task Validation_attributes_appear_in_the_schema_of_the_input_but_not_of_the_result()
    {
        await using var host = await WebHost.StartAsync(waverless =>
            waverless
                .AddFunction("a/f", Ship, f => f.AsTool(new()))
                .Services.AddMcpServer()
                .WithWaverlessTools()
        );
        await using var client = await WebHost.ConnectAsync(host.Url);

        var tool = Assert.Single(await client.ListToolsAsync());

        var schema = tool.JsonSchema.ToString();
        Assert.Contains("""{"type":"number","exclusiveMinimum":0}""", schema);
        Assert.Contains("""{"type":"string","enum":["red","blue"]}""", schema);
        Assert.Contains("""{"type":"string","maxLength":5,"pattern":"^(?:[a-z]*)$"}""", schema);
        Assert.Contains("\"minItems\":1,\"maxItems\":3", schema);
        Assert.Contains("""{"type":"string","contentEncoding":"base64"}""", schema);
        Assert.DoesNotContain("max", tool.ReturnJsonSchema!.Value.ToString());
    }

    private static string Describe([Range(1, 10)] int n, decimal price, DayOfWeek day) =>
        string.Create(CultureInfo.InvariantCulture, $"{n} {price} {day}");

    private static Parcel Ship(
        [Range(0, double.MaxValue, MinimumIsExclusive = true)] double weight,
        [AllowedValues("red", "blue")] string color,
        Parcel parcel
    ) => parcel;

    private sealed record Parcel(
        [StringLength(5), RegularExpression("[a-z]*")] string Code,
        [property: Length(1, 3)] List<string> Items,
        [MaxLength(3)] byte[] Label
    );
}
