using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Scripts;

namespace Scorecard.Rows;

/// <summary>The rule that all benchmarks of scripts run.</summary>
internal static class PricingRule
{
    public const string Input =
        """[{"Sku":"tea","Count":3,"Price":2.5},{"Sku":"pot","Count":1,"Price":24},"""
        + """{"Sku":"cup","Count":4,"Price":6}]""";

    public const string Answer = """{"total":55.5,"top":"pot"}""";

    public const string Function = """
        function quote(lines) {
          const total = lines.reduce((sum, line) => sum + line.Count * line.Price, 0);
          const top = lines.reduce((best, line) => (line.Price > best.Price ? line : best));
          return { total, top: top.Sku };
        }
        """;

    private const string Class = """
        public record Line(string Sku, int Count, decimal Price);
        public record Offer(decimal Total, string Top);
        public static class Rules
        {
            public static Offer Quote(Line[] lines) =>
                new(lines.Sum(line => line.Count * line.Price), lines.MaxBy(line => line.Price)!.Sku);
        }
        """;

    /// <summary>Returns a script that differs for each tenant, so that no cache can serve it.</summary>
    public static Script JavaScript(int tenant) =>
        Script.JavaScript($"const tenant = {tenant};\nexport {Function}");

    /// <inheritdoc cref="JavaScript"/>
    public static Script CSharp(int tenant) => Script.CSharp($"{Class}\nclass Tenant{tenant};");

    public static InvocationRequest RequestOf(string app) =>
        new(
            $"{app}/quote",
            Payload.From(System.Text.Encoding.UTF8.GetBytes(Input), "application/json")
        );

    public static Task<BenchmarkNode> StartAsync(string folder, ScriptLanguage language) =>
        BenchmarkNode.StartAsync(
            folder,
            waverless =>
                waverless.AddScripts(scripts =>
                    _ =
                        language == ScriptLanguage.CSharp
                            ? scripts.AddCSharp()
                            : scripts.AddJavaScript()
                )
        );

    public static Task DeployAsync(BenchmarkNode node, string app, AppSource source) =>
        node.Services.GetRequiredService<IApps>().DeployAsync(app, source);

    /// <summary>Calls the rule once. Throws if the response is wrong.</summary>
    public static async Task CallAsync(BenchmarkNode node, string app)
    {
        var result = await node.Invoker.InvokeAsync(RequestOf(app));
        Check(result.Error ?? result.Text);
    }

    public static void Check(string? answer)
    {
        if (answer != Answer)
        {
            throw new InvalidOperationException($"The rule answered: {answer}");
        }
    }
}
