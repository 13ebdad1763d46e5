using Waverless.Apps;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Apps;

/// <summary>Reports the progress of compilations while a deployment is waiting for them.</summary>
/// <param name="report">Receives a line of text for each app that is being compiled.</param>
/// <param name="time">The clock.</param>
internal sealed class CompileProgress(Action<string> report, TimeProvider time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    /// <summary>Describes the compilation of each app on its slowest node.</summary>
    public static IEnumerable<string> Describe(IEnumerable<CompilationInfo>? compilations) =>
        (compilations ?? [])
            .OrderBy(one => one.Progress)
            .DistinctBy(one => one.App)
            .Select(one =>
                $"Compiling '{one.App}' ({Units.Bytes(one.Bytes)}) on node {one.Node}: "
                + (
                    one.ElapsedMs is null
                        ? "waiting for another app"
                        : $"about {(int)(one.Progress * 100)} % after {Units.Duration(one.ElapsedMs)}"
                )
            );

    /// <summary>Reports progress until the token is cancelled.</summary>
    public async Task ShowAsync(NodeClient node, List<AppPackage> packages, CancellationToken ct)
    {
        var apps = packages.Select(package => package.Manifest.Name).ToHashSet();
        try
        {
            while (true)
            {
                await Task.Delay(PollInterval, time, ct);
                var (list, _) = await node.GetAsync<AppList>(
                    "apps",
                    QueryText.Of(("limit", 1)),
                    ct
                );
                foreach (var line in Describe(list.Compiling?.Where(one => apps.Contains(one.App))))
                {
                    report(line);
                }
            }
        }
        catch (Exception e) when (e is OperationCanceledException or ToolException)
        {
            // The deployment reports its own failure, and does not depend on this request.
        }
    }
}
