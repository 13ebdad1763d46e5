using System.CommandLine;
using Waverless.Cli.Apps;
using Waverless.Cli.Children;
using Waverless.Cli.Commands;
using Waverless.Cli.Dev.Apps;
using Waverless.Cli.Dev.Clusters;
using Waverless.Cli.Dev.Logs;

namespace Waverless.Cli.Dev;

/// <summary><c>waverless dev</c>: runs apps during development and reloads changed files.</summary>
internal static class DevCommand
{
    private const int NodesMax = 9;
    private static readonly TimeSpan DebounceDelay = TimeSpan.FromMilliseconds(60);

    private static readonly Argument<string> Folder = new("folder")
    {
        Description = "An app or a folder of apps. Default: the current folder",
        DefaultValueFactory = _ => ".",
    };

    private static readonly Option<int> Nodes = new("--nodes")
    {
        Description =
            $"Runs a cluster with this number of nodes, 2 to {NodesMax}, to test failures",
        DefaultValueFactory = _ => 1,
        HelpName = "N",
    };

    private static readonly Option<string?> Data = new("--data")
    {
        Description = "The folder for the data. Default: a new temporary folder",
        HelpName = "FOLDER",
    };

    public static Command Create() =>
        new ToolCommand(
            "dev",
            "Runs the apps in a folder and reloads changed files. --url sets the address",
            "waverless dev apps",
            "waverless dev apps --nodes 3",
            "waverless dev apps --url http://localhost:6000 --data dev-data"
        )
        {
            Folder,
            Nodes,
            Data,
        }.WithAction(RunAsync);

    private static async Task<ExitCode> RunAsync(CommandRun run, CancellationToken ct)
    {
        var root = Path.TrimEndingDirectorySeparator(run.Terminal.PathOf(run.Get(Folder)));
        if (LocalScript.Find(run, root) is { HasManifest: false })
        {
            run.Output.Note(LocalScript.NotInDev);
        }

        if (!Directory.Exists(root))
        {
            throw new ToolException(
                ExitCode.NotFound,
                "no_folder",
                $"The folder '{root}' does not exist; expected an app or a folder of apps.",
                "Create an app with 'waverless new'."
            );
        }

        using var data = new DataFolder(
            run.Get(Data) is { } kept ? run.Terminal.PathOf(kept) : null
        );
        await using var live = new LiveLog(run.Output, run.Terminal.Time);
        var folders = new AppFolders(root);
        var log = new SourcePaths(live, data.Path, folders);
        var count = run.Get(Nodes);
        run.Output.Note(count == 1 ? "Starting a node ..." : $"Starting {count} nodes ...");
        await using var nodes = await StartAsync(run, data.Path, log, ct);
        var changes = new ChangeQueue();
        var builds = Path.Combine(data.Path, "builds");
        using var parts = new DevServices(
            () => nodes.Client,
            builds,
            log,
            live.Hold,
            run.Terminal.Time
        );
        var reloader = new AppReloader(parts);
        using var watcher = new AppWatcher(root, folders, changes);
        await reloader.ReloadAsync(folders.Find(), ct);
        await nodes.ServeAsync(ct);
        live.Flush();
        DevBanner.Print(run.Output, nodes.Url, reloader.Served);
        if (nodes is DevCluster cluster)
        {
            // Not awaited, because reading from a terminal cannot be cancelled.
            _ = new ClusterPrompt(cluster, run.Output).RunAsync(run.Terminal.OpenInput(), ct);
        }

        try
        {
            while (true)
            {
                var changed = await changes.TakeAsync(DebounceDelay, run.Terminal.Time, ct);
                _ = reloader.ReloadAsync(changed, ct);
            }
        }
        catch (OperationCanceledException)
        {
            // Ctrl+C is the normal way to stop this command, so the cancellation is not an error.
            await reloader.EndAsync(ct);
            // Stop the log first, so that it does not show warnings caused by the shutdown.
            await live.DisposeAsync();
            return ExitCode.Ok;
        }
    }

    private static async Task<IDevNodes> StartAsync(
        CommandRun run,
        string data,
        ILogSink log,
        CancellationToken ct
    )
    {
        var count = run.Get(Nodes);
        return count switch
        {
            1 => await DevNode.StartAsync(
                new NodeSettings
                {
                    Url = ListenUrl.Of(run.Url),
                    DataFolder = data,
                    Apps = [],
                    AwaitsApps = true,
                },
                log,
                ct
            ),
            > 1 and <= NodesMax => await DevCluster.StartAsync(count, run.Url, data, log, ct),
            _ => throw ToolException.Usage($"--nodes is {count}; expected 1 to {NodesMax}."),
        };
    }
}
