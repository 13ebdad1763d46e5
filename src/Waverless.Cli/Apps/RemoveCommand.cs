using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Apps;

/// <summary><c>waverless remove</c>: removes an app from all nodes.</summary>
internal static class RemoveCommand
{
    public static Command Create()
    {
        var app = new Argument<string>("app") { Description = "The app" };
        var delete = new Option<bool>("--delete-data")
        {
            Description =
                "Permanently deletes the app's data, also if an earlier removal has kept it",
        };
        return new ToolCommand(
            "remove",
            "Removes an app, and keeps or deletes its data",
            "waverless remove shop",
            "waverless remove shop --delete-data"
        )
        {
            app,
            delete,
        }.WithAction(
            async (run, ct) =>
            {
                var response = await run.Node.PostAsync<RemovalResult>(
                    $"apps/{Uri.EscapeDataString(run.Get(app))}/remove",
                    QueryText.Of(("deleteData", run.Get(delete))),
                    null,
                    ct
                );
                var data = response.Value.DataDeleted ? "deleted" : "kept";
                run.Output.PrintResponse(
                    response,
                    $"Removed {response.Value.App} and {data} its data"
                );
            }
        );
    }
}
