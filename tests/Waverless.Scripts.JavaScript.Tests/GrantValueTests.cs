using Waverless.Functions;

namespace Waverless.Scripts.JavaScript;

[Collection(nameof(JavaScriptNode))]
[ExpectsLog(LogId.FunctionThrew)]
public sealed class GrantValueTests(JavaScriptNode node)
{
    [Theory]
    [InlineData(
        "days: [new Date()]",
        "booking.days[0] must be a date without a time, such as '2030-12-31'"
    )]
    [InlineData("time: '9 pm'", "'23:59:00'")]
    [InlineData("at: Date.now()", "'2030-12-31T23:59:00Z'")]
    [InlineData("length: 5000", "hh:mm:ss")]
    [InlineData("id: 'a'", "UUID")]
    [InlineData("data: [1]", "Base64")]
    public async Task An_argument_in_another_format_is_told_the_format(
        string member,
        string expected
    )
    {
        Assert.Contains(
            expected,
            (await node.InvokeAsync($"await context.book({{ {member} }});")).Error
        );
    }

    [Fact]
    public async Task Arguments_in_the_expected_formats_are_accepted()
    {
        const string Json =
            """{"days":["2030-12-31"],"time":"23:59:00","at":"2030-12-31T23:59:00Z","length":"1.02:00:00","""
            + "\"id\":\"00000000-0000-0000-0000-000000000001\",\"data\":\"AQI=\"}";

        Assert.Equal(Json, await node.CallAsync("return context.book(input);", Json));
    }

    [Fact]
    public async Task Sensitive_arguments_and_results_are_masked_in_logs_and_errors()
    {
        var result = await node.InvokeAsync(
            """
            const card = await context.card();
            console.log(card);
            await context.pay({ name: "Bert", number: "5555" }, "9876");
            console.log("paid");
            await context.pay(null, "5432");
            throw new Error(`${card.number.length} ${card.number} Bert 5555 9876 5432`);
            """
        );

        Assert.Contains("Error: 8 *** Bert *** *** ***", result.Error);
        Assert.Contains(node.Host.Lines, line => line.Contains("name: 'Anna', number: \"***\""));
    }

    internal sealed record Card(string Name, [Sensitive] string Number);

    internal sealed record Booking(
        DateOnly[]? Days,
        TimeOnly? Time,
        DateTime? At,
        TimeSpan? Length,
        Guid? Id,
        byte[]? Data
    );
}
