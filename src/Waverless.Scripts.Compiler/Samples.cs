using System.Text;

namespace Waverless.Scripts.Compiler;

/// <summary>Typical code, which loads the parts of Roslyn and of the framework that scripts need.</summary>
internal static class Samples
{
    private const string Rule = """
        using System.Text.Json;
        using System.Text.RegularExpressions;

        namespace Shop;

        public enum Tier { Basic, Gold }
        public record Line(string Sku, int Count, decimal Price);
        public sealed class Order
        {
            public required string Customer { get; init; }
            [System.Text.Json.Serialization.JsonPropertyName("level")]
            public Tier? Tier { get; set; }
            public List<Line> Lines { get; set; } = [];
        }

        public static class Rules
        {
            private static readonly Dictionary<string, decimal> Rates = new() { ["a"] = 0.1m };

            public static async Task<object> DiscountAsync(Order order, ScriptContext context)
            {
                var total = order.Lines.Where(l => l.Count > 0).Sum(l => l.Count * l.Price);
                var top = order.Lines.GroupBy(l => l.Sku).OrderBy(g => g.Count()).Select(g => g.Key).ToList();
                try
                {
                    foreach (var line in order.Lines)
                    {
                        total += await context.Grants.PriceAsync(line.Sku);
                    }
                }
                catch (HostException error) when (error.Code is not null)
                {
                    throw new InvalidOperationException($"{error.Message} at {DateTime.UtcNow:O}");
                }

                await context.Store.SetAsync("a/" + order.Customer, JsonSerializer.Serialize(top));
                var rate = order.Tier switch { Tier.Gold when total is > 100 => 0.1m, _ => 0 };
                return new { Total = Math.Round(total * rate, 2), top };
            }

            public static int Count(string?[] texts)
            {
                int unused;
                var (count, length) = (0, texts[0]?.Length ?? 0);
                for (var i = 0; i < length; i++)
                {
                    if (Rates.TryGetValue("a", out var rate) && !Regex.IsMatch("a", @"\d")) count++;
                }

                return count == 0 ? -1 : (int)1.5;
            }
        }
        """;

    private const string Grants = """
        internal static class Grants
        {
            public static Task<decimal> PriceAsync(this ScriptGrants grants, string sku) =>
                grants.CallAsync<decimal>("price", [(object?)sku]);
            public static void Unused() { }
        }
        """;

    public static CompilerResult Compile()
    {
        // Binds the references in the compilation that stays in memory.
        _ = Framework.Empty.Assembly;
        var request = new CompilerRequest(
            Grants,
            [new(CompilerRequest.EntrySource, Encoding.UTF8.GetBytes(Rule))]
        );
        return ScriptCompilation.Run(
            CompilerMessages.Decode(CompilerMessages.Encode(request.Write), CompilerRequest.Read)
        );
    }
}
