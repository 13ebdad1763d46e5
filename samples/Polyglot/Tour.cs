namespace Polyglot;

/// <summary>Buys books over HTTP, and checks the work of each app.</summary>
internal sealed class Tour(HttpClient client)
{
    public const string Isbn = "978-3-16-148410-0";

    private bool _passed = true;

    public async Task<bool> RunAsync()
    {
        Show("Rust stocks a book whose ISBN C has checked", await DeliverAsync(8), "8");
        using var mistyped = await PlaceAsync("978-3-16-148410-1", 1);
        Show("JavaScript passes on a typed error from C", $"{mistyped.StatusCode}", "BadRequest");

        var order = await BuyAsync(3);
        Show("AssemblyScript discounts a price that Rust shares", $"{order.Cents}", "5400");
        Show("messages go from JavaScript to Rust, Go and back", order.State, "invoiced");
        Show(
            "JavaScript reads an invoice that Go shares",
            order.Invoice,
            "Invoice 1: 3 × 9783161484100, 5400 cents"
        );

        var rush = await Task.WhenAll(Enumerable.Range(0, 12).Select(_ => BuyAsync(1)));
        var states = rush.CountBy(one => one.State).Select(pair => $"{pair.Value} {pair.Key}");
        Show(
            "12 buyers compete for 5 copies",
            string.Join(", ", states.Order()),
            "5 invoiced, 7 sold-out"
        );
        var numbers = rush.Select(one => one.Invoice?.Split(' ', ':')[1]).OfType<string>();
        Show("invoice numbers have no gaps", string.Join(' ', numbers.Order()), "2 3 4 5 6");
        Show("no copy is left", await DeliverAsync(0), "0");

        Console.WriteLine(_passed ? "All steps passed." : "A step failed.");
        return _passed;
    }

    private async Task<string> DeliverAsync(int copies)
    {
        using var delivery = new StringContent($"{Isbn} {copies} 2000");
        using var response = await client.PostAsync("/stock/deliver", delivery);
        return await response.Content.ReadAsStringAsync();
    }

    // With wait=cascade, the response is sent after all messages of the order have been processed.
    private Task<HttpResponseMessage> PlaceAsync(string isbn, int copies) =>
        client.PostAsJsonAsync("/shop/order?wait=cascade", new { isbn, copies });

    private async Task<Order> BuyAsync(int copies)
    {
        using var placed = await PlaceAsync(Isbn, copies);
        return placed.Headers.Location is { } location
            ? (await client.GetFromJsonAsync<Order>(location))!
            : new Order(await placed.Content.ReadAsStringAsync(), 0, null);
    }

    private void Show(string step, string? actual, string expected)
    {
        _passed &= actual == expected;
        Console.WriteLine(
            actual == expected
                ? $"ok     {step}: {actual}"
                : $"FAILED {step}: {actual}; expected {expected}"
        );
    }

    private sealed record Order(string State, int Cents, string? Invoice);
}
