using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Waverless.Testing.Contracts.Databases;

/// <summary>Starts hosts of the <see cref="OrderApp"/>, sends orders, and checks their rows.</summary>
internal abstract class DatabaseCases : CaseGroup
{
    private const int Groups = 8;

    /// <summary>Time without progress after which a case fails with the logs of its hosts.</summary>
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(90);

    private static readonly string[] Stages = ["packed", "shipped", "reminded", "billed", "filed"];

    private readonly int _seed = int.TryParse(
        Environment.GetEnvironmentVariable("WAVERLESS_CHECK_SEED"),
        CultureInfo.InvariantCulture,
        out var seed
    )
        ? seed
        : Random.Shared.Next();

    private readonly ConcurrentQueue<HostProcess> _hosts = new();
    private readonly ConcurrentQueue<string> _committed = new();
    private readonly string _folder = Directory.CreateTempSubdirectory("waverless-").FullName;
    private ProcessStartInfo _start = null!;
    private int _lastOrder;

    // The load pauses at this number of orders, so that a slow machine builds no backlog.
    private volatile int _committedMax;

    protected DatabaseStorageContract Suite { get; private set; } = null!;

    /// <summary>Selects the faults. Not thread-safe.</summary>
    protected Random Faults { get; private set; } = null!;

    private HostProcess[] Running => [.. _hosts.Where(host => !host.WasKilled)];

    public override async Task SetUpAsync(ContractSuite suite)
    {
        Suite = (DatabaseStorageContract)suite;
        Faults = new(_seed);
        _start = await Suite.CreateDatabase();
    }

    public override async Task TearDownAsync()
    {
        foreach (var host in _hosts)
        {
            await host.KillAsync();
            host.Dispose();
        }

        Directory.Delete(_folder, recursive: true);
    }

    protected static bool IsError(string reply) =>
        reply.StartsWith(HostProcess.Error, StringComparison.Ordinal);

    /// <summary>Starts a host, and waits until it accepts commands.</summary>
    /// <param name="holds">Whether the host holds the orders whose kind names a place.</param>
    /// <param name="folder">Data folder. Null for a new folder.</param>
    protected async Task<HostProcess> StartAsync(bool holds = false, string? folder = null)
    {
        var host = new HostProcess(
            _start,
            folder ?? Path.Combine(_folder, $"{Guid.NewGuid():N}"),
            holds
        );
        _hosts.Enqueue(host);
        await AskAsync(host, "ping");
        return host;
    }

    /// <summary>Kills all hosts, deletes their folders, and starts a new host.</summary>
    protected async Task<HostProcess> ReplaceAllAsync()
    {
        RequireRunningHosts();
        await Task.WhenAll(Running.Select(host => host.KillAsync()));
        foreach (var folder in Directory.GetDirectories(_folder))
        {
            Directory.Delete(folder, recursive: true);
        }

        return await StartAsync();
    }

    /// <summary>Repeats a command until it succeeds. A host refuses commands during a takeover.</summary>
    protected async Task<string> AskAsync(HostProcess host, string command)
    {
        var reply = "";
        await WaitAsync(async () =>
        {
            reply = await host.SendAsync(command, Ct);
            return IsError(reply) ? $"The command '{command}' fails." : null;
        });
        return reply;
    }

    /// <summary>Commits an order, and returns its id.</summary>
    /// <param name="host">Runs the transaction.</param>
    /// <param name="kind">Kind of the order, or the place at which a holding host stops it.</param>
    /// <param name="group">Partition key. Null to use all groups in turn.</param>
    protected async Task<string> OrderAsync(
        HostProcess host,
        string kind = "plain",
        string? group = null
    )
    {
        string? id = null;
        await WaitAsync(async () =>
        {
            id = await TryOrderAsync(host, kind, group);
            return id is null ? "The host commits no order." : null;
        });
        return id!;
    }

