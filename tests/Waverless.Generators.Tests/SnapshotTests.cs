using System.Reflection;

namespace Waverless.Generators;

/// <summary>
/// Compares the generated code with snapshots. WAVERLESS_SNAPSHOTS=write updates the snapshots.
/// </summary>
public sealed class SnapshotTests
{
    [Fact]
    public void Code_for_an_instance_class_with_every_trigger_matches_the_snapshot() =>
        Check(
            "EveryTrigger",
            """
            namespace Acme.Shop;

            [Functions("shop", Json = typeof(ShopJson))]
            public sealed class Orders(TimeProvider time, [FromKeyedServices("shop")] IKvStore store)
            {
                [HttpTrigger(HttpVerb.Put), RpcTrigger, Writes("order_{}"), Sends("mail", "bank/pay")]
                public async Task<Receipt> PlaceOrderAsync(Order order, FunctionContext context)
                {
                    await context.SetTextAsync($"order_{order.Id}", $"{time} {store}");
                    return new Receipt(order.Id);
                }

                [KvTrigger("order_{id}"), KvTrigger("order_{id}", On = KeyTriggerKind.Delete)]
                [Reads("order_{}"), Function("bill", TimeoutMs = 500, Concurrency = 2, Queue = 0)]
                public ValueTask Bill(int id, KvKey key, CancellationToken ct) => default;

                [QueueTrigger, Function(Body = 1024, Commit = CommitMode.Immediate)]
                public void Mail(List<Order> orders) { }

                [Timer("0 3 * * *")]
                public string Report([Inject] Random random, IFormatProvider? format = null) => "";
            }
            """
        );

    [Fact]
    public void Code_for_a_static_class_without_json_matches_the_snapshot() =>
        Check(
            "Static",
            """
            [Functions("text")]
            internal static class Text
            {
                [Function]
                public static string Upper(string text) => text.ToUpperInvariant();

                [KvTrigger("c_{a}_{b}"), HttpTrigger(HttpVerb.Delete)]
                public static string Defaults(
                    int a = -1, string b = "x\"y") => "";

                [HttpTrigger]
                public static ReadOnlyMemory<byte> Echo(byte[]? bytes = null) => bytes;

                [KvTrigger("a_{id}"), KvTrigger("b_{}/{*rest}")]
                internal static InvocationResult Seen(Guid? id, string? rest, FunctionContext context) =>
                    context.AnswerText($"{id} {rest}");
            }
            """
        );

    [Fact]
    public void Code_for_retry_and_batch_settings_matches_the_snapshot() =>
        Check(
            "Failing",
            """
            [Functions("jobs")]
            public static class Jobs
            {
                [KvTrigger("job_{}"), Batch(50, 20), Function(OnPoison = PoisonPolicy.Park)]
                [Retry(Attempts = 8, LongestMs = 60000)]
                [Retry(On = Waverless.Events.ErrorClass.TimedOut, Attempts = 1)]
                public static void Run(IReadOnlyList<FunctionEvent> events) { }

                [Timer("0 3 * * *", Zone = "Europe/Berlin", Misfire = MisfirePolicy.All, MayOverlap = true)]
                public static void Nightly() { }

                [KvTrigger("old_{}", On = KeyTriggerKind.Delete)]
                [Function(ValueAtEvent = true, History = HistoryMode.Metadata), Retry(FirstMs = 5)]
                public static Task Gone(KvKey? key, FunctionContext context) => Task.CompletedTask;
            }
            """
        );

    [Fact]
    public void Code_for_query_parameters_matches_the_snapshot() =>
        Check(
            "Query",
            """
            [Functions("shop", Json = typeof(ShopJson))]
            public static class Shop
            {
                [HttpTrigger]
                public static string Find(string text, int page = 1, DayOfWeek? day = null) => text;

                [Function]
                public static string Change(Guid id, Order order) => $"{id} {order}";

                [HttpTrigger(HttpVerb.Get)]
                public static string Get(DayOfWeek day) => $"{day}";

                [QueueTrigger]
                public static void Mail(string text) { }
            }
            """
        );

