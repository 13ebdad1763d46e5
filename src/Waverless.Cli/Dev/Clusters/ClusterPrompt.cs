using System.Globalization;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.Dev.Clusters;

/// <summary>Executes commands that the user types to control the nodes of a cluster.</summary>
internal sealed class ClusterPrompt(DevCluster cluster, CommandOutput output)
{
    private const string Usage =
        "kill N, start N, pause N, resume N, partition N (cut its network), heal N, nodes";

    /// <summary>Reads and executes commands, one per line, until the input ends.</summary>
    public async Task RunAsync(Stream input, CancellationToken ct)
    {
        output.Note($"Commands: {Usage}.");
        using var lines = new StreamReader(input);
        while (await lines.ReadLineAsync(ct) is { } line)
        {
            var words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            try
            {
                await ExecuteAsync(words, ct);
            }
            catch (ToolException failure)
            {
                output.Fail(failure);
            }
        }
    }

    private async Task ExecuteAsync(string[] words, CancellationToken ct)
    {
        switch (words)
        {
            case []:
                return;
            case ["nodes"]:
                PrintNodes();
                return;
            case [var verb, var number] when NodeOf(number) is { } node:
                await ExecuteAsync(verb, node, ct);
                output.Note($"Node {node}: {cluster.StateOf(node)}.");
                return;
            default:
                throw UnknownCommand(string.Join(' ', words));
        }
    }

    private Task ExecuteAsync(string verb, int node, CancellationToken ct)
    {
        switch (verb)
        {
            case "kill":
                return cluster.KillAsync(node);
            case "start":
                return cluster.StartAsync(node, ct);
            case "pause":
                cluster.Pause(node);
                return Task.CompletedTask;
            case "resume":
                return cluster.ResumeAsync(node);
            case "partition":
                return cluster.CutAsync(node, ct);
            case "heal":
                return cluster.HealAsync(node, ct);
            default:
                throw UnknownCommand(verb);
        }
    }

    private int? NodeOf(string number) =>
        int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var node)
        && node >= 1
        && node <= cluster.Count
            ? node
            : null;

    private void PrintNodes()
    {
        var table = new TextTable(">Node", "State", "HTTP");
        for (var node = 1; node <= cluster.Count; node++)
        {
            table.Add(
                node.ToString(CultureInfo.InvariantCulture),
                cluster.StateOf(node),
                cluster.UrlOf(node)
            );
        }

        output.Table(table);
    }

    private ToolException UnknownCommand(string words) =>
        ToolException.Usage(
            $"Unknown command '{words}'; expected {Usage}, with N from 1 to {cluster.Count}."
        );
}
