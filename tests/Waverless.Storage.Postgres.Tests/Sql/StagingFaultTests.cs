using System.Text;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>A defect that a test injects between the engine and the database.</summary>
public enum StagingDefect
{
    None,
    NoEpochCheck,
    RollbackIgnored,
    StagedRowsKept,
    StagedRowsIgnored,
    WrongOrder,
}

/// <summary>Owners that stop while their transactions are at random steps.</summary>
public sealed class StagingFaultTests
{
    private const int TransactionsPerOwner = 6;

    [FullRunFact]
    public async Task Rows_keys_and_messages_stay_together_under_random_takeovers() =>
        Assert.Null(await FindViolationAsync(StagingDefect.None, DeepRun.Choose(10, 50)));

    [DeepRunTheory]
    [InlineData(StagingDefect.NoEpochCheck)]
    [InlineData(StagingDefect.RollbackIgnored)]
    [InlineData(StagingDefect.StagedRowsKept)]
    [InlineData(StagingDefect.StagedRowsIgnored)]
    [InlineData(StagingDefect.WrongOrder)]
    public async Task Random_takeovers_detect_an_injected_defect(StagingDefect defect) =>
        Assert.NotNull(await FindViolationAsync(defect, owners: 10));

    private static async Task<string?> FindViolationAsync(StagingDefect defect, int owners)
    {
        await using var rig = await StagingRig.StartAsync();
        rig.Defect = defect;
        var (random, orders) = (new Random(1), new List<HeldTransaction>());
        for (var owner = 0; owner < owners; owner++)
        {
            var (first, finished) = (orders.Count, random.Next(3));
            for (var i = 0; i < TransactionsPerOwner; i++)
            {
                var held = await rig.BeginAsync(commit => Build(commit, orders.Count + 1));
                orders.Add(held);
                var (head, ticket) = await held.Reserved.Task;
                var isCancelled = random.Next(4) == 0;
                if (isCancelled)
                {
                    await rig.Place.Resolver.ResolveTicketAsync(head, ticket);
                }

                if (i < finished)
                {
                    var expected = isCancelled ? CommitStatus.Rejected : CommitStatus.Committed;
                    if ((await held.FinishAsync()).Status != expected)
                    {
                        return $"Order {orders.Count} is not {expected}.";
                    }
                }
                else if (random.Next(3) > 0)
                {
                    await held.SendAsync();
                }
            }

            await rig.TakeOverAsync();
            var results = await Task.WhenAll(orders.Select(held => held.FinishAsync()));
            if (await CompareAsync(rig, results, first) is { } violation)
            {
                return violation;
            }
        }

        return null;
    }

    private static async Task<string?> CompareAsync(
        StagingRig rig,
        CommitResult[] results,
        int first
    )
    {
        var rows = (int[])
            (
                await SqlDatabase.RunAsync(
                    rig.Place.Database,
                    "SELECT array(SELECT id FROM orders ORDER BY id)"
                )
            )!;
        for (var id = first + 1; id <= results.Length; id++)
        {
            var (hasRow, hasKey) = (rows.Contains(id), await rig.GetAsync($"{id}") is not null);
            var status = results[id - 1].Status;
            if (
                hasRow != hasKey
                || status == (hasRow ? CommitStatus.Rejected : CommitStatus.Committed)
            )
            {
                return $"Order {id} is {status}. Row: {hasRow}, key: {hasKey}.";
            }
        }

        var messages = await rig.Engine.ReadEventsAsync(
            StagingRig.P,
            new("f", EventState.Ready),
            default,
            1_000,
            TestContext.Current.CancellationToken
        );
        var last = await rig.GetAsync("last") ?? "0";
        return messages.Count == rows.Length && last == $"{rows.LastOrDefault()}"
            ? null
            : $"{rows.Length} rows have {messages.Count} messages. The last writer was {last}.";
    }

    private static void Build(Commit commit, int id)
    {
        var name = Encoding.UTF8.GetBytes($"{id}");
        commit.Put(name, name);
        commit.Put("last"u8, name);
        StagingTests.AddEvent(commit, EventState.Ready);
    }
}