    /// <summary>Commits orders of new groups until the holding host runs one, and returns its id.</summary>
    protected async Task<string> OrderHeldAsync(HostProcess holder, string place)
    {
        while (true)
        {
            var id = await OrderAsync(holder, place, $"h{_lastOrder}");
            var held = holder.WhenHolding(id);
            await WaitAsync(async () =>
            {
                // Without row versions, the read waits for the transaction of the held run.
                var rows = holder.SendAsync("rows", Ct);
                await Task.WhenAny(held, rows);
                return
                    held.IsCompleted
                    || (await rows).Contains($"filed {id}", StringComparison.Ordinal)
                    ? null
                    : $"Order {id} does not reach the place '{place}'.";
            });
            if (held.IsCompleted)
            {
                return id;
            }
        }
    }

    /// <summary>Sends orders of all kinds to random hosts while the faults occur.</summary>
    protected async Task UnderLoadAsync(Func<Task> faults)
    {
        string[] kinds =
        [
            "plain",
            "plain",
            OrderApp.Retried,
            OrderApp.Failing,
            OrderApp.RolledBack,
        ];
        var running = faults();
        await Task.WhenAll(running, SendAsync(new(_seed + 1)), SendAsync(new(_seed + 2)));

        async Task SendAsync(Random random)
        {
            // A frozen or starting host replies later, and must not stop the load on the others.
            Dictionary<HostProcess, Task> orders = [];
            while (!running.IsCompleted)
            {
                var idle = Array.FindAll(
                    Running,
                    host => orders.GetValueOrDefault(host)?.IsCompleted != false
                );
                if (idle.Length > 0 && _committed.Count < _committedMax)
                {
                    var host = idle[random.Next(idle.Length)];
                    orders[host] = TryOrderAsync(host, kinds[random.Next(kinds.Length)], null);
                }

                await Task.Delay(random.Next(150), Ct);
            }
        }
    }

    /// <summary>Waits until a few more orders have committed, and then for a random time.</summary>
    protected async Task LetWorkAsync()
    {
        var target = _committed.Count + 10;
        _committedMax = target + 15;
        await WaitAsync(() =>
            Task.FromResult(_committed.Count < target ? "The hosts commit no orders." : null)
        );
        await Task.Delay(Faults.Next(500), Ct);
    }

    protected async Task<string[]> ReadRowsAsync(HostProcess host) =>
        (await AskAsync(host, "rows")).Split(',', StringSplitOptions.RemoveEmptyEntries);

    protected Task WaitForRowAsync(HostProcess host, string row) =>
        WaitAsync(async () =>
        {
            var rows = await ReadRowsAsync(host);
            return rows.Contains(row)
                ? null
                : $"The row '{row}' is missing among {rows.Length} rows.";
        });

    /// <summary>
    /// Checks the rows and counters, and again on a new host, which would repeat work whose end was lost.
    /// </summary>
    protected async Task<HostProcess> ExpectExactAfterReloadAsync(HostProcess host)
    {
        await ExpectExactAsync(host);
        var next = await ReplaceAllAsync();
        foreach (var group in (await ReadOrdersAsync(next)).Select(OrderApp.GroupOf).Distinct())
        {
            await OrderAsync(next, group: group);
        }

        await ExpectExactAsync(next);
        return next;
    }

    /// <summary>Waits until each committed order has each row once, and checks the counters.</summary>
    protected async Task ExpectExactAsync(HostProcess host)
    {
        await WaitAsync(async () =>
        {
            var committed = _committed.ToArray();
            var rows = await ReadRowsAsync(host);
            var repeated = rows.CountBy(row => row)
                .Where(row => row.Value > 1)
                .Select(row => row.Key);
            Require(Describe("Rows were added more than once", repeated));
            Require(Describe("Rows of a rollback have committed", rows.Where(IsRolledBack)));

            var orders = OrdersOf(rows).ToArray();
            var counts = orders.CountBy(OrderApp.GroupOf).ToArray();
            string[] expected =
            [
                .. committed.Select(id => $"ordered {id}"),
                .. from id in orders from stage in Stages select $"{stage} {id}",
                .. from count in counts
                from number in Enumerable.Range(1, count.Value)
                select $"counted {count.Key}-{number}",
            ];
            var results =
                from row in rows
                let word = row.Split(' ')[0]
                where word == "counted" || Stages.Contains(word)
                select row;
            return Describe("Rows are missing", expected.Except(rows))
                ?? Describe("Rows belong to no committed order", results.Except(expected))
                ?? await CompareCountersAsync(host, counts);
        });
    }

