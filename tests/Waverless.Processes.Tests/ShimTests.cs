using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;
using Waverless.Processes.Support;

namespace Waverless.Processes;

/// <summary>
/// Version managers use shims, which are slow. The node starts the actual program.
/// </summary>
public sealed class ShimTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("waverless-shims-").FullName;

    [FullRunFact]
    public async Task A_shim_is_resolved_only_once_across_deployments()
    {
        ProcessPackage.RequireProgram("python3");
        var shims = Directory.CreateDirectory(Path.Combine(_root, "shims")).FullName;
        var (shim, used) = (Path.Combine(shims, "python3"), Path.Combine(_root, "used"));
        var path = Environment.GetEnvironmentVariable("PATH");
        await File.WriteAllTextAsync(
            shim,
            $"#!/bin/sh\necho used >> '{used}'\nPATH='{path}' exec python3 \"$@\"\n",
            TestContext.Current.CancellationToken
        );
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(shim, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }

        var variables = $"env:\n  PATH: '{shims}:{path}'\n";

        await using var node = await ProcessNode.StartAsync(Version(1, variables));
        Assert.Equal("hello you", await node.TextAsync("hello", "you"));
        await node
            .Services.GetRequiredService<AppInstaller>()
            .InstallAsync(Version(2, variables), default);
        Assert.Equal("hello you", await node.TextAsync("hello", "you"));

        Assert.Equal(["used"], await File.ReadAllLinesAsync(used, default));
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    private static Apps.AppPackage Version(int number, string variables)
    {
        var sample = ProcessPackage.OfSample("python_words");
        var files = sample.Files.Where(file => file.Key != "app.yaml");
        var manifest = System.Text.Encoding.UTF8.GetString(sample.Files["app.yaml"].Span);
        return ProcessPackage.OfFiles(
            files.Append(new("version", System.Text.Encoding.UTF8.GetBytes($"{number}"))),
            manifest + variables
        );
    }
}
