using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Clusters;

/// <summary>
/// <c>waverless session</c>: shows the name and role with which the node has authenticated the
/// caller.
/// </summary>
internal static class SessionCommand
{
    public static Command Create() =>
        new ToolCommand(
            "session",
            "Shows which node responds, and your name and role on that node",
            "waverless session --url http://10.0.0.1:5000"
        ).WithAction(
            async (run, ct) =>
            {
                var (session, json) = await run.Node.GetAsync<SessionInfo>(
                    "session",
                    QueryText.None,
                    ct
                );
                if (run.Output.IsJson)
                {
                    run.Output.Json(json);
                    return;
                }

                run.Output.Members(
                    ("name", session.Name),
                    ("role", session.Role),
                    ("node", session.Node),
                    ("version", session.Version),
                    ("clustered", session.Clustered)
                );
            }
        );
}
