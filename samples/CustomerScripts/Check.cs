using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using Waverless.Scripts;

namespace CustomerScripts;

/// <summary>Uses the shop over HTTP as its page does, and checks the results.</summary>
internal sealed class Check(HttpClient bakery, HttpClient florist, HttpClient garage)
{
    private static readonly JsonSerializerOptions Json = new(JsonSerializerOptions.Web)
    {
        Converters = { new JsonStringEnumConverter() },
    };

    private static readonly Basket Gifts = new("Ann", [new("gift", 5)]);

    private bool _hasFailed;

    public static async Task<bool> RunAsync(Uri address)
    {
        using var bakery = await SignInAsync(address, "bakery");
        using var florist = await SignInAsync(address, "florist");
        using var garage = await SignInAsync(address, "garage");
        var check = new Check(bakery, florist, garage);
        await check.PriceAsync();
        await check.RejectAsync();
        await check.RunAwayAsync();
        await check.EditAsync();
        await check.SeparateAsync(address);
        Console.WriteLine(check._hasFailed ? "FAILED" : "All steps passed.");
        return !check._hasFailed;
    }

    private async Task PriceAsync()
    {
        await OrderAsync(bakery, Gifts);
        await OrderAsync(bakery, Gifts);
        var trial = await PostAsync<Receipt>(
            bakery,
            "my/trial",
            new Trial(Draft.Read("loyalty.js"), Gifts)
        );
        Expect("trial", string.Join("; ", trial.Log), trial is { Total: 6750, Log.Count: 2 });
        var third = await OrderAsync(bakery, Gifts);
        Expect(
            "JavaScript, third order",
            third.Discount?.Reason ?? third.Failure,
            third.Total == 6750
        );

        await OrderAsync(florist, Gifts);
        var second = await OrderAsync(florist, Gifts);
        Expect(
            "C#, second order",
            second.Discount?.Reason ?? second.Failure,
            second.Discount is (3900, "Five for four. Saved so far: €78.00")
        );

        var negative = await TryAsync(bakery, "return { cents: -1, reason: 'Surcharge' };");
        Expect("invalid result", negative.Failure, negative is { Total: 7500, Failure: not null });
    }

    private async Task RejectAsync()
    {
        var rule = await GetAsync<Rule>(bakery, "my/rule");
        Draft[] drafts =
        [
            new(ScriptLanguage.JavaScript, "export const discount = () =>\n  1 + ;"),
            new(
                ScriptLanguage.CSharp,
                "public class R { public static int Discount() =>\n  1 + x; }"
            ),
        ];
        foreach (var draft in drafts)
        {
            var errors = await PostAsync<ScriptProblem[]>(
                bakery,
                "my/rule",
                new Edit(draft, rule.Version)
            );
            Expect("rejected", errors[0], errors is [{ Line: 2, Column: 7 }]);
        }

        var renamed = new Draft(ScriptLanguage.JavaScript, "export function rebate() {}");
        var status = await SendAsync(bakery, "my/rule", new Edit(renamed, rule.Version));
        Expect("rule without 'discount'", status, status == HttpStatusCode.UnprocessableEntity);
        var active = await GetAsync<Rule>(bakery, "my/rule");
        Expect("still active", active.Version[..8], active.Version == rule.Version);
    }

    private async Task RunAwayAsync()
    {
        var runaway = OrderAsync(garage, new("Bob", [new("tire", 5)]));
        var others = new List<Receipt>();
        do
        {
            others.AddRange(
                await Task.WhenAll(OrderAsync(bakery, Gifts), OrderAsync(florist, Gifts))
            );
        } while (!runaway.IsCompleted);

        var receipt = await runaway;
        Expect(
            "runaway rule",
            receipt.Failure,
            receipt.Total == 44_500 && Mentions(receipt, "TimedOut")
        );
        Expect("orders beside it", others.Count, others.All(other => other.Failure is null));
        var usage = await GetAsync<Usage>(garage, "my/usage");
        Expect("garage", usage, usage is { Calls: 1, Failures: 1, ProcessorMilliseconds: > 0 });
    }

