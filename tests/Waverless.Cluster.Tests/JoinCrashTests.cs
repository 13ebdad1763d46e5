using Waverless.SampleProcesses;

namespace Waverless.ClusterProcesses;

/// <summary>
/// Crashes of joining hosts, and of the node that signs their certificates. After a restart, the
/// host joins as the node that its token names, and no data is lost.
/// </summary>
[Collection(OneAtATime.Name)]
[ExpectsLog(Faults.Functions | Faults.Store, LogId.DeploymentFailed)]
public sealed class JoinCrashTests
{
    /// <summary>Exit code of a process that a failpoint has killed: 128 + SIGKILL.</summary>
    private const int KilledExitCode = 128 + 9;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>Steps after which a joining host is killed.</summary>
    private static readonly string[] Steps =
    [
        "JoinCertified",
        "JoinCertificateKept",
        "JoinNodesKept",
        "JoinSeen",
        "JoinShardsArrived",
    ];

    [DeepRunFact]
    [Alone]
    public async Task A_host_that_crashes_at_any_step_of_a_join_joins_on_its_next_start()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no signals.");
        await using var cluster = await StartAsync();
        var tally = new Tally();
        var book = new LedgerBook(tally);
        var writing = Traffic.Start([.. cluster.Nodes], tally, book.AddAsync, callers: 1, Pause);
        var ids = cluster.Nodes.Select(node => node.Id).ToHashSet();
        foreach (var step in Steps)
        {
            var node = await cluster.InviteAsync();
            Assert.True(ids.Add(node.Id), $"the id {node.Id} was assigned twice");
            Assert.True(await node.RunAsync(step) == KilledExitCode, $"{step}:\n{node.Output}");

            await node.StartAsync();
            await ServesAsync(cluster, node);
            await LeaveAsync(cluster, node);
            await writing.MoreAsync(20);
        }

        await writing.StopAsync();
        TestContext.Current.TestOutputHelper?.WriteLine($"{tally}");
        tally.Check();
        await book.CheckAsync(cluster);
    }

    [DeepRunFact]
    [ExpectsLog(LogId.JoinRefused)]
    public async Task After_the_signer_crashes_during_a_join_only_the_same_node_can_reuse_the_token()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no signals.");
        await using var cluster = await StartAsync();
        var node = await cluster.InviteAsync();
        await cluster.Master.KillAsync();
        await cluster.Master.StartAsync("JoinTokenTaken");

        // The token can be used only when the port for join requests is open.
        while (!cluster.Master.HasEnded)
        {
            Assert.NotEqual(0, await node.RunAsync());
            Assert.Contains("could not join", node.Output, StringComparison.Ordinal);
        }

        Assert.Equal(KilledExitCode, await cluster.Master.EndedAsync());
        await cluster.Master.StartAsync();
        using var elsewhere = new TemporaryFolder();
        await using var other = node.With($"--Waverless:CertificateFolder={elsewhere.Path}");
        await RefusedAsync(other, "was already used");
        await node.StartAsync();
        await ServesAsync(cluster, node);
    }

    private static Task<ProcessCluster> StartAsync() =>
        ProcessCluster.StartAsync("Tcp", NodePlace.OnLoopback(2));

    /// <summary>
    /// Checks that the host has joined as the node of its token, and owns partitions.
    /// </summary>
    private static async Task ServesAsync(ProcessCluster cluster, ProcessNode node)
    {
        Assert.Equal(node.Id, (await node.GetAsync("members")).GetProperty("self").GetInt32());
        await cluster.SettleAsync(placement => ProcessCluster.AppsAt(placement, node.Id) > 0);
    }

    private static async Task LeaveAsync(ProcessCluster cluster, ProcessNode node)
    {
        await node.PostAsync("leave");
        await node.KillAsync();
        cluster.Nodes.Remove(node);
        await node.DisposeAsync();
    }

    /// <summary>Checks that a host is rejected with the given reason.</summary>
    private static async Task RefusedAsync(ProcessNode node, string reason)
    {
        do
        {
            Assert.NotEqual(0, await node.RunAsync());
        } while (node.Output.Contains("Unreachable", StringComparison.Ordinal));

        Assert.Contains(reason, node.Output, StringComparison.Ordinal);
    }
}
