using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Hosting;
using Waverless.Processes.Support;

namespace Waverless.Processes;

/// <summary>A new version becomes active when its process is ready.</summary>
public sealed class DeploymentTests
{
    private static readonly string _manifest = ProcessPackage.Manifest("echo");

    private static readonly AppPackage _broken = ProcessPackage.OfScript(
        "echo 'no such model' >&2; echo 'expected model.bin' >&2; exit 9",
        _manifest
    );

    [Fact]
    [ExpectsLog(LogId.ProcessOutput)]
    public async Task A_version_that_fails_to_start_is_rejected_with_its_output_and_changes_nothing()
    {
        await using var node = await ProcessNode.StartAsync(ProcessPackage.OfFunctions(_manifest));
        var refused = await Assert.ThrowsAsync<AppRejectedException>(() =>
            Installer(node.Services).InstallAsync(_broken, default)
        );
        AssertTold(refused);
        Assert.Equal("you", await node.TextAsync("echo", "you"));
    }

    [FullRunFact]
    [ExpectsLog(LogId.ProcessOutput)]
    public async Task A_cluster_rejects_a_version_that_fails_to_start_even_if_the_app_is_idle()
    {
        await using var cluster = new ProcessCluster(ProcessPackage.OfFunctions(_manifest));
        await cluster.StartAsync(1);
        await cluster.StartAsync(2);
        var refused = await Assert.ThrowsAsync<AppRejectedException>(() =>
            cluster.DeployAsync(1, _broken)
        );
        AssertTold(refused);
        await cluster.CallAsync(1, "echo");
        await cluster.CallAsync(2, "echo");
    }

    [Fact]
    public async Task The_process_started_to_validate_a_deployment_also_serves_calls()
    {
        await using var node = await ProcessNode.StartAsync(
            ProcessPackage.OfScript("exit 1", _manifest)
        );
        var package = ProcessPackage.OfFunctions(_manifest);
        await Installer(node.Services).InstallAsync(package, default);
        var starts = Starts();
        Assert.Equal("you", await node.TextAsync("echo", "you"));
        Assert.Equal((1, 1), (starts, Starts()));

        int Starts() => node.Logs.GetSnapshot().Count(log => log.Id.Id == 6000);
    }

    [Fact]
    public async Task Removing_an_app_ends_its_process_and_deletes_its_folder()
    {
        await using var node = await ProcessNode.StartAsync(
            ProcessPackage.OfScript("exit 1", _manifest)
        );
        await Installer(node.Services)
            .InstallAsync(ProcessPackage.OfFunctions(_manifest, "tenant"), default);
        var pid = node
            .Logs.GetSnapshot()
            .Single(log => log.Id.Id == 6000)
            .GetStructuredStateValue("Pid");
        using var process = System.Diagnostics.Process.GetProcessById(
            int.Parse(pid!, provider: null)
        );

        Assert.True(await node.Services.GetRequiredService<IApps>().RemoveAsync("tenant"));

        await Eventually.HoldsAsync(() => process.HasExited);
        var folder = node.Services.GetRequiredService<NodeFolders>().Processes;
        Assert.False(Directory.Exists(Path.Combine(folder, "tenant")));
    }

    private static AppInstaller Installer(IServiceProvider services) =>
        services.GetRequiredService<AppInstaller>();

    private static void AssertTold(AppRejectedException refused)
    {
        Assert.Equal(AppRejectionCode.StartFailed, refused.Code);
        Assert.EndsWith(
            "The process ended with exit code 9 before it was ready.\nno such model\nexpected model.bin",
            Assert.Single(refused.Reasons),
            StringComparison.Ordinal
        );
    }
}
