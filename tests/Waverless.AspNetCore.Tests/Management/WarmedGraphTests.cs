using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Management;

public sealed class WarmedGraphTests
{
    [Fact]
    public async Task The_live_graph_names_a_warmed_function_and_its_cause()
    {
        var apps = Directory.CreateTempSubdirectory("waverless-warmed-");
        var mail = apps.CreateSubdirectory("mail").FullName;
        await File.WriteAllTextAsync(Path.Combine(mail, "app.jar"), "x");
        await File.WriteAllTextAsync(
            Path.Combine(mail, "app.yaml"),
            "fns:\n  send:\n    messages:\n"
        );
        await using var node = await WebNode.StartAsync(w =>
            w.AddApps(apps.FullName)
                .AddFunction("shop/buy", () => "bought", f => f.Get().Sends("mail/send"))
                .Services.AddSingleton<IFunctionRuntime, FakeJarRuntime>()
        );
        await node.Client.GetStringAsync("/shop/buy");

        JsonNode? start = null;
        await Eventually.HoldsAsync(async () =>
        {
            var live = JsonNode.Parse(
                await node.Client.GetStringAsync("/_waverless/api/v1/graph/live")
            );
            start = live!["warmed"]!.AsArray().SingleOrDefault();
            return (string?)start?["outcome"] == "ready";
        });
        Assert.Equal(
            "mail/send message shop/buy",
            $"{start!["function"]} {start["reason"]} {start["cause"]}"
        );
        apps.Delete(recursive: true);
    }
}
