using Microsoft.Extensions.DependencyInjection;
using Waverless.Cli.Hosts;
using Waverless.Runtime;
using Waverless.Wasm;
using Waverless.Wasm.Compiling;

namespace Waverless.Cli;

public sealed class DeployProgressTests(ToolNode node) : IClassFixture<ToolNode>
{
    [Fact]
    public async Task Deploy_and_apps_show_compilations_until_they_end()
    {
        var ct = TestContext.Current.CancellationToken;
        var runtime = node
            .Services.GetServices<IFunctionRuntime>()
            .OfType<WasmFunctionRuntime>()
            .Single();
        using var finish = new SemaphoreSlim(0);
        var other = runtime.Compilations.CompileAsync<object>(
            "other",
            CompileQueue.LargeBytes,
            () =>
            {
                finish.Wait(ct);
                throw new FormatException();
            },
            ct
        );
        var time = new HastyTime();
        // A custom section of 1 MiB makes the module large.
        var padding = new byte[1 << 20];
        new Random(1).NextBytes(padding.AsSpan(1));
        var folder = Write(
            "large",
            "(func (export \"f\"))",
            "messages:",
            [0, 0x80, 0x80, 0x40, .. padding]
        );
        var deploying = (node.Tool with { Time = time }).RunAsync("deploy", folder);
        await Eventually.HoldsAsync(() => runtime.Compilations.List().Count == 2);
        var polls = time.Timers;
        await Eventually.HoldsAsync(() => time.Timers > polls + 1);
        Assert.Matches(
            @"Compiling 'other' \(.+\) on node 1: about \d+ % after",
            (await node.Tool.RunAsync("apps")).Error
        );

        finish.Release();
        await Assert.ThrowsAsync<FormatException>(() => other);
        var shown = (await deploying).Ends(ExitCode.Ok).Error;
        Assert.Matches(@"Compiling 'large' \(.+\) on node 1: waiting for another app", shown);
        Assert.DoesNotContain("'other'", shown);
        Assert.DoesNotContain("Compiling", (await node.Tool.RunAsync("apps")).Error);
    }

    [Fact]
    [ExpectsLog(LogId.DeploymentWarning)]
    public async Task Deploy_warns_of_a_function_that_returns_its_result_as_a_value()
    {
        var folder = Write(
            "silent",
            "(func (export \"f\") (result i32) i32.const 7)",
            "http.get: {call: indirect}",
            []
        );

        var shown = (await node.Tool.RunAsync("deploy", folder)).Ends(ExitCode.Ok).Error;

        Assert.Contains("The response of 'f' is always empty", shown);
    }

    private string Write(string app, string function, string trigger, byte[] trailer)
    {
        var folder = Directory.CreateDirectory(Path.Combine(node.Tool.Folder, app)).FullName;
        var module = Wasmtime.Module.ConvertText(
            $"(module (memory (export \"memory\") 1) {function})"
        );
        File.WriteAllBytes(Path.Combine(folder, "app.wasm"), [.. module, .. trailer]);
        File.WriteAllText(Path.Combine(folder, "app.yaml"), $"fns:\n  f:\n    {trigger}\n");
        return folder;
    }
}
