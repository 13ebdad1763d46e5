using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using Waverless.Diagnostics;
using Waverless.SampleProcesses;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>
/// Kills the host of the sample OrdersInSql while it processes orders. Each order inserts a row and
/// sends a message, which inserts a row into another table. A third of the orders use the outbox.
/// </summary>
public sealed class CrashTests : IDisposable
{
    private const int Clients = 8;
    private const int OrdersPerRound = 100;

    private readonly PostgresServer _server = Start();
    private readonly HttpClient _http = new();
    private readonly ConcurrentQueue<int> _open = new();
    private int _last;
    private int _placed;

    private static int Rounds =>
        Environment.GetEnvironmentVariable("WAVERLESS_CRASH_ROUNDS") is { Length: > 0 } rounds
            ? int.Parse(rounds, CultureInfo.InvariantCulture)
            : DeepRun.Choose(1, 2);

    public void Dispose()
    {
        _http.Dispose();
        _server.Dispose();
    }

    [DeepRunFact]
    [Alone]
    [ExpectsLog(Faults.Peers, LogId.RemovingNode)]
    public async Task Rows_and_messages_stay_consistent_when_the_host_is_killed()
    {
        for (var round = 1; round <= Rounds; round++)
        {
            await using var killed = await StartAsync();
            var clients = PlaceOrdersAsync(killed, int.MaxValue);
            await Eventually.HoldsAsync(() =>
                _placed >= round * OrdersPerRound || clients.IsCompleted
            );

            await killed.Host.KillAsync();
            await clients;
        }

        await VerifyAsync();
    }

    [DeepRunFact]
    [Alone]
    [ExpectsLog(Faults.Peers, LogId.RemovingNode)]
    public async Task Rows_and_messages_stay_consistent_after_a_crash_at_each_step_of_a_staged_commit()
    {
        const int Killed = 128 + 9;
        var random = new Random(TestSeed.Value);
        foreach (
            var place in Enum.GetValues<Failpoint>()
                .Where(one => $"{one}".StartsWith("Staged", StringComparison.Ordinal))
        )
        {
            if (place == Failpoint.StagedRecovered)
            {
                // The previous crash has left a staged commit, which the host finds without a request.
                await using var next = Launch($"{place}");
                Assert.Equal(Killed, await next.WaitForExitAsync());
                continue;
            }

            await using var host = await StartAsync($"{place}:{random.Next(50, 100)}");
            await PlaceOrdersAsync(host, _last + (100 * OrdersPerRound));
            Assert.True(host.Host.HasExited, $"{place} was not reached");
            Assert.Equal(Killed, await host.Host.WaitForExitAsync());
        }

        await VerifyAsync();
    }

    private async Task VerifyAsync()
    {
        // The requests without an answer are sent again with the same idempotency key.
        await using var last = await StartAsync();
        await PlaceOrdersAsync(last, _last);
        Assert.Equal(_last, _placed);
        Assert.Equal(_last, await CountAsync("SELECT count(*) FROM \"Orders\""));
        Assert.Equal(
            1_000_000 - _last,
            await CountAsync("SELECT \"Stock\"::bigint FROM \"Items\" WHERE \"Id\" = 'tea'")
        );
        await Eventually.HoldsAsync(async () =>
            await CountAsync("SELECT count(DISTINCT \"Order\") FROM \"Mails\"") >= _last
        );

        Assert.Equal(_last, await CountAsync("SELECT count(*) FROM \"Mails\""));
    }

    private static PostgresServer Start()
    {
        Assert.SkipWhen(
            PostgresServer.MissingReason is not null,
            PostgresServer.MissingReason ?? ""
        );
        return PostgresServer.Start("fsync=off");
    }

    private ChildProcess Launch(string failpoint) =>
        ChildProcess.Start(
            "OrdersInSql",
            ["--database", _server.ConnectionString, "--url", "http://127.0.0.1:0"],
            new Dictionary<string, string> { [Failpoints.Variable] = failpoint }
        );

    private async Task<RunningHost> StartAsync(string failpoint = "")
    {
        var host = Launch(failpoint);
        var line = await host.WaitForLineAsync("Listening on ");
        return new RunningHost(host, new Uri(line.Split(' ', ';')[2]));
    }

    /// <summary>
    /// Places orders until one with the given number is placed, or until the host is killed.
    /// </summary>
    private Task PlaceOrdersAsync(RunningHost host, int until) =>
        Task.WhenAll(Enumerable.Range(0, Clients).Select(_ => PlaceAsync(host, until)));

    private async Task PlaceAsync(RunningHost host, int until)
    {
        while (true)
        {
            if (!_open.TryDequeue(out var id))
            {
                if (_last >= until)
                {
                    return;
                }

                id = Interlocked.Increment(ref _last);
            }

            if (await IsPlacedAsync(host, id))
            {
                Interlocked.Increment(ref _placed);
                continue;
            }

            _open.Enqueue(id);
            if (host.Host.HasExited)
            {
                return;
            }

            await Task.Delay(20, TestContext.Current.CancellationToken);
        }
    }

    private async Task<bool> IsPlacedAsync(RunningHost host, int id)
    {
        using var request = new HttpRequestMessage(
            HttpMethod.Post,
            new Uri(host.Address, id % 3 == 0 ? "/orders" : "/shop/order")
        )
        {
            Content = JsonContent.Create(
                new
                {
                    Id = $"{id}",
                    Item = "tea",
                    Count = 1,
                }
            ),
        };
        request.Headers.Add("Idempotency-Key", $"{id}");
        try
        {
            using var response = await _http.SendAsync(request);
            var text = await response.Content.ReadAsStringAsync();

            // After a start, the partition is available when the killed host has lost its lease.
            Assert.True(
                response.StatusCode is HttpStatusCode.OK or HttpStatusCode.ServiceUnavailable,
                $"{response.StatusCode} {text}"
            );
            return response.IsSuccessStatusCode;
        }
        catch (Exception e) when (e is HttpRequestException or SocketException)
        {
            return false;
        }
    }

    private async Task<long> CountAsync(string sql) =>
        (long)(await SqlDatabase.RunAsync(_server.ConnectionString, sql))!;

    private sealed record RunningHost(ChildProcess Host, Uri Address) : IAsyncDisposable
    {
        public ValueTask DisposeAsync() => Host.DisposeAsync();
    }
}
