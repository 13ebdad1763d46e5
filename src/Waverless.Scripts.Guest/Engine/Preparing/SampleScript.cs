using System.Collections.Immutable;
using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Net.Http.Json;
using System.Numerics;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;

namespace Waverless.Scripts.Engine;

// The sample uses the overloads that scripts use, including those that the analyzers advise against.
#pragma warning disable CA1304, CA1305, CA1309, CA1310, CA1311, CA1826, CA1829
#pragma warning disable CA1850, CA1860, CA1862, CA1869, SYSLIB1045, RS0030

/// <summary>The functions that the warm-up calls. They use what typical scripts use.</summary>
internal static class SampleScript
{
    internal enum Tier
    {
        Basic,
        Gold,
    }

    [JsonConverter(typeof(JsonStringEnumConverter))]
    internal enum Channel
    {
        Web,
    }

    /// <summary>The reply to the pending operations.</summary>
    internal static (string Json, string Body) Reply { get; private set; }

    public static Order Echo(Order order) => order;

    public static object Json(Order order)
    {
        var text = JsonSerializer.Serialize(order.Lines);
        var node = JsonNode.Parse(text)!;
        node[0]!["total"] = node[0]!["Price"]!.GetValue<decimal>() * (int)node[0]!["Count"]!;
        using var document = JsonDocument.Parse(text);
        var first = document.RootElement.EnumerateArray().First().Clone();
        return new
        {
            Array = JsonSerializer.Deserialize<Line[]>(
                text,
                new JsonSerializerOptions { PropertyNameCaseInsensitive = true }
            ),
            List = JsonSerializer.Deserialize<IReadOnlyList<Line>>(text),
            Node = new JsonObject { ["a"] = node.ToJsonString(), ["b"] = new JsonArray(1, true) },
            Map = new Dictionary<string, object?>
            {
                ["a"] = first.GetProperty("Price").GetDecimal(),
                ["b"] =
                    first.GetProperty("Count").GetInt32() + first.GetProperty("Price").GetDouble(),
                ["c"] = first.EnumerateObject().Select(one => one.Name + one.Value),
                ["d"] = first.Deserialize<Line>(),
            },
            Values = (object?[])
                [
                    Copy(1),
                    Copy(1L),
                    Copy(1.5),
                    Copy(1.5m),
                    Copy(true),
                    Copy("a"),
                    Copy<int?>(1),
                    Copy<decimal?>(1),
                    Copy((1, "a")),
                    Copy(first),
                    Copy(node),
                    node.AsArray().Sum(line => (decimal)line!["Price"]!),
                    ScriptJson.Write<object>(order.Lines.Select(line => line.Sku)),
                    Copy(Channel.Web),
                    Copy<string[]>(["a"]),
                    Copy<byte[]>([1]),
                    Copy(order.Customer),
                    Copy(new { Total = 1m, Top = "a" }),
                    Copy(order.Lines.ToDictionary(line => line.Sku)),
                    Copy(new Dictionary<string, string> { ["a"] = "b" }),
                ],
        };
    }

    public static object Query(Order order)
    {
        Line[] many =
        [
            .. Enumerable.Range(0, 40).Select(at => new Line($"s{at % 7}", at % 5, at * 1.5m)),
        ];
        return (object[])
            [Query(order.Lines), Query(many), Query(many.Where(line => line.Count > 0))];
    }