    /// <summary>Polls until a check returns null instead of a problem.</summary>
    protected async Task WaitAsync(Func<Task<string?>> check)
    {
        string? last = null;
        var unchanged = Stopwatch.StartNew();
        while (true)
        {
            var checking = check();
            try
            {
                await checking.WaitAsync(StallTimeout * 2, Ct);
            }
            catch (TimeoutException)
            {
                Fail("A host does not reply.");
            }

            if (await checking is not { } problem)
            {
                return;
            }

            RequireRunningHosts();
            if (problem != last)
            {
                last = problem;
                unchanged.Restart();
            }
            else if (unchanged.Elapsed > StallTimeout)
            {
                Fail(problem);
            }

            await Task.Delay(300, Ct);
        }
    }

    /// <summary>Fails the case, unless the problem is null.</summary>
    protected void Require(string? problem)
    {
        if (problem is not null)
        {
            Fail(problem);
        }
    }

    private static IEnumerable<string> OrdersOf(string[] rows) =>
        from row in rows
        let words = row.Split(' ')
        where words[0] == "ordered" && OrderApp.KindOf(words[1]) != OrderApp.Failing
        select words[1];

    private static bool IsRolledBack(string row) =>
        row.EndsWith(OrderApp.RolledBack, StringComparison.Ordinal)
        || (
            row.EndsWith(OrderApp.Failing, StringComparison.Ordinal)
            && !row.StartsWith("ordered", StringComparison.Ordinal)
        );

    private static string? Describe(string problem, IEnumerable<string> rows) =>
        rows.Order().ToArray() is [_, ..] all
            ? $"{problem} ({all.Length}): {string.Join(", ", all.Take(20))}."
            : null;

    private async Task<IEnumerable<string>> ReadOrdersAsync(HostProcess host) =>
        OrdersOf(await ReadRowsAsync(host));

    private async Task<string?> CompareCountersAsync(
        HostProcess host,
        KeyValuePair<string, int>[] counts
    )
    {
        foreach (var (group, count) in counts)
        {
            var value = await AskAsync(host, $"count {group}");
            if (value != $"{count}")
            {
                return $"The counter of {group} is {value} after {count} orders.";
            }
        }

        return null;
    }

    /// <summary>Returns the id. Null if the order has failed, or if its outcome is unknown.</summary>
    private async Task<string?> TryOrderAsync(HostProcess host, string kind, string? group)
    {
        var number = Interlocked.Increment(ref _lastOrder);
        var id = $"{group ?? $"g{number % Groups}"}-{number}-{kind}";
        if (IsError(await host.SendAsync($"order {id}", Ct)))
        {
            return null;
        }

        _committed.Enqueue(id);
        return id;
    }

    private void RequireRunningHosts()
    {
        if (_hosts.Any(host => host.HasEnded && !host.WasKilled))
        {
            Fail("A host has ended without being killed.");
        }
    }

    [DoesNotReturn]
    private void Fail(string problem)
    {
        var logs = _hosts.Select((host, index) => $"\n\nLog of host {index + 1}:\n{host.Log}");
        throw new InvalidOperationException(
            $"{problem} The faults had WAVERLESS_CHECK_SEED={_seed}.{string.Concat(logs.TakeLast(3))}"
        );
    }
}
