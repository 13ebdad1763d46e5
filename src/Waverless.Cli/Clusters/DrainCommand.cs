using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Clusters;

/// <summary><c>waverless drain</c>: removes a node from the cluster without loss of data.</summary>
internal static class DrainCommand
{
    public static Command Create()
    {
        var node = new Argument<uint?>("node")
        {
            Description = "The id of the node. Default: the node that receives the request",
            Arity = ArgumentArity.ZeroOrOne,
        };
        return new ToolCommand(
            "drain",
            "Prepares a node for shutdown by finishing its work and moving its data",
            "waverless drain 4"
        )
        {
            node,
        }.WithAction(
            async (run, ct) =>
            {
                var leaving = run.GetOptional(node);
                run.Output.Note($"Draining node {leaving?.ToString() ?? run.Url.Authority} ...");
                var query = QueryText.Of(("node", leaving));
                var response = await run.Node.PostAsync<LeaveResult>(
                    "cluster/leave",
                    query,
                    null,
                    ct
                );
                run.Output.PrintResponse(
                    response,
                    $"Node {response.Value.Node} has {response.Value.State} the cluster and can be stopped."
                );
            }
        );
    }
}
