using ClusterSample;
using Samples;
using Waverless.Shared;
using Waverless.Splitting;

namespace MapReduceSample;

/// <summary>Builds both indexes on a master and two workers, and kills a worker during each run.</summary>
internal static class Check
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(20);

    public static async Task<bool> RunAsync(IConfiguration options)
    {
        var folder = Directory.CreateTempSubdirectory("map-reduce-").FullName;
        var log = new LogCheck([.. LogGroups.Of(Faults.Peers | Faults.Store | Faults.Database)]);
        var nodes = CreateNodes(options, folder, log);
        using var deadline = new CancellationTokenSource(Timeout);
        try
        {
            var corpus = new Corpus(
                Path.Combine(folder, "documents"),
                options.GetValue("megabytes", 40L) << 20
            );
            await Task.WhenAll(nodes.Select(node => node.StartAsync(deadline.Token)));
            var isRight = await BuildAsync(
                "index",
                corpus,
                nodes[0],
                victim: nodes[1],
                deadline.Token
            );
            isRight &= await BuildAsync(
                "index_c",
                corpus,
                nodes[0],
                victim: nodes[2],
                deadline.Token
            );
            return log.Verify() && isRight;
        }
        finally
        {
            nodes.ForEach(node => node.Dispose());
            Directory.Delete(folder, recursive: true);
        }
    }

    private static List<NodeProcess> CreateNodes(
        IConfiguration options,
        string folder,
        LogCheck log
    )
    {
        var ports = ClusterFileText.FreePorts(3, first: null);
        var file = Path.Combine(folder, "cluster.yaml");
        File.WriteAllText(file, ClusterFileText.Write(ports));
        return
        [
            .. ports.Select((port, index) => new NodeProcess(port + 1, SettingsOf(index + 1), log)),
        ];

        string[] SettingsOf(int id)
        {
            string[] cluster = options["postgres"] is { } database
                ? [$"--postgres={database}"]
                : [$"--Waverless:ClusterFile={file}", $"--Waverless:NodeId={id}"];
            string[] transport = options["transport"] is { } name
                ? [$"--Waverless:Transport={name}"]
                : [];

            // The check asks for the health of a node that still loads, which .NET logs as an error.
            const string Quiet =
                "--Logging:LogLevel:Microsoft.Extensions.Diagnostics.HealthChecks=None";
            return [$"--Waverless:DataFolder={folder}/node-{id}", Quiet, .. cluster, .. transport];
        }
    }

    private static async Task<bool> BuildAsync(
        string app,
        Corpus corpus,
        NodeProcess master,
        NodeProcess victim,
        CancellationToken ct
    )
    {
        using var documents = new StreamContent(File.OpenRead(corpus.Path));
        using var accepted = await master.Http.PostAsync($"/{app}/map?run=check", documents, ct);
        Console.WriteLine(
            $"{app}: {(int)accepted.StatusCode} {await accepted.Content.ReadAsStringAsync(ct)}"
        );
        accepted.EnsureSuccessStatusCode();

        var before = await ReadRunAsync(app, master, ct);
        victim.Kill();
        Console.WriteLine(
            $"{app}: killed a worker at {string.Join(", ", before!.Stages.Select(Describe))}"
        );
        await victim.StartAsync(ct);

        var run = before;
        while (!run.HasEnded)
        {
            await Task.Delay(200, ct);
            run = await ReadRunAsync(app, master, ct) ?? run;
        }

        var words = new HashSet<string>();
        var wrong = 0;
        foreach (var key in run.Outputs)
        {
            var share = await master.Http.GetStringAsync(
                $"/_waverless/api/v1/kv/{app}/value?key={key}",
                ct
            );
            wrong += share
                .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Count(line => !corpus.Contains(line) || !words.Add(line.Split('\t', 2)[0]));
        }

        Console.WriteLine(
            $"{app}: {run.State}{run.Error}, "
                + $"{words.Count} of {corpus.WordCount} words are right, {wrong} are wrong"
        );
        return !before.HasEnded && words.Count == corpus.WordCount && wrong == 0;
    }

    private static string Describe(SplitProgress stage) =>
        $"{stage.Function} {stage.Done}/{stage.Total}";

    /// <summary>Returns null while the partition of the run is unavailable.</summary>
    private static async Task<SplitRun?> ReadRunAsync(
        string app,
        NodeProcess node,
        CancellationToken ct
    )
    {
        using var response = await node.Http.GetAsync($"/runs/{app}/check", ct);
        return response.IsSuccessStatusCode
            ? await response.Content.ReadFromJsonAsync<SplitRun>(ct)
            : null;
    }
}
