using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Apps;

/// <summary>
/// <c>waverless rollback</c>: returns to an earlier version of an app on all nodes.
/// </summary>
internal static class RollbackCommand
{
    public static Command Create()
    {
        var app = new Argument<string>("app") { Description = "The app" };
        var version = new Option<string?>("--version")
        {
            Description = "A version listed by 'waverless apps APP'. Default: the previous version",
            HelpName = "HASH",
        };
        return new ToolCommand(
            "rollback",
            "Rolls an app back to an earlier version",
            "waverless rollback shop"
        )
        {
            app,
            version,
        }.WithAction(
            async (run, ct) =>
            {
                var response = await run.Node.PostAsync<DeploymentInfo>(
                    $"apps/{Uri.EscapeDataString(run.Get(app))}/rollback",
                    QueryText.Of(("version", run.Get(version))),
                    null,
                    ct
                );
                run.Output.PrintResponse(
                    response,
                    $"{response.Value.App} runs version {response.Value.Version} again"
                );
            }
        );
    }
}
