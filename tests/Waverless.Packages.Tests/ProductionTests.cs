using Waverless.Cli.Tutorial;

namespace Waverless.Packages;

/// <summary>
/// Runs all commands of docs/guides/production.md, in their order. Blocks with the word `terminal` start the
/// host. Before those with the word `stopped`, the host is stopped, and started again afterwards.
/// </summary>
public sealed class ProductionTests(Templates templates) : IClassFixture<Templates>
{
    private const string Url = "http://localhost:5000";

    [DeepRunFact]
    public async Task Every_command_of_the_checklist_works()
    {
        var project = await templates.CreateAsync("waverless", "checklist");
        var root = Directory.CreateDirectory(Path.Combine(project, "machine")).FullName;
        await templates.Commands.RunAsync(
            project,
            "dotnet",
            "publish",
            "-p:AssemblyName=shop",
            "--output",
            Path.Combine(root, "srv", "shop")
        );
        await AddToolAsync(root);
        var url = $"http://localhost:{FreePorts.Find()}";
        var page = await File.ReadAllTextAsync(
            Path.Combine(Feed.Repository, "docs", "guides", "production.md")
        );
        var text = page.Replace(Url, url, StringComparison.Ordinal)
            .Replace("/var/", $"{root}/var/", StringComparison.Ordinal)
            .Replace("/srv/", $"{root}/srv/", StringComparison.Ordinal);

        var start = "";
        RunningHost? host = null;
        try
        {
            foreach (var block in TutorialBlock.Read(text).Where(block => block.Language == "sh"))
            {
                if (block.Notes is ["terminal"])
                {
                    start = $". ./exported; exec {block.Text}";
                }

                if (block.Notes is ["stopped"])
                {
                    await (host?.DisposeAsync() ?? default);
                    host = null;
                }
                else if (start.Length > 0)
                {
                    host ??= await RunningHost.StartAsync(
                        templates.Commands,
                        root,
                        url,
                        "bash",
                        "-ec",
                        start
                    );
                }

                if (block.Notes is not ["terminal"])
                {
                    await RunAsync(root, block.Text);
                }
            }

            Assert.NotEmpty(start);
        }
        finally
        {
            await (host?.DisposeAsync() ?? default);
        }
    }

    /// <summary>Runs commands with the environment variables that earlier ones exported.</summary>
    private Task<string> RunAsync(string folder, string lines) =>
        templates.Commands.RunAsync(
            folder,
            "bash",
            "-ec",
            $"PATH=$PWD/bin:$PATH; . ./exported\n{lines}\nexport -p > exported"
        );

    /// <summary>Makes the tool that was built with these tests available as a command.</summary>
    private static async Task AddToolAsync(string root)
    {
        var build = Path.GetFileName(Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory));
        var tool = Path.Combine(
            Path.GetFullPath(Path.Combine(AppContext.BaseDirectory, "..", "..")),
            "Waverless.Cli",
            build,
            "waverless.dll"
        );
        Directory.CreateDirectory(Path.Combine(root, "bin"));
        var command = Path.Combine(root, "bin", "waverless");
        await File.WriteAllTextAsync(command, $"#!/bin/sh\nexec dotnet {tool} \"$@\"\n");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(command, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }

        await File.WriteAllTextAsync(Path.Combine(root, "exported"), "");
    }
}
