using System.Collections.Concurrent;
using System.Net;
using Waverless.Released.Building;
using Waverless.Shared;

namespace Waverless.Released.Updating;

/// <summary>Updates a cluster host by host under load, rolls it back, and checks every order.</summary>
internal sealed class RollingUpdate(Hosts hosts, bool hasWorkflows)
{
    private const int Shops = 4;
    private const int OrdersAfterChange = 3;

    private readonly ConcurrentQueue<Order> _orders = new();

    // The stage that stops the last host of the new level. 0 if the level does not change.
    private int _loweredStage;

    public static async Task RunAsync(ProgramTree tree, string project, Report report)
    {
        var (old, today) = (
            tree.AssemblyOf(project, Form.Original),
            tree.AssemblyOf(project, Form.Source)
        );

        await RunAsync(
            tree,
            "update",
            [old],
            [
                [today, .. tree.Release.Settings],
            ],
            report
        );
        if (tree.Release.LevelChange is var (before, after))
        {
            // Today's hosts return to the level of the release before the rollback.
            string[] levels = before == after ? [after] : [after, before];
            await RunAsync(
                tree,
                $"update from level {before} to {after}",
                [old, $"Waverless:Defaults={before}"],
                [.. levels.Select(level => new[] { today, $"Waverless:Defaults={level}" })],
                report
            );
        }
    }

    private static async Task RunAsync(
        ProgramTree tree,
        string name,
        string[] old,
        string[][] today,
        Report report
    )
    {
        var isVersion1 = tree.Release.IsNumbered;
        foreach (var usesPostgres in (bool[])(isVersion1 ? [false, true] : [false]))
        {
            var store = usesPostgres ? "PostgreSQL" : "disks";
            var title = $"{tree.Release.Name} {name} and rollback on {store}";
            var log = tree.Log($"{name.Replace(' ', '-')}.{store}");
            if (usesPostgres && PostgresServer.MissingReason is { } reason)
            {
                report.Fail(title, reason);
                continue;
            }

            using var server = usesPostgres ? PostgresServer.Start() : null;
            using var hosts = new Hosts(server?.ConnectionString, log);
            try
            {
                var orders = await new RollingUpdate(hosts, isVersion1).RunAsync(old, today);
                report.Pass(1);
                report.Print($"{title}: {orders} orders are complete");
            }
            catch (CheckException exception)
            {
                report.Fail(title, $"{exception.Message}\nThe output of the hosts is in {log}.");
            }
        }
    }

    private static Task ForEachAsync(IEnumerable<Order> orders, Func<Order, Task> action) =>
        Parallel.ForEachAsync(
            orders,
            new ParallelOptions { MaxDegreeOfParallelism = Shops },
            async (order, _) => await action(order)
        );

    private async Task<int> RunAsync(string[] old, string[][] today)
    {
        _loweredStage = today.Length > 1 ? today.Length * Hosts.Count : 0;
        var all = Enumerable.Range(0, Hosts.Count).ToList();
        all.ForEach(host => hosts.Start(host, old));
        await Task.WhenAll(all.Select(hosts.WaitUntilReadyAsync));
        await LoadAsync(0, Task.CompletedTask);

        // The same order in both directions makes the first host both newer and older than the others.
        string[][] rounds = [.. today, old];
        var lastStage = rounds.Length * Hosts.Count;
        for (var stage = 1; stage <= lastStage; stage++)
        {
            await LoadAsync(
                stage,
                ReplaceAsync((stage - 1) % Hosts.Count, rounds[(stage - 1) / Hosts.Count])
            );
            await ForEachAsync(
                _orders.Where(order => Math.Min(order.DueStage, lastStage) == stage),
                CompleteAsync
            );
        }

        await ForEachAsync(_orders, VerifyAsync);
        return _orders.Count;
    }

    private async Task ReplaceAsync(int host, string[] program)
    {
        await hosts.StopAsync(host);
        hosts.Start(host, program);
        await hosts.WaitUntilReadyAsync(host);
    }

    private Task LoadAsync(int stage, Task change) =>
        Task.WhenAll(
            Enumerable
                .Range(0, Shops)
                .Select(shop => PlaceOrdersAsync($"shop{shop}", stage, change))
                .Prepend(change)
        );

    private async Task PlaceOrdersAsync(string shop, int stage, Task change)
    {
        for (var (number, left) = (0, OrdersAfterChange); left > 0 && !change.IsFaulted; number++)
        {
            var id = $"s{stage}n{number}";
            var receipt = await hosts.PostAsync($"{shop}/place", id, key: id);
            var order = new Order(shop, id, receipt, DueStageOf(stage, number));
            if (hasWorkflows)
            {
                await hosts.PostAsync($"{order.Workflow}/start");
            }

            _orders.Enqueue(order);
            left -= change.IsCompleted ? 1 : 0;
            await Task.WhenAny(change, Task.Delay(750));
        }
    }

    private int DueStageOf(int stage, int number)
    {
        // Orders stay open for one to three stages, so that each version continues the other's work.
        var due = stage + 1 + (number % Hosts.Count);
        if (stage == 0 || stage > _loweredStage)
        {
            return due;
        }

        // The release cannot continue runs of the new level, so they end before the rollback. Runs that
        // begin next to a released host must not have that level.
        return stage == 1 && number % 2 == 0 ? int.MaxValue : Math.Min(due, _loweredStage);
    }

    private async Task CompleteAsync(Order order)
    {
        var place = $"{order.Shop}/place";
        if (await hosts.PostAsync(place, order.Id, key: order.Id) != order.Receipt)
        {
            throw new CheckException(
                $"Repeating the idempotency key of {order} returned another receipt."
            );
        }

        await hosts.PostAsync(place, "other", key: order.Id, HttpStatusCode.UnprocessableEntity);
        if (hasWorkflows)
        {
            await hosts.PostAsync($"{order.Workflow}/start");
            await hosts.PostAsync($"{order.Workflow}/approve");
        }

        await VerifyAsync(order);
    }

    private Task VerifyAsync(Order order) =>
        Hosts.RetryAsync(async () =>
        {
            List<string> expected = [order.Receipt, "booked"];
            if (hasWorkflows)
            {
                var status = await hosts.PostAsync($"{order.Workflow}/status");
                if (status.Split('"') is not ["Succeeded {", .., var label, "}"])
                {
                    return $"the workflow of {order} is {status}";
                }

                expected.AddRange(label, "approved");
            }

            var stored = await hosts.PostAsync($"{order.Shop}/read", order.Id);
            return stored.Split(' ').Order().SequenceEqual(expected.Order())
                ? null
                : $"{order} has the effects '{stored}' instead of '{string.Join(' ', expected)}'";
        });

    private sealed record Order(string Shop, string Id, string Receipt, int DueStage)
    {
        public string Workflow => $"workflows/{Shop}/{Id}";
    }
}
