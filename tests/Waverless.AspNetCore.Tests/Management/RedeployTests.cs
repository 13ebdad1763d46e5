using System.Collections.Concurrent;
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Management;

public sealed class RedeployTests
{
    [Fact]
    public async Task Redeploying_under_traffic_fails_no_request_and_never_serves_an_older_version()
    {
        const int Deploys = 20;
        const int Callers = 4;
        await using var node = await WebNode.StartAsync(w =>
            w.Services.AddSingleton<IFunctionRuntime, FakeJarRuntime>()
        );
        await DeployAsync(node, 0);
        using var stop = new CancellationTokenSource();
        var responses = new ConcurrentQueue<int>();
        var callers = Enumerable
            .Range(0, Callers)
            .Select(_ => Task.Run(() => CallAsync(node, responses, stop.Token)))
            .ToArray();

        for (var version = 1; version <= Deploys; version++)
        {
            await DeployAsync(node, version);
            var seen = responses.Count;
            while (responses.Count < seen + Callers)
            {
                Assert.DoesNotContain(callers, caller => caller.IsFaulted);
                await Task.Yield();
            }
        }

        await stop.CancelAsync();
        await Task.WhenAll(callers);

        Assert.Contains(Deploys, responses);
        Assert.True(responses.Distinct().Count() > Deploys / 2);
    }

    private static async Task CallAsync(
        WebNode node,
        ConcurrentQueue<int> responses,
        CancellationToken stop
    )
    {
        var last = 0;
        while (!stop.IsCancellationRequested)
        {
            var response = await node.Client.GetStringAsync("/app/version", CancellationToken.None);
            var version = int.Parse(response, CultureInfo.InvariantCulture);
            Assert.True(version >= last, $"Version {version} answered after version {last}.");
            last = version;
            responses.Enqueue(version);
        }
    }

    private static async Task DeployAsync(WebNode node, int version)
    {
        var zip = Zip.App(version.ToString(CultureInfo.InvariantCulture));
        var response = await node.Client.PostAsync("/appmgmt/upload_app", Zip.Form(("app", zip)));
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }
}
