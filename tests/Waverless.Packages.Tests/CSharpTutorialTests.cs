using Waverless.Cli.Tutorial;

namespace Waverless.Packages;

/// <summary>
/// Runs all steps of docs/start/tutorial.md. A block with the word `terminal` replaces the running host.
/// Before a block with the word `restarted`, the host is restarted.
/// </summary>
public sealed class CSharpTutorialTests(Feed feed)
{
    [DeepRunFact]
    public async Task Each_command_of_the_tutorial_prints_the_documented_output()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The commands need Linux.");
        var folder = Directory.CreateDirectory(Path.Combine(feed.Folder, "tutorial")).FullName;
        var url = $"http://localhost:{FreePorts.Find()}";
        var page = await File.ReadAllTextAsync(
            Path.Combine(Feed.Repository, "docs", "start", "tutorial.md")
        );
        var text = page.Replace("http://localhost:5000", url, StringComparison.Ordinal);

        // Other tests are using the templates in the usual home folder.
        var commands = feed.Commands.With(("DOTNET_CLI_HOME", folder));
        var (start, output) = ("", "");
        RunningHost? host = null;
        try
        {
            foreach (var block in TutorialBlock.Read(text))
            {
                if (block.Notes is ["terminal" or "restarted"])
                {
                    start = block.Notes is ["terminal"] ? block.Text : start;
                    await StopAsync();
                    host = await RunningHost.StartAsync(
                        commands,
                        folder,
                        url,
                        "bash",
                        "-ec",
                        start
                    );
                }

                switch (block)
                {
                    case { Language: "csharp", Notes: [var file] }:
                        await StopAsync();
                        await File.WriteAllTextAsync(Path.Combine(folder, file), block.Text);
                        break;
                    case { Language: "sh", Notes: not ["terminal"] }:
                        output = await commands.RunAsync(folder, "bash", "-ec", block.Text);
                        Assert.DoesNotContain(": warning", output, StringComparison.Ordinal);
                        break;
                    case { Language: "text" }:
                        Assert.Contains(block.Text.Trim(), output, StringComparison.Ordinal);
                        break;
                }
            }

            Assert.True(File.Exists(Path.Combine(folder, "site", "shop.dll")));
        }
        finally
        {
            await StopAsync();
        }

        async Task StopAsync()
        {
            await (host?.DisposeAsync() ?? default);
            host = null;
        }
    }
}
