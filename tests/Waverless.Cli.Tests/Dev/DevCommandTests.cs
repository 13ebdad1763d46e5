using System.Net;
using System.Net.Sockets;
using Waverless.Cli.Hosts;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.Dev;

public sealed class DevCommandTests
{
    private const string Post = "{http.post: {call: indirect}}";
    private const string Both = "{http.post: {call: indirect}, http.get: {call: indirect}}";

    [FullRunFact]
    public async Task A_changed_app_is_served_without_a_failed_call()
    {
        await using var dev = await DevSession.StartAsync();
        using var end = new CancellationTokenSource();
        var callers = Enumerable.Range(0, 4).Select(_ => CallAsync(dev, end.Token)).ToArray();

        for (var round = 0; round < 5; round++)
        {
            dev.WriteManifest(Both);
            await UntilGetReturnsAsync(dev, HttpStatusCode.OK);
            dev.WriteManifest(Post);
            await UntilGetReturnsAsync(dev, HttpStatusCode.MethodNotAllowed);
        }

        await end.CancelAsync();
        var calls = await Task.WhenAll(callers);
        Assert.All(calls, one => Assert.True(one.Good > 0));
        Assert.All(calls, one => Assert.Equal(0, one.Bad));
    }

    [FullRunFact]
    public async Task An_invalid_manifest_is_logged_with_its_line_and_the_old_version_keeps_serving()
    {
        await using var dev = await DevSession.StartAsync();

        dev.WriteManifest("{http.pots: {call: indirect}}");
        var text = await dev.Out.UntilAsync("The previous version keeps running.");
        Assert.Contains("FAIL", text, StringComparison.Ordinal);
        Assert.Contains("app.yaml(2,9)", text, StringComparison.Ordinal);
        Assert.True(await IsGoodAsync(dev));

        dev.WriteManifest(Both);
        await UntilGetReturnsAsync(dev, HttpStatusCode.OK);
    }

    [Fact]
    public async Task A_failed_build_logs_its_output_and_the_old_version_keeps_serving()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "The script needs a shell.");
        await using var dev = await DevSession.StartAsync();

        var script = Path.Combine(dev.App, "build.sh");
        await File.WriteAllTextAsync(script, "exit 0\n", TestContext.Current.CancellationToken);
        dev.WriteManifest(Both);
        await UntilGetReturnsAsync(dev, HttpStatusCode.OK);
        await File.WriteAllTextAsync(
            script,
            "echo a semicolon is missing; exit 3\n",
            TestContext.Current.CancellationToken
        );

        var text = await dev.Out.UntilAsync("The previous version keeps running.");
        Assert.Contains("a semicolon is missing", text, StringComparison.Ordinal);
        Assert.True(await IsGoodAsync(dev));
    }

    [FullRunFact]
    [ExpectsLog(LogId.ProcessOutput)]
    public async Task A_failed_start_is_logged_with_the_source_file_and_the_old_version_keeps_serving()
    {
        var python = Terminal.OfProcess().FindProgram("python3");
        Assert.SkipWhen(python is null, "It needs Python.");
        await using var dev = await DevSession.StartAsync();
        var source = Path.Combine(await dev.AddAsync("python"), "app.py");
        await File.AppendAllTextAsync(
            source,
            "def broken(:\n",
            TestContext.Current.CancellationToken
        );
        var text = await dev.Out.UntilAsync("The previous version keeps running.");

        Assert.Contains("FAIL shop", text, StringComparison.Ordinal);
        Assert.Contains($"File \"{source}\", line", text, StringComparison.Ordinal);
        Assert.Contains("SyntaxError", text, StringComparison.Ordinal);
        Assert.Equal(
            "hello world",
            await dev.Http.GetStringAsync("shop/hello", TestContext.Current.CancellationToken)
        );
    }

    [Fact]
    public async Task A_failed_call_is_in_the_log_with_its_reason()
    {
        await using var dev = await DevSession.StartAsync();

        using var response = await dev.Http.GetAsync(
            "fn2/fn2",
            TestContext.Current.CancellationToken
        );

        Assert.Equal(HttpStatusCode.MethodNotAllowed, response.StatusCode);
        var text = await dev.Out.UntilAsync("GET 405");
        Assert.Contains("does not support the method GET", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Deleting_an_app_folder_logs_a_warning_and_keeps_serving()
    {
        await using var dev = await DevSession.StartAsync();
        Directory.Delete(dev.App, recursive: true);
        await dev.Out.UntilAsync("no longer has an app.yaml");
        Assert.True(await IsGoodAsync(dev));
    }

    [FullRunFact]
    public async Task A_slow_build_delays_readiness_but_not_other_apps()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "The script needs a shell.");
        using var port = new TcpListener(IPAddress.Loopback, 0);
        port.Start();
        var url = $"http://{port.LocalEndpoint}";
        port.Stop();
        var finish = "";
        await using var dev = DevSession.Begin(
            url,
            root =>
            {
                finish = Path.Combine(root, ".finish");
                var built = Directory.CreateDirectory(Path.Combine(root, "built")).FullName;
                File.WriteAllText(Path.Combine(built, "app.yaml"), $"fns:\n  fn2: {Post}\n");
                File.WriteAllText(
                    Path.Combine(built, "build.sh"),
                    "while [ ! -e ../.finish ]; do sleep 0.1; done; cp ../fn2/app.wasm .\n"
                );
            }
        );
        var tool = new ToolSession { Node = new Uri(url) };

        await dev.Out.UntilAsync("fn2 deployed");
        Assert.True(await IsGoodAsync(dev));
        (await tool.RunAsync("wait", "ready", "--timeout", "1ms")).Ends(ExitCode.TimedOut);
        await File.WriteAllTextAsync(finish, "", TestContext.Current.CancellationToken);
        (await tool.RunAsync("wait", "ready")).Ends(ExitCode.Ok);
        (await tool.RunAsync("invoke", "built/fn2")).Ends(ExitCode.Ok);
        // Apps that are still being built are not reported as failures.
        Assert.DoesNotContain("FAIL", dev.Out.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Dev_fails_with_an_explanation_when_its_address_is_in_use()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var url = $"http://{other.LocalEndpoint}";
        var folder = Repository.PathOf("samples/QuickStart/apps/fn2");

        var response = await new ToolSession().RunAsync("dev", folder, "--url", url);

        Assert.Contains(
            "is in use by another process",
            response.Ends(ExitCode.Failed).Error,
            StringComparison.Ordinal
        );
    }

    private static async Task<(int Good, int Bad)> CallAsync(DevSession dev, CancellationToken end)
    {
        var (good, bad) = (0, 0);
        while (!end.IsCancellationRequested)
        {
            if (await IsGoodAsync(dev))
            {
                good++;
            }
            else
            {
                bad++;
            }
        }

        return (good, bad);
    }

    private static async Task<bool> IsGoodAsync(DevSession dev)
    {
        using var response = await dev.Http.PostAsync("fn2/fn2", null);
        return response.IsSuccessStatusCode
            && await response.Content.ReadAsStringAsync() == "hello world";
    }

    private static async Task UntilGetReturnsAsync(DevSession dev, HttpStatusCode expected)
    {
        await Eventually.HoldsAsync(async () =>
        {
            using var response = await dev.Http.GetAsync(
                "fn2/fn2",
                TestContext.Current.CancellationToken
            );
            return response.StatusCode == expected;
        });
    }
}
