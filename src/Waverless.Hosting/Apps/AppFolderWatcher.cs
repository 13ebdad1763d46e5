using System.Reflection.Metadata;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Waverless.Concurrency;
using Waverless.Hosting.Packages;

namespace Waverless.Hosting;

/// <summary>Reports changed apps to <c>dotnet watch</c>, which watches only the files of the build.</summary>
/// <remarks>Polling also covers folders that are created, replaced or linked later.</remarks>
/// <param name="paths">Full paths that the host loads apps from.</param>
/// <param name="signalFile">File of the build. A change of its content restarts the host.</param>
/// <param name="logger">Receives failures to write the file.</param>
internal sealed class AppFolderWatcher(
    IReadOnlyList<string> paths,
    string signalFile,
    ILogger<AppFolderWatcher> logger
) : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private HashSet<string> _files = [.. paths.SelectMany(Describe)];

    /// <summary>Null unless the host runs with the hot reload of <c>dotnet watch</c>.</summary>
    public static string? SignalFile =>
        MetadataUpdater.IsSupported && Environment.GetEnvironmentVariable("DOTNET_WATCH") == "1"
            ? AppContext.GetData("Waverless.WatchFile") as string
            : null;

    /// <summary>Source folders of the apps that the build copies to its output.</summary>
    public static string[] CopiedApps =>
        (AppContext.GetData("Waverless.CopiedApps") as string)?.Split('|') ?? [];

    public void Poll()
    {
        HashSet<string> files = [.. paths.SelectMany(Describe)];
        if (files.SetEquals(_files))
        {
            return;
        }

        try
        {
            // If an invalid app fails the next start, the tool waits for an edit of the listed paths.
            File.WriteAllLines(
                signalFile,
                [Path.GetRandomFileName(), .. paths.SelectMany(AppFinder.Locate)]
            );
            _files = files;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Log.RestartNotRequested(logger, signalFile, e);
        }
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        new BackgroundLoop(TimeProvider.System, PollInterval, stoppingToken).RunAsync(() =>
        {
            Poll();
            return new(Round.Later);
        });

    private static List<string> Describe(string path)
    {
        try
        {
            return
            [
                .. AppFinder
                    .Locate(path)
                    .SelectMany(app => File.Exists(app) ? [new FileInfo(app)] : FilesIn(new(app)))
                    .Select(file =>
                        $"{file.FullName} {(file as FileInfo)?.Length} {file.LastWriteTimeUtc:O}"
                    ),
            ];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [e.Message];
        }
    }

    // The build and the node write to the excluded folders, which would restart the host endlessly.
    private static IEnumerable<FileSystemInfo> FilesIn(DirectoryInfo folder) =>
        folder
            .EnumerateFileSystemInfos()
            .Where(entry => entry.Name is not (['.', ..] or "obj" or "waverless-data"))
            .SelectMany(entry =>
                entry is DirectoryInfo { LinkTarget: null, Name: not "node_modules" } inner
                    ? FilesIn(inner)
                    : [entry]
            );
}
