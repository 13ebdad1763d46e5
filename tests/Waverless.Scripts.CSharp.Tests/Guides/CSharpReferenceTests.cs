using Waverless.Scripts.CSharp.Running;

namespace Waverless.Scripts.CSharp.Guides;

[Collection<SharedRules>]
public sealed class CSharpReferenceTests(RulesFixture rules)
{
    private const string Source = """
        public record Line(string Sku, int Count, decimal Price);

        public static class Rules
        {
            public static decimal Total(Line[] lines) => lines.Sum(line => line.Count * line.Price);
        }
        """;

    [FullRunFact]
    public async Task The_first_example_returns_the_total()
    {
        await rules.Host.DeployAsync("example", Script.CSharp(Source));

        Assert.Equal(
            "7.5",
            await rules.Host.CallAsync("example/total", """[{"count":3,"price":2.5}]""")
        );
    }
}
