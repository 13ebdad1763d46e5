using System.Globalization;
using Waverless.Hosting;
using Waverless.Runtime;

namespace ClusterSample;

/// <summary>
/// An app in two versions, for the rolling update. Version 2 renames the function <c>mail</c> to
/// <c>notify</c>, and replaces the route <c>post1</c> and the function <c>archive1</c>.
/// </summary>
internal static class NewsApp
{
    public static void Add(IWaverlessBuilder waverless, int version)
    {
        var sender = version == 1 ? "news/mail" : "news/notify";
        var archive = $"news/archive{version}";
        foreach (var route in (string[])["news/post", $"news/post{version}"])
        {
            waverless.AddFunction(
                route,
                async (FunctionContext context) =>
                {
                    await context.EnqueueTextAsync(sender, "news");
                    await context.EnqueueTextAsync(archive, "news");
                },
                f => f.Post().Sends(sender).Sends(archive)
            );
        }

        waverless
            .AddFunction(
                sender,
                (FunctionContext context) => CountAsync(context, "sent"),
                f =>
                    (version == 1 ? f : f.FormerNames("mail"))
                        .OnMessage()
                        .Reads("sent")
                        .Writes("sent")
            )
            .AddFunction(
                archive,
                (FunctionContext context) => CountAsync(context, "archived"),
                f => f.OnMessage().Reads("archived").Writes("archived")
            )
            .AddFunction(
                "news/counts",
                async (FunctionContext context) =>
                    $"{await ReadAsync(context, "sent")} {await ReadAsync(context, "archived")}",
                f => f.Get().Reads("sent").Reads("archived")
            );
    }

    private static async Task CountAsync(FunctionContext context, string key) =>
        await context.SetTextAsync(key, $"{await ReadAsync(context, key) + 1}");

    private static async Task<int> ReadAsync(FunctionContext context, string key) =>
        int.Parse(await context.GetTextAsync(key) ?? "0", CultureInfo.InvariantCulture);
}
