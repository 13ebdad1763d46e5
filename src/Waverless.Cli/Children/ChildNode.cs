using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Cli.Children.Cuts;
using Waverless.Cli.Dev.Logs;
using Waverless.Experiments;
using Waverless.Nodes;
using Waverless.Scheduling;

namespace Waverless.Cli.Children;

/// <summary>
/// Runs a node in a child process and executes the commands of the parent process.
/// </summary>
internal sealed class ChildNode(ParentProcess parent) : ILogSink
{
    /// <summary>Command that drops all traffic between this node and others.</summary>
    public const string Cut = "cut";

    /// <summary>Command that restores the network.</summary>
    public const string Heal = "heal";

    /// <summary>Command that marks the apps as deployed, which makes the node ready.</summary>
    public const string Serve = "serve";

    /// <summary>
    /// Command that ends the idle instances of an app, so that its next call is a cold start.
    /// </summary>
    public const string Trim = "trim";

    /// <summary>Command that selects a scheduler by its name.</summary>
    public const string Schedule = "schedule";

    private bool _isQuiet;

    public async Task<ExitCode> RunAsync(NodeSettings settings, CancellationToken ct)
    {
        _isQuiet = settings.IsQuiet;
        var network = new CutNetwork();
        await using var node = NodeHost.Build(settings, this, network);
        try
        {
            await node.StartAsync(ct);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            parent.WriteLine(ChildJson.Write(new ChildLine(Failed: e.Message)));
            return ExitCode.Failed;
        }

        parent.WriteLine(ChildJson.Write(new ChildLine(Ready: node.Urls.First())));
        while (await parent.ReadLineAsync(ct) is { } order)
        {
            await ExecuteAsync(node, network, order.Split(' ', 2), ct);
            parent.WriteLine(ChildJson.Write(new ChildLine(Done: order)));
        }

        await node.StopAsync(ct);
        return ExitCode.Ok;
    }

    public void Add(LogEntry entry)
    {
        if (!_isQuiet || entry.Kind <= LogKind.Warning)
        {
            parent.WriteLine(ChildJson.Write(new ChildLine(Entry: entry)));
        }
    }

    private static async Task ExecuteAsync(
        WebApplication node,
        CutNetwork network,
        string[] order,
        CancellationToken ct
    )
    {
        switch (order)
        {
            case [Cut]:
                network.Cut();
                break;
            case [Heal]:
                network.Heal();
                break;
            case [Serve]:
                node.Services.GetRequiredService<AppsCheck>().AreServed = true;
                break;
            case [Trim, var app]:
                var apps = node.Services.GetRequiredService<Node>().Catalog.Current.Apps;
                await apps[app].Loaded.TrimAsync(0, ct);
                break;
            case [Schedule, var name]:
                var scheduler = node.Services.GetRequiredService<SchedulerCatalog>().Find(name);
                node.Services.GetRequiredService<SelectedScheduler>().Select(scheduler);
                break;
        }
    }
}
