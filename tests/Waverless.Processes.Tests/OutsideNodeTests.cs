using System.Globalization;
using Waverless.Apps;
using Waverless.Processes.Support;

namespace Waverless.Processes;

/// <summary>Apps on a node in a separate process.</summary>
public sealed class OutsideNodeTests
{
    [FullRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_node_that_is_killed_leaves_no_process(bool withItsGroup)
    {
        const string Manifest = """
            fns:
              pid: {http.get: {call: indirect}}
              fork: {http.get: {call: indirect}}
            """;
        await using var node = await OutsideNode.StartAsync();
        await node.DeployAsync(ProcessPackage.OfFunctions(Manifest));
        string[] processes =
        [
            await node.Http.GetStringAsync("/tested/pid"),
            await node.Http.GetStringAsync("/tested/fork"),
            await node.Http.GetStringAsync("/tested/fork"),
        ];
        Assert.All(processes, pid => Assert.True(Signals.IsThere(pid)));

        await (withItsGroup ? node.KillGroupAsync() : node.KillAsync());

        await Eventually.HoldsAsync(() => Task.FromResult(!processes.Any(Signals.IsThere)));
    }

    [DeepRunFact]
    public async Task Redeploying_under_load_fails_no_request()
    {
        const int Deployments = 5;
        const int Callers = 4;
        await using var node = await OutsideNode.StartAsync();
        await node.DeployAsync(Version(0));
        using var stop = new CancellationTokenSource();
        var seen = new int[Callers];
        var callers = Enumerable
            .Range(0, Callers)
            .Select(caller => CallAsync(node, seen, caller, stop.Token))
            .ToList();
        for (var version = 1; version <= Deployments; version++)
        {
            await node.DeployAsync(Version(version));
            var deployed = version;
            await Eventually.HoldsAsync(() =>
            {
                Assert.DoesNotContain(callers, caller => caller.IsFaulted);
                return Task.FromResult(seen.All(answered => answered == deployed));
            });
        }

        await stop.CancelAsync();
        await Task.WhenAll(callers);
    }

    /// <summary>
    /// Calls continuously. Throws if a call fails or returns an older version than before.
    /// </summary>
    private static async Task CallAsync(
        OutsideNode node,
        int[] seen,
        int caller,
        CancellationToken stop
    )
    {
        while (!stop.IsCancellationRequested)
        {
            var lines = await node.Http.GetStringAsync("/tested/environment", default);
            var line = lines.Split('\n').Single(text => text.StartsWith("VERSION="));
            var version = int.Parse(line["VERSION=".Length..], CultureInfo.InvariantCulture);
            Assert.True(
                version >= seen[caller],
                $"Version {version} answered after version {seen[caller]}."
            );
            Volatile.Write(ref seen[caller], version);
        }
    }

    private static AppPackage Version(int number) =>
        ProcessPackage.OfFunctions(
            $$"""
            fns:
              environment:
                http.get: {call: indirect}
            env: {VERSION: "{{number}}"}
            """
        );
}