    [Fact]
    public void Code_for_route_values_headers_and_the_user_matches_the_snapshot() =>
        Check(
            "Request",
            """
            using System.Security.Claims;
            using Microsoft.AspNetCore.Mvc;

            [Functions("hr", Json = typeof(ShopJson))]
            public static class Hr
            {
                [HttpTrigger("employees/{id:int}/orders")]
                public static string Orders(int id, ClaimsPrincipal user, int page = 1) => "";

                [HttpTrigger("days/{day}", HttpVerb.Put, HttpVerb.Post)]
                public static string Day(
                    DayOfWeek day,
                    Order order,
                    [FromHeader(Name = "X-Tenant")] string tenant,
                    ClaimsPrincipal? user) => "";

                [HttpTrigger("notes/{id}"), KvTrigger("note_{id}")]
                public static string Note(
                    int id,
                    [FromQuery(Name = "q")] string? text,
                    [FromServices] TimeProvider time,
                    [FromBody] string? body) => "";
            }

            namespace Microsoft.AspNetCore.Mvc
            {
                public sealed class FromHeaderAttribute : Attribute { public string? Name { get; set; } }
                public sealed class FromQueryAttribute : Attribute { public string? Name { get; set; } }
                public sealed class FromBodyAttribute : Attribute { }
                public sealed class FromServicesAttribute : Attribute { }
            }
            """
        );

    [Fact]
    public void Code_for_typed_clients_matches_the_snapshot() =>
        Check(
            "Client",
            """
            namespace Acme.Shop;

            [Functions("shop", Json = typeof(ShopJson))]
            public sealed class Orders(StockClient stock)
            {
                [HttpTrigger(HttpVerb.Post)]
                public async Task<Receipt> PlaceAsync(Order order, FunctionContext context) =>
                    new Receipt(await stock.CountAsync(order.Id));

                [HttpTrigger("orders/{id}", HttpVerb.Put), RpcTrigger]
                public static Task Change(int id, Order order, StockClient stock, int ct = -1) =>
                    Task.CompletedTask;

                [Timer("1m")]
                public static void Report() { }
            }

            [Functions("stock")]
            public static class Stock
            {
                [Function]
                public static string Count(string item, DateOnly? day = null) => item;

                [Function]
                public static byte[] Picture(byte[]? from) => [];
            }

            [FunctionClient(typeof(Orders))]
            public sealed partial class OrdersClient;

            [FunctionClient(typeof(Stock))]
            public sealed partial class StockClient;
            """
        );

    [Fact]
    public void Code_for_responses_validation_and_authorization_matches_the_snapshot() =>
        Check(
            "Rules",
            """
            using System.ComponentModel.DataAnnotations;
            using Microsoft.AspNetCore.Authorization;

            [Functions("hr", Json = typeof(ShopJson)), Authorize]
            public static class Hr
            {
                [HttpTrigger("orders/{id}"), Authorize("admins", Roles = "a,b")]
                public static FunctionResponse Add(
                    Order order,
                    [Range(1, 9)] int id,
                    [Required, AllowedValues("a", 2, null, ErrorMessage = "no")] string? text) =>
                    FunctionResponse.Created("/x", order);

                [Function, AllowAnonymous]
                public static Task<Microsoft.AspNetCore.Http.IResult> Own() => null!;
            }

            namespace Microsoft.AspNetCore.Authorization
            {
                public interface IAuthorizeData { }
                public interface IAllowAnonymous { }
                public sealed class AllowAnonymousAttribute : Attribute, IAllowAnonymous { }
                public sealed class AuthorizeAttribute(string? policy = null) : Attribute, IAuthorizeData
                {
                    public string? Policy { get; set; } = policy;
                    public string? Roles { get; set; }
                }
            }

            namespace Microsoft.AspNetCore.Http
            {
                public interface IResult { }
            }
            """
        );

    internal static void Check(string name, string source)
    {
        var compiled = Compiled.Of(source);
        Assert.Empty(compiled.Findings);
        Assert.Empty(compiled.Complaints);
        var text = string.Join(
            "\n",
            compiled
                .Files.OrderBy(file => file.Key, StringComparer.Ordinal)
                .Select(file => $"=== {file.Key}\n{file.Value}")
        );
        if (Environment.GetEnvironmentVariable("WAVERLESS_SNAPSHOTS") == "write")
        {
            File.WriteAllText(Path.Combine(SourceFolder, name + ".txt"), text);
        }

        var path = Path.Combine(AppContext.BaseDirectory, "Snapshots", name + ".txt");
        Assert.Equal(File.ReadAllText(path), text, ignoreLineEndingDifferences: true);
    }

    internal static string SourceFolder =>
        typeof(SnapshotTests)
            .Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
            .Single(attribute => attribute.Key == "Snapshots")
            .Value!;
}
