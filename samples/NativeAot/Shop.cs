using System.Globalization;
using System.Security.Claims;
using Microsoft.AspNetCore.Authorization;
using Waverless.Apps;
using Waverless.Functions;
using Waverless.Outputs;
using Waverless.Runtime;
using Waverless.Search;
using Waverless.Workflows;

namespace NativeAot;

/// <summary>
/// Functions declared by attributes. A source generator creates the code that registers them.
/// </summary>
[Functions("shop", Json = typeof(PayloadJson))]
internal sealed class Shop(PriceList prices)
{
    [HttpTrigger(HttpVerb.Post), Writes<Order>]
    public async Task<Order> OrderAsync(OrderRequest request, FunctionContext context)
    {
        var amount = request.Count * prices.PriceOf(request.Item);
        var order = new Order(request.Id, request.Item, amount);
        await context.SaveAsync(order);
        return order;
    }

    [KvTrigger("order_{id}"), Reads<Order>, Writes("bill_{}")]
    public static async Task BillAsync(int id, FunctionContext context)
    {
        var order = await context.GetAsync(Order.KeyOf(id));
        var amount = order?.Amount ?? 0;
        await context.SetTextAsync($"bill_{id}", amount.ToString(CultureInfo.InvariantCulture));
    }

    [HttpTrigger(HttpVerb.Get), Reads("bill_{}")]
    public static async Task<string> BillOfAsync(string id, FunctionContext context) =>
        await context.GetTextAsync($"bill_{id}") ?? "none";

    [HttpTrigger(HttpVerb.Get), Reads<Order>]
    public static async Task<string> CountAsync(string item, FunctionContext context) =>
        $"{await context.Query<Order>().Where(Order.By.Item == item).CountAsync()}";

    // GET /shop/customers/7
    [HttpTrigger("customers/{id:int}", HttpVerb.Get), Reads<Customer>]
    public static async Task<FunctionResponse> CustomerAsync(int id, FunctionContext context) =>
        await context.GetAsync(Customer.KeyOf(id)) is { } customer
            ? FunctionResponse.Json(customer)
            : FunctionResponse.Problem(404, $"There is no customer {id}.");

    [HttpTrigger(HttpVerb.Post)]
    public static string Pay(Payment payment) => $"paid {payment.Amount}";

    [Authorize, HttpTrigger(HttpVerb.Get)]
    public static string Profit(ClaimsPrincipal user) => $"{user.Identity?.Name} may see it";

    // Runs as a job.
    [QueueTrigger]
    public static string Pack(Order order, FunctionContext context)
    {
        context.ReportProgress(0.5, $"{order.Item} is in the box");
        return $"packed {order.Item}";
    }

    [Workflow]
    public static async Task ShipAsync(WorkflowContext flow, Order order)
    {
        flow.AddTags($"order:{order.Id}");
        flow.SetCustomStatus(order, PayloadJson.Default.Order);
        await flow.AppendJsonOutput(new Payment(order.Amount, "4111"), PayloadJson.Default.Payment);
    }

    [HttpTrigger(HttpVerb.Post), Sends("refund")]
    public static ValueTask CancelAsync(FunctionContext context) =>
        context.EnqueueTextAsync("refund", "no money");

    // Fails on purpose.
    [QueueTrigger, Retry(Attempts = 1)]
    public static void Refund(string reason) => throw new NotSupportedException(reason);

    [OnDeadLetter("refund"), Writes("alert")]
    public static async Task AlertAsync(FunctionContext context) =>
        await context.SetTextAsync("alert", context.GetFailedEvent().Text);
}

/// <summary>Has a method for each function of <see cref="Shop"/> that can be called.</summary>
[FunctionClient(typeof(Shop))]
internal sealed partial class ShopClient;
