using System.Net;
using System.Text.Json.Nodes;
using Samples;

namespace Claims;

/// <summary>Sends claims to a host, kills the host at several points, and checks the effects.</summary>
internal sealed class Tour(HostProcess host, Bank bank, HttpClient http)
{
    /// <summary>Maximum time to wait for the host.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private const string Workflows = $"/_waverless/api/v1/workflows/{ClaimWorkflow.Address}";
    private static readonly TimeSpan ShortHold = TimeSpan.FromSeconds(2);

    private bool _passed = true;

    /// <summary>Returns whether all steps have passed.</summary>
    public static async Task<bool> RunAsync()
    {
        var folder = Directory.CreateTempSubdirectory("waverless-claims-").FullName;
        var passed = false;

        // The bank declines one claim, whose workflow then fails.
        var log = new LogCheck(1900);
        try
        {
            await using var host = new HostProcess(folder, log);
            using var http = new HttpClient();
            passed = await new Tour(
                host,
                new Bank(Path.Combine(folder, "bank")),
                http
            ).RunStepsAsync();
        }
        catch (Exception failure) when (failure is TimeoutException or HttpRequestException)
        {
            Console.WriteLine($"FAIL {failure.Message}");
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }

        passed &= log.Verify();
        Console.WriteLine(passed ? "All steps passed." : "A step failed.");
        return passed;
    }

    private async Task<bool> RunStepsAsync()
    {
        await SubmitInRelease1Async();
        await DeployRelease2Async();
        await KillDuringPaymentAsync();
        await RefuseAsync();
        await CancelAsync();

        Console.WriteLine("Each effect has happened once:");
        await ShowEffectsAsync("old", "please review, paid", "reserved 120, booked 120", "payment");
        await ShowEffectsAsync("new", "please review, paid", "reserved 80, booked 80", "payment");
        await ShowEffectsAsync("denied", "please review, refused", "none", "none");
        await ShowEffectsAsync("large", "please review", "reserved 50000, released 50000", "none");
        await ShowEffectsAsync(
            "undone",
            "please review",
            "reserved 60, released 60",
            "payment, refund"
        );
        return _passed;
    }

    private async Task SubmitInRelease1Async()
    {
        Console.WriteLine("Release 1 receives the claim 'old' twice.");
        await host.RestartAsync(release: 1, TimeSpan.FromDays(1));
        await SubmitAsync("old", 120);
        await SubmitAsync("old", 120);
        Show("steps of 'old'", Steps(await UntilStepAsync("old", "wait")), "mail/ask, decision");

        Console.WriteLine("The claim 'undone' is approved and paid, and then sleeps for a day.");
        await SubmitAsync("undone", 60);
        await DecideAsync("undone", approved: true);
        await UntilStepAsync("undone", "sleep");
        Show("transfers", List(bank.TransfersOf("undone")), "payment");
    }

    private async Task DeployRelease2Async()
    {
        Console.WriteLine(
            "The host is killed. Release 2 starts, which checks new claims for fraud."
        );
        await host.RestartAsync(release: 2, ShortHold);
        await SubmitAsync("new", 80);
        Show(
            "steps of 'new'",
            Steps(await UntilStepAsync("new", "wait")),
            "check for fraud, check, mail/ask, decision"
        );
        await DecideAsync("new", approved: true);
        Show("end of 'new'", await EndAsync("new"), "succeeded: paid");
    }

    private async Task KillDuringPaymentAsync()
    {
        Console.WriteLine(
            "'old' is approved. The bank pays, but the host is killed before the response."
        );
        bank.IsHanging = true;
        await DecideAsync("old", approved: true);
        await UntilAsync(
            "the payment of 'old'",
            () => Task.FromResult(bank.TransfersOf("old").Length > 0)
        );
        await host.KillAsync();
        bank.IsHanging = false;
        await host.RestartAsync(release: 2, ShortHold);
        await UntilStepAsync("old", "sleep");

        Console.WriteLine("The host is killed again after the payment is recorded.");
        await host.RestartAsync(release: 2, ShortHold);
        Show("end of 'old'", await EndAsync("old"), "succeeded: paid");
        Show(
            "steps of 'old', without the new check",
            Steps(await FindAsync("old")),
            "mail/ask, decision, ledger/reserve, pay, sleep, ledger/book, mail/paid"
        );
        Show("requests to the bank", List(bank.RequestsOf("old")), "pay, pay");
        Show("transfers", List(bank.TransfersOf("old")), "payment");
    }

