using System.Diagnostics;
using System.Net;

namespace ClusterSample;

/// <summary>Checks the guarantees of a cluster step by step over HTTP.</summary>
internal static class ClusterCheck
{
    public static async Task<bool> RunAsync(LocalCluster cluster)
    {
        (string Name, Func<Task<string>> Run)[] steps =
        [
            ("any node answers for any app", () => AnyNodeAnswersAsync(cluster)),
            ("functions triggered by keys count a text", () => CountAsync(cluster)),
            ("100 functions run in a row", () => ChainAsync(cluster)),
            (
                "orders placed at any node are paid and mailed once",
                () => OrdersStep.RunAsync(cluster)
            ),
            .. cluster is PostgresCluster hosts ? StepsOf(hosts) : StepsOf((FileCluster)cluster),
        ];
        var failed = 0;
        var ran = new RanWhere();
        foreach (var (index, step) in steps.Index())
        {
            Console.WriteLine($"{index + 1}. {step.Name}");
            try
            {
                Console.WriteLine($"   {await step.Run()}");
                foreach (var line in await ran.TellAsync(cluster))
                {
                    Console.WriteLine($"     {line}");
                }
            }
            catch (Exception e)
                when (e
                        is HttpRequestException
                            or InvalidOperationException
                            or OperationCanceledException
                            or TimeoutException
                )
            {
                failed++;
                Console.WriteLine($"   FAILED: {e.Message}");
            }
        }

        failed += Check.Log.Verify() ? 0 : 1;
        Console.WriteLine(failed == 0 ? $"All {steps.Length} steps passed." : $"{failed} failed.");
        return failed == 0;
    }

    private static (string Name, Func<Task<string>> Run)[] StepsOf(FileCluster cluster) =>
        [
            (
                "an uploaded app runs in processes on several nodes",
                () => ProcessStep.RunAsync(cluster)
            ),
            ("while a worker is down, only its keys are unavailable", () => KillAsync(cluster)),
            ("a frozen worker delays calls only briefly", () => FreezeAsync(cluster)),
            (
                "a node joins by a token, receives partitions, and leaves",
                () => JoinStep.RunAsync(cluster)
            ),
        ];

    private static (string Name, Func<Task<string>> Run)[] StepsOf(PostgresCluster cluster) =>
        [
            ("killed hosts lose and double nothing", () => OwnerStep.KillAsync(cluster)),
            ("a stopped host gives its data to the others", () => OwnerStep.StopAsync(cluster)),
            (
                "a rolling update to changed code fails no request",
                () => UpdateStep.RunAsync(cluster)
            ),
            (
                "an app is repartitioned under load while a host is killed",
                new RepartitionStep(cluster).RunAsync
            ),
        ];

    private static async Task<string> AnyNodeAnswersAsync(LocalCluster cluster)
    {
        for (var i = 0; i < 20; i++)
        {
            foreach (var node in cluster.Nodes.Values)
            {
                await Check.GoodAsync(await node.Http.GetAsync("/where/am_i"));
                await Check.GoodAsync(
                    await node.Http.PostAsync("/fn2/fn2", new StringContent("x"))
                );
            }
        }

        return $"20 calls of each of two apps, at each of {cluster.Nodes.Count} nodes";
    }

    private static async Task<string> CountAsync(LocalCluster cluster)
    {
        foreach (var node in cluster.Nodes.Values)
        {
            await QuickStartApps.CountWordsAsync(node.Http);
        }

        return "8,000 words, counted through each node";
    }

    private static async Task<string> ChainAsync(LocalCluster cluster)
    {
        var began = Stopwatch.GetTimestamp();
        foreach (var node in cluster.Nodes.Values)
        {
            await QuickStartApps.RunChainAsync(node.Http);
        }

        var each = Stopwatch.GetElapsedTime(began) / cluster.Nodes.Count;
        return $"{each.TotalMilliseconds:F1} ms for each chain";
    }

    private static async Task<string> KillAsync(FileCluster cluster)
    {
        var master = cluster.Master;
        const uint Victim = 2;
        await cluster.Nodes[Victim].KillAsync();
        var answers = new Dictionary<HttpStatusCode, int>();
        foreach (
            var path in (string[])["/longchain/chain_state", "/word_count/result", "/where/am_i"]
        )
        {
            var status = (await master.Http.GetAsync(path)).StatusCode;
            answers[status] = answers.GetValueOrDefault(status) + 1;
            Check.Demand(
                status
                    is HttpStatusCode.OK
                        or HttpStatusCode.ServiceUnavailable
                        or HttpStatusCode.BadGateway,
                $"{path} answered {(int)status} while node {Victim} was down"
            );
        }

        await cluster.StartAsync(Victim);
        await Check.UntilAsync(master.Http, "/longchain/chain_state");
        await Check.UntilAsync(master.Http, "/word_count/result?top=1");
        return "while down: " + string.Join(", ", answers.Select(a => $"{(int)a.Key} x{a.Value}"));
    }

    private static async Task<string> FreezeAsync(FileCluster cluster)
    {
        var master = cluster.Master;
        const uint Victim = 3;
        if (!cluster.Nodes.TryGetValue(Victim, out var victim))
        {
            return "skipped: there is only one worker";
        }

        victim.Freeze();
        var longest = TimeSpan.Zero;
        try
        {
            // Calls without keys move to other nodes as soon as this node is suspected of being
            // down.
            var end = Stopwatch.GetTimestamp() + (Stopwatch.Frequency * 8);
            while (Stopwatch.GetTimestamp() < end)
            {
                var began = Stopwatch.GetTimestamp();
                using var answer = await master.Http.GetAsync("/where/am_i");
                var took = Stopwatch.GetElapsedTime(began);
                longest = took > longest ? took : longest;
                await Task.Delay(10);
            }
        }
        finally
        {
            victim.Thaw();
        }

        for (var i = 0; i < 10; i++)
        {
            await Check.GoodAsync(await master.Http.GetAsync("/where/am_i"));
        }

        await Check.UntilAsync(master.Http, "/longchain/chain_state");
        return $"the longest call took {longest.TotalSeconds:F1} s";
    }
}
