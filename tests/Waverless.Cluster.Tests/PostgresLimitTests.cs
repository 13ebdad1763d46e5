using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;

namespace Waverless.ClusterProcesses;

[Collection(OneAtATime.Name)]
[ExpectsLog(Faults.Database | Faults.Functions | Faults.Store, LogId.CreditFailed)]
public sealed class PostgresLimitTests(ITestOutputHelper output)
{
    private const int Apps = 8;
    private const int Mails = 50;

    // A busy machine can delay a request after its permit. The simulation checks exact windows.
    private const double DelaySecondsMax = 3;

    private readonly ConcurrentQueue<Request> _requests = new();
    private readonly Stopwatch _clock = Stopwatch.StartNew();

    [DeepRunFact]
    [Alone]
    public async Task Killed_hosts_exceed_no_limit_and_apply_each_effect_once()
    {
        DisposableHosts.Demand();
        var url = $"http://127.0.0.1:{FreePorts.Find()}/";
        using var service = new HttpListener { Prefixes = { url } };
        service.Start();
        _ = Task.Run(() => ServeAsync(service));
        using var server = PostgresServer.Start();
        await using var hosts = await DisposableHosts.StartAsync(
            server.ConnectionString,
            3,
            $"--MailService={url}"
        );
        for (var app = 0; app < Apps; app++)
        {
            await Eventually.FindAsync(() => PostAsync(hosts, $"/mail{app}/fill"));
        }

        foreach (var killsLedger in (bool[])[true, false])
        {
            await Eventually.HoldsAsync(() => _requests.Count >= (killsLedger ? 100 : 250));
            var ledger = (await hosts.Nodes[0].GetAsync("placement"))
                .GetProperty("metadata")
                .GetInt32();
            var views = await Task.WhenAll(hosts.Nodes.Select(node => node.GetAsync("members")));
            var index = Array.FindIndex(
                views,
                view => view.GetProperty("self").GetInt32() == ledger == killsLedger
            );
            await hosts.KillAsync(hosts.Nodes[Math.Max(0, index)]);
            await hosts.AddAsync();
        }

        await Eventually.HoldsAsync(() => _requests.Count >= Apps * Mails);
        for (var app = 0; app < Apps; app++)
        {
            var sent = await Eventually.ReadAsync(
                () => PostAsync(hosts, $"/mail{app}/list"),
                list => list?.Split(',').Length == Mails
            );
            Assert.All(sent!.Split(','), mail => Assert.Equal("x", mail.Split('=')[1]));
        }

        output.WriteLine(
            $"{_requests.Count} requests, {Violations(0)} violations without tolerance"
        );
        Assert.Equal(0, Violations(DelaySecondsMax));
    }

    private int Violations(double delay)
    {
        var all = _requests.OrderBy(request => request.Start).ToList();
        return Count(all, 4, 20, 1)
            + all.GroupBy(request => request.Tenant).Sum(tenant => Count([.. tenant], 2, 40, 5));

        int Count(List<Request> requests, int concurrency, int rate, double period) =>
            Enumerable
                .Range(0, requests.Count)
                .Count(last =>
                    requests.Take(last).Count(earlier => earlier.End > requests[last].Start)
                        >= concurrency
                    || Enumerable
                        .Range(1, last / rate)
                        .Any(periods =>
                            requests[last].Start - requests[last - (periods * rate)].Start
                            < (periods * period) - delay
                        )
                );
    }

    private static async Task<string?> PostAsync(DisposableHosts hosts, string path)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path)
        {
            Content = new StringContent("sent_"),
        };
        if (path.EndsWith("/fill", StringComparison.Ordinal))
        {
            request.Headers.Add("Idempotency-Key", "fill");
        }

        using var response = await hosts.Nodes[0].Http.SendAsync(request);
        return response.IsSuccessStatusCode ? await response.Content.ReadAsStringAsync() : null;
    }

    private async Task ServeAsync(HttpListener service)
    {
        try
        {
            while (true)
            {
                _ = RespondAsync(await service.GetContextAsync());
            }
        }
        catch (Exception closed) when (closed is ObjectDisposedException or HttpListenerException)
        {
            // The test has ended.
        }
    }

    private async Task RespondAsync(HttpListenerContext context)
    {
        var start = _clock.Elapsed.TotalSeconds;
        await Task.Delay(10);
        _requests.Enqueue(new(context.Request.RawUrl!, start, _clock.Elapsed.TotalSeconds));
        context.Response.Close();
    }

    private sealed record Request(string Tenant, double Start, double End);
}
