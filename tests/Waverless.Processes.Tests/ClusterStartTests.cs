using System.Text;
using Waverless.Kv;
using Waverless.Processes.Support;

namespace Waverless.Processes;

/// <summary>Nodes share files that speed up the start of processes.</summary>
public sealed class ClusterStartTests
{
    private const int Started = 6000;
    private const int Fetched = 6014;
    private const int Refused = 6015;

    [DeepRunFact]
    public async Task A_node_fetches_a_shared_class_archive_before_starting_its_first_process()
    {
        ProcessPackage.RequireProgram("java");
        await using var cluster = new ProcessCluster(ProcessPackage.OfJar());
        await cluster.StartAsync(1);
        await cluster.CallAsync(1, "hello");
        await OfferedAsync(cluster);
        await cluster.StartAsync(2);
        await cluster.LoggedAsync(2, Fetched);
        Assert.False(cluster.HasLogged(2, Started));
        await cluster.WarmAsync(2);
        Assert.Contains(
            MappedFiles.All(),
            map =>
                map.EndsWith("/app.jsa", StringComparison.Ordinal)
                && map.Contains(cluster.DataOf(2), StringComparison.Ordinal)
        );
    }

    [DeepRunFact]
    [ExpectsLog(LogId.StartFilesRefused)]
    public async Task Corrupted_shared_bytecode_is_rejected_and_compiled_again()
    {
        ProcessPackage.RequireProgram("python3");
        await using var cluster = new ProcessCluster(ProcessPackage.OfSample("python_words"));
        await cluster.StartAsync(1);
        await cluster.CallAsync(1, "hello");
        var record = await OfferedAsync(cluster);
        var hash = Encoding.UTF8.GetString(record.Value.Span);
        await cluster
            .Metadata(1)
            .SetBlobAsync($"start-files/{hash}", new MemoryStream("something else"u8.ToArray()));
        await cluster.StartAsync(2);
        await cluster.LoggedAsync(2, Refused);
        Assert.False(cluster.HasLogged(2, Fetched));
        await cluster.WarmAsync(2);
        Assert.NotEqual(record.Number, (await OfferedAsync(cluster)).Number);
    }

    [FullRunFact]
    public async Task A_node_compiles_its_own_bytecode_when_the_node_with_the_shared_files_is_down()
    {
        ProcessPackage.RequireProgram("python3");
        await using var cluster = new ProcessCluster(ProcessPackage.OfSample("python_words"));
        await cluster.StartAsync(1);
        await cluster.StartAsync(2);
        await cluster.StopAsync(1);
        await cluster.WarmAsync(2);
        Assert.True(cluster.HasLogged(2, Started));
        Assert.False(cluster.HasLogged(2, Fetched));
        await Eventually.HoldsAsync(() =>
            Task.FromResult(
                Directory
                    .EnumerateFiles(cluster.DataOf(2), "*.pyc", SearchOption.AllDirectories)
                    .Any()
            )
        );
    }

    /// <summary>Waits for the record of the files that a node has created.</summary>
    private static async Task<KvEntry> OfferedAsync(ProcessCluster cluster)
    {
        IReadOnlyList<KvEntry> offered = [];
        await Eventually.HoldsAsync(async () =>
        {
            var page = await cluster.Metadata(1).ScanAsync(KvRange.Prefix("start/tested/"));
            offered = page.Entries;
            return offered.Count > 0;
        });
        return Assert.Single(offered);
    }
}