    public static object Compute(Order order)
    {
        var (price, name, now) = (order.Lines[0].Price, order.Customer.Name, DateTime.UtcNow);
        var bytes = Encoding.UTF8.GetBytes(name);
        using var hmac = new HMACSHA256(bytes);
        Console.WriteLine(
            $"{price:F2} {price:N2} {price:0.00} {1.5:P0} {now:O} {now:yyyy-MM-dd} {Tier.Gold} {1, 3} {2L}"
        );
        return (object[])
            [
                Math.Round(price * 0.19m / 3, 2)
                    + Math.Round(price - 1.005m, 2, MidpointRounding.AwayFromZero),
                Math.Floor(price % 2)
                    + Math.Ceiling(price)
                    + Math.Min(price, 100)
                    + (decimal)Math.Round((double)price, 1),
                decimal.Parse("1.5")
                    + int.Parse("1")
                    + long.Parse("2")
                    + (int)price
                    + (decimal)double.Parse("1.5"),
                string.Join(
                    ", ",
                    name.Trim()
                        .ToUpper()
                        .ToLowerInvariant()
                        .Replace("zo", "y")
                        .PadLeft(20)
                        .Split(' ')
                ),
                name.StartsWith("Zo")
                    & name.EndsWith("xy")
                    & name.Contains("xy")
                    & name.Equals("a", StringComparison.OrdinalIgnoreCase),
                new StringBuilder()
                    .Append(name)
                    .Append(1)
                    .AppendLine()
                    .AppendFormat("{0}", order.Lines[0])
                    .ToString(),
                price.ToString("C", CultureInfo.GetCultureInfo("en-US")),
                DateTime.Parse("2024-01-02").AddDays(1).AddMonths(1).DayOfWeek.ToString()
                    + (DateTime.Now - now),
                TimeZoneInfo.ConvertTime(
                    DateTimeOffset.UtcNow,
                    TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin")
                ),
                Guid.NewGuid().ToString()
                    + Random.Shared.Next(9)
                    + new Random().NextDouble()
                    + RandomNumberGenerator.GetInt32(9),
                Convert.ToHexString(SHA256.HashData(bytes))
                    + Convert.ToBase64String(hmac.ComputeHash(bytes)),
                HMACSHA256.HashData(bytes, Convert.FromBase64String("AAAA")),
                (BigInteger.Pow(3, 99) / BigInteger.Parse("12345678901234567890")).ToString(),
                ImmutableArray.Create(1).Add(2).Length + ImmutableList.Create("a").Add("b").Count,
                new Dictionary<string, decimal>(StringComparer.OrdinalIgnoreCase)
                {
                    ["a"] = 1,
                }.GetValueOrDefault("A"),
                Enum.Parse<Tier>("Gold"),
                Uri.EscapeDataString($"{name} {28.75 / 3:F1} {0.1 + 0.2}"),
            ];
    }

    public static object Match()
    {
        const string Text = "ABC-123 from ann@example.com, 4.50 for two cats";
        string[] patterns =
        [
            @"^[A-Z]{2,3}-\d+",
            @"(?<user>[\w.+-]+)@([^@\s]+)\.\w+",
            @"\b(cat|dog)s?$",
            @"\s+",
            @"\d+(\.\d*)?",
            "from.*?,",
        ];
        return patterns.Select(pattern =>
            new Regex(pattern).Match(Text).Groups["user"].Value
            + string.Concat(
                new Regex(pattern, RegexOptions.IgnoreCase, TimeSpan.FromHours(1)).Matches(Text)
            )
            + Regex.Replace(Text, pattern, "$1")
            + Regex.IsMatch(Text, pattern)
            + Regex.Split(Text, pattern).Length
        );
    }

