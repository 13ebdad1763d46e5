using Microsoft.EntityFrameworkCore;
using OrdersInSql.Api;
using OrdersInSql.Data;
using OrdersInSql.Domain;

namespace OrdersInSql;

/// <summary>Runs the steps of the sample over HTTP and checks the tables.</summary>
internal sealed class Tour(IDbContextFactory<ShopDb> contexts, Uri address) : IDisposable
{
    private const int Crowd = 20;

    private readonly HttpClient _http = new() { BaseAddress = address };
    private readonly Steps _steps = new();

    public void Dispose() => _http.Dispose();

    public async Task<bool> RunAsync()
    {
        await OrderAsync(
            "an order",
            new Order("a", "tea", 2),
            "200",
            "1 orders, 1 mails, 1 coffee"
        );
        await OrderAsync(
            "the same request again",
            new Order("a", "tea", 2),
            "200",
            "1 orders, 1 mails, 1 coffee"
        );
        await OrderAsync(
            "more coffee than in stock",
            new Order("b", "coffee", 2),
            "500",
            "1 orders, 1 mails, 1 coffee"
        );
        await OrderAsync(
            "the last coffee",
            new Order("c", "coffee", 1),
            "200",
            "2 orders, 2 mails, 0 coffee"
        );
        var answers = await Task.WhenAll(
            Enumerable.Range(0, Crowd).Select(i => SendAsync(new Order($"crowd{i}", "tea", 1)))
        );
        _steps.Show($"{Crowd} orders at once", string.Join(' ', answers.Distinct()), "200");
        _steps.Show(
            "the tables",
            await CountAsync(),
            $"{2 + Crowd} orders, {2 + Crowd} mails, 0 coffee"
        );
        return _steps.Finish();
    }

    private async Task OrderAsync(string step, Order order, string status, string tables) =>
        _steps.Show(
            step,
            $"status {await SendAsync(order)}, {await CountAsync()}",
            $"status {status}, {tables}"
        );

    /// <summary>Places an order and waits until its mail was sent.</summary>
    private async Task<string> SendAsync(Order order)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/shop/order?wait=cascade")
        {
            Content = JsonContent.Create(order, ShopJson.Default.Order),
        };
        request.Headers.Add("Idempotency-Key", order.Id);
        using var response = await _http.SendAsync(request);
        return $"{(int)response.StatusCode}";
    }

    private async Task<string> CountAsync()
    {
        await using var db = await contexts.CreateDbContextAsync();
        var coffee = await db.Items.SingleAsync(item => item.Id == "coffee");
        return $"{await db.Orders.CountAsync()} orders, {await db.Mails.CountAsync()} mails, "
            + $"{coffee.Stock} coffee";
    }
}