    private async Task EditAsync()
    {
        var first = await GetAsync<Rule>(florist, "my/rule");
        await SendAsync(florist, "my/rule", new Edit(Draft.Read("loyalty.js"), first.Version));

        // The bakery has a key with the same name, which the florist's rule must not see.
        var trial = await TryAsync(
            florist,
            "return { cents: 0, reason: `${await store.get('orders_Ann')}` };"
        );
        Expect(
            "key of another tenant",
            trial.Discount?.Reason,
            trial.Discount?.Reason == "undefined"
        );
        var changed = await OrderAsync(florist, Gifts);
        Expect(
            "from C# to JavaScript",
            changed.Discount?.Reason,
            changed.Discount is (0, "Stamp 1 of 3")
        );

        var status = await SendAsync(
            florist,
            "my/rule",
            new Edit(Draft.Read("runaway.js"), first.Version)
        );
        Expect("edit of an outdated version", status, status == HttpStatusCode.Conflict);

        await SendAsync(florist, $"my/rollback/{first.Version}");
        var restored = await OrderAsync(florist, Gifts);
        Expect("total after the rollback", restored.Total, restored.Total == 15_600);
    }

    private async Task SeparateAsync(Uri address)
    {
        var price = await TryAsync(bakery, "await prices('rose');");
        Expect("price of another tenant", price.Failure, Mentions(price, "no product 'rose'"));

        var foreign = await GetAsync<Rule>(florist, "my/rule");
        var status = await SendAsync(bakery, $"my/rollback/{foreign.Version}");
        Expect("version of another tenant", status, status == HttpStatusCode.Conflict);

        using var visitor = new HttpClient { BaseAddress = address };
        status = await SendAsync(visitor, "my/rule", new Edit(foreign.Draft, foreign.Version));
        Expect("without signing in", status, status == HttpStatusCode.Unauthorized);
        using var page = await visitor.GetAsync(address);
        Expect("page", page.StatusCode, page.IsSuccessStatusCode);
    }

    private void Expect(string step, object? result, bool isRight)
    {
        Console.WriteLine($"{(isRight ? "" : "FAILED ")}{step}: {result}");
        _hasFailed |= !isRight;
    }

    private static bool Mentions(Receipt receipt, string text) =>
        receipt.Failure?.Contains(text, StringComparison.Ordinal) == true;

    private static async Task<HttpClient> SignInAsync(Uri address, string tenant)
    {
        var client = new HttpClient { BaseAddress = address };
        var token = await PostAsync<string>(client, $"sign-in/{tenant}", null);
        client.DefaultRequestHeaders.Authorization = new("Bearer", token);
        return client;
    }

    private static Task<Receipt> OrderAsync(HttpClient client, Basket basket) =>
        PostAsync<Receipt>(client, "my/order", basket);

    private static Task<Receipt> TryAsync(HttpClient client, string statements)
    {
        var source =
            $$"""export async function discount(basket, { prices, store }) { {{statements}} }""";
        return PostAsync<Receipt>(
            client,
            "my/trial",
            new Trial(new(ScriptLanguage.JavaScript, source), Gifts)
        );
    }

    private static async Task<T> GetAsync<T>(HttpClient client, string path) =>
        (await client.GetFromJsonAsync<T>(path, Json))!;

    private static async Task<T> PostAsync<T>(HttpClient client, string path, object? body)
    {
        using var response = await client.PostAsJsonAsync(path, body, Json);
        return (await response.Content.ReadFromJsonAsync<T>(Json))!;
    }

    private static async Task<HttpStatusCode> SendAsync(
        HttpClient client,
        string path,
        object? body = null
    )
    {
        using var response = await client.PostAsJsonAsync(path, body, Json);
        return response.StatusCode;
    }
}