    public static async ValueTask<decimal> WaitAsync(CancellationToken ct)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(1);
        await Task.Yield();
        await Task.WhenAny(Task.Delay(1, ct), Task.Delay(2, timeout.Token)).ConfigureAwait(false);
        await Task.WhenAll(Task.Run(async () => await Task.Delay(1, ct), ct), Task.CompletedTask);
        return (
            await Task.WhenAll(Enumerable.Range(0, 2).Select(at => Task.Run(() => at * 1m)))
        ).Sum();
    }

    public static async Task<object?> UseHostAsync(Order order, ScriptContext context)
    {
        context.Log.Information(context.Invocation.Id + context.GetConfig("a"));
        Reply = ("true", "1");
        await context.Store.SetAsync(
            "a",
            await context.Store.GetAsync<int>("a"),
            TimeSpan.FromHours(1)
        );
        await context.Store.DeleteAsync("a");
        await context.SendAsync("a", order.Lines[0]);
        await context.Grants.CallAsync<decimal>("a", "b", 1, 2m);
        Reply = (
            """
            {"entries":[{"key":"a","length":2}],"status":200,"redirected":false,
            "headers":[["content-type","application/json"]]}
            """,
            "{}"
        );
        await context.Store.ListAsync<Line>("a");
        await context.CallAsync<Line>("a", order.Lines[0]);
        await context.Http.GetStringAsync("https://example.invalid/a?b=c");
        using var client = new HttpClient { Timeout = Timeout.InfiniteTimeSpan };
        using var response = await client.PostAsJsonAsync(
            "https://example.invalid",
            order.Lines[0]
        );
        return await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<Line>();
    }

    public static async Task<int> FailAsync(Order order)
    {
        await Task.Yield();
        return Parse(order.Customer.Name);
    }

    private static int Parse(string text) => int.Parse(text);

    private static T? Copy<T>(T value) => ScriptJson.Read<T>(ScriptJson.Write(value));

    private static object[] Query(IEnumerable<Line> lines) =>
        [
            lines.Sum(line => line.Count * line.Price)
                + lines.Sum(line => line.Count)
                + lines.Count(),
            lines.Max(line => line.Price)
                + lines.Min(line => line.Count)
                + lines.Average(line => line.Price),
            lines.MaxBy(line => line.Price) == lines.MinBy(line => line.Count),
            lines.Any() & lines.Any(line => line.Count > 3) & lines.All(line => line.Price > 0),
            lines.Where(line => line.Count > 1).Select(line => line.Price).Sum(),
            lines.Where(line => line.Count > 1).Select(line => line.Sku).ToList(),
            lines.Where(line => line.Count > 1).ToArray().Concat(lines).ToList().Count,
            lines
                .OrderByDescending(line => line.Price)
                .ThenBy(line => line.Sku)
                .Skip(1)
                .Take(3)
                .ToList(),
            lines.OrderBy(line => line.Count).Select(line => line.Sku).ToArray(),
            lines.OrderBy(line => line.Price).First()
                == lines.FirstOrDefault(line => line.Count > 1),
            lines
                .GroupBy(line => line.Sku)
                .ToDictionary(group => group.Key, group => group.Count()),
            lines
                .GroupBy(line => line.Count)
                .Select(group => new { group.Key, Sum = group.Sum(line => line.Price) })
                .OrderBy(one => one.Sum)
                .ToList(),
            lines.Select(line => line.Sku).Distinct().Order().ToHashSet().Contains("a"),
            lines.Select(line => line.Count).ToArray().Sum()
                + lines.Select(line => line.Count).ToList().Max(),
            lines
                .Distinct()
                .SelectMany(line => line.Sku)
                .Aggregate(0, (sum, letter) => sum + letter),
        ];

    internal readonly record struct Point(double X, double Y);

    internal sealed record Line(
        [Required, StringLength(9)] string Sku,
        [Range(0, 99)] int Count,
        [Range(0, 99.9)] decimal Price
    );

    internal sealed record Order(
        Guid Id,
        Customer Customer,
        List<Line> Lines,
        DateTimeOffset At,
        DateOnly Day,
        Dictionary<string, decimal> Rates,
        decimal? Coupon,
        JsonElement Extra,
        string? Note
    )
    {
        public TimeSpan Wait { get; init; }
    }

#pragma warning disable CA1852 // Types that are not sealed are written differently.
    internal class Customer
    {
        public required string Name { get; set; }
        public Tier Tier { get; set; }
        public bool IsNew { get; set; }
        public DateTime Since { get; set; }
        public List<string> Tags { get; set; } = [];
        public int[] Codes { get; set; } = [];
        public int? Age { get; set; }
        public long Visits { get; set; }
        public Point Home { get; set; }
        public Line? Last { get; set; }
    }
}
