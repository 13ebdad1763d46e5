using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Maintenance;

/// <summary>
/// <c>waverless triggers</c>: pauses and resumes triggers (key changes, messages and timers).
/// </summary>
internal static class TriggersCommand
{
    private static readonly Option<string?> Node = new("--node")
    {
        Description = "Only this node. Default: all nodes of the cluster",
        HelpName = "ID",
    };

    public static Command Create() =>
        new ToolCommand(
            "triggers",
            "Pauses and resumes triggers (key changes, messages and timers)",
            "waverless triggers pause"
        )
        {
            CreateOne("status", "Shows whether triggers are paused", HttpMethod.Get, ""),
            CreateOne(
                "pause",
                "Pauses triggers. Events are queued until you run 'resume'",
                HttpMethod.Post,
                "/pause"
            ),
            CreateOne("resume", "Resumes triggers", HttpMethod.Post, "/resume"),
        };

    private static ToolCommand CreateOne(
        string name,
        string description,
        HttpMethod method,
        string path
    ) =>
        new ToolCommand(name, description, $"waverless triggers {name}") { Node }.WithAction(
            async (run, ct) =>
            {
                var response = await run.Node.SendJsonAsync<TriggersInfo>(
                    method,
                    "triggers" + path,
                    QueryText.Of(("node", run.Get(Node))),
                    null,
                    ct
                );
                run.Output.PrintResponse(response, StateOf(response.Value));
            }
        );

    private static Phrase StateOf(TriggersInfo response)
    {
        var nodes = response.Nodes.ToLookup(node => node.Paused, node => node.Node);
        return !nodes.Contains(true) ? new("running", Tone.Good)
            : !nodes.Contains(false) ? new("paused", Tone.Warning)
            : new($"paused on node {string.Join(", ", nodes[true])}", Tone.Warning);
    }
}