    private async Task RefuseAsync()
    {
        Console.WriteLine("A reviewer refuses 'denied'. The bank refuses to pay 'large'.");
        await SubmitAsync("denied", 40);
        await DecideAsync("denied", approved: false);
        Show("end of 'denied'", await EndAsync("denied"), "succeeded: refused");
        await SubmitAsync("large", 50_000);
        await DecideAsync("large", approved: true);
        Show(
            "end of 'large'",
            await EndAsync("large"),
            "failed: The bank has refused to pay more than 10000."
        );
        Show("requests to the bank", List(bank.RequestsOf("large")), "check, pay");
    }

    private async Task CancelAsync()
    {
        Console.WriteLine("'undone' has slept through all restarts, and is cancelled.");
        await PostAsync($"{Workflows}/undone/cancel", null);
        Show("end of 'undone'", (await EndAsync("undone")).Split(':')[0], "cancelled");
        Show(
            "steps of 'undone', with the compensations in reverse order",
            Steps(await FindAsync("undone")),
            "mail/ask, decision, ledger/reserve, pay, sleep, bank/refund, ledger/release"
        );
    }

    private async Task ShowEffectsAsync(
        string claim,
        string mails,
        string entries,
        string transfers
    )
    {
        async Task<string> ReadAsync(string path) =>
            List(
                (await http.GetStringAsync(new Uri(host.Address!, path))).Split(
                    '\n',
                    StringSplitOptions.RemoveEmptyEntries
                )
            );

        Show($"mails of '{claim}'", await ReadAsync($"/mail/outbox/{claim}"), mails);
        Show($"ledger of '{claim}'", await ReadAsync($"/ledger/entries/{claim}"), entries);
        Show($"transfers of '{claim}'", List(bank.TransfersOf(claim)), transfers);
    }

    private Task SubmitAsync(string claim, decimal amount) =>
        PostAsync("/claims/submit", new Claim(claim, amount));

    private Task DecideAsync(string claim, bool approved) =>
        PostAsync($"/claims/{claim}/decision", new Decision(approved));

    private async Task PostAsync(string path, object? body)
    {
        using var response = await http.PostAsJsonAsync(new Uri(host.Address!, path), body);
        response.EnsureSuccessStatusCode();
    }

    /// <summary>Returns the status and history of a claim. Null if its workflow has not begun.</summary>
    private async Task<JsonNode?> FindAsync(string claim)
    {
        using var response = await http.GetAsync(new Uri(host.Address!, $"{Workflows}/{claim}"));
        return response.StatusCode == HttpStatusCode.NotFound
            ? null
            : await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>();
    }

    private async Task<JsonNode?> UntilStepAsync(string claim, string kind)
    {
        await UntilAsync(
            $"the step '{kind}' of '{claim}'",
            async () => History(await FindAsync(claim)).Any(step => (string?)step["kind"] == kind)
        );
        return await FindAsync(claim);
    }

    private async Task<string> EndAsync(string claim)
    {
        await UntilAsync(
            $"the end of '{claim}'",
            async () => (string?)(await FindAsync(claim))?["state"] is not (null or "running")
        );
        var workflow = (await FindAsync(claim))!;
        return $"{workflow["state"]}: {workflow["result"] ?? workflow["error"]}";
    }

    private static async Task UntilAsync(string expected, Func<Task<bool>> hasHappened)
    {
        var end = DateTimeOffset.UtcNow + Timeout;
        while (!await hasHappened())
        {
            if (DateTimeOffset.UtcNow > end)
            {
                throw new TimeoutException($"Waited {Timeout.TotalSeconds} s for {expected}.");
            }

            await Task.Delay(50);
        }
    }

    private static IEnumerable<JsonNode> History(JsonNode? workflow) =>
        workflow?["history"]?.AsArray().OfType<JsonNode>() ?? [];

    private static string Steps(JsonNode? workflow) =>
        List(
            from step in History(workflow)
            where (int?)step["step"] > 0
            select (string?)step["name"] is { Length: > 0 } name ? name : $"{step["kind"]}"
        );

    private static string List(IEnumerable<string> items) =>
        string.Join(", ", items.DefaultIfEmpty("none"));

    private void Show(string step, string found, string expected)
    {
        var isRight = found == expected;
        _passed &= isRight;
        Console.WriteLine($"{(isRight ? "ok  " : "FAIL")} {step}: {found}");
        if (!isRight)
        {
            Console.WriteLine($"     expected {expected}");
        }
    }
}
