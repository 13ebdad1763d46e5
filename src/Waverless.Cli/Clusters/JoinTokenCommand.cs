using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Clusters;

/// <summary>
/// <c>waverless join-token</c>: creates a token with which a new host can join the cluster.
/// </summary>
internal static class JoinTokenCommand
{
    public static Command Create()
    {
        var lifetime = Durations.Option(
            "--lifetime",
            "How long the token is valid, up to 7d. Default: 1h"
        );
        return new ToolCommand(
            "join-token",
            "Creates a one-time token that lets a host join the cluster",
            "waverless join-token --lifetime 2h"
        )
        {
            lifetime,
        }.WithAction(
            async (run, ct) =>
            {
                var query = QueryText.Of(("lifetime", run.Get(lifetime)));
                var (token, json) = await run.Node.PostAsync<JoinTokenInfo>(
                    "cluster/tokens",
                    query,
                    null,
                    ct
                );
                if (run.Output.IsJson)
                {
                    run.Output.Json(json);
                    return;
                }

                run.Output.Members(
                    ("token", token.Token),
                    ("address", token.Address),
                    ("node", token.Node),
                    ("expires", token.Expires)
                );
                run.Output.Note(
                    "In the configuration of the new host, set Waverless:Join:Address and "
                        + "Waverless:Join:Token to these values, and Waverless:Join:Node:Addr to its address."
                );
            }
        );
    }
}
