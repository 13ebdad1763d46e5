using Waverless.Cli.Hosts;

namespace Waverless.Cli.Tutorial;

/// <summary>Runs all steps of docs/start/tutorial-python.md with the packed tool.</summary>
[Collection(InstalledTools.Name)]
public sealed class TutorialTests(PackedTool packed)
{
    private readonly ShownOutput _output = new();

    [DeepRunFact]
    public async Task Every_tutorial_command_produces_the_documented_output()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "The commands need a UNIX shell.");
        Assert.SkipUnless(HasPython(), "python3 is not installed.");
        var blocks = TutorialBlock.Read(
            await File.ReadAllTextAsync(
                Repository.PathOf("docs/start/tutorial-python.md"),
                TestContext.Current.CancellationToken
            )
        );
        var url = $"http://127.0.0.1:{FreePorts.Find()}";
        await using var shell = new Shell(packed, packed.Folder, url);
        Shell? other = null;
        try
        {
            for (var i = 0; i < blocks.Count; i++)
            {
                var block = blocks[i];
                var shown =
                    i + 1 < blocks.Count && blocks[i + 1].Language == "text"
                        ? blocks[++i].Text
                        : "";
                if (block.Language != "sh")
                {
                    var file = Path.Combine(packed.Folder, block.Notes.Single());
                    await File.WriteAllTextAsync(file, block.Text);
                }
                else if (block.Notes is ["terminal", ..])
                {
                    await (other?.DisposeAsync() ?? default);
                    var isRepository = block.Notes.Contains("repository");
                    other = new Shell(packed, isRepository ? Repository.Root : packed.Folder, url);
                    await BeginAsync(other, block, shown);
                }
                else
                {
                    await RunAsync(shell, block, shown);
                }
            }
        }
        finally
        {
            await (other?.DisposeAsync() ?? default);
        }
    }

    private async Task BeginAsync(Shell terminal, TutorialBlock block, string shown)
    {
        // Uses the existing build instead of building the project again.
        terminal.Begin(
            block.Text.Replace(
                "dotnet run",
                $"dotnet run --no-build -c {Repository.Configuration}",
                StringComparison.Ordinal
            )
        );
        await Eventually.HoldsAsync(() =>
        {
            if (_output.Matches(shown, terminal.Said))
            {
                return true;
            }

            Assert.False(terminal.HasEnded, $"{block.Text}\n{terminal.Said}");
            return false;
        });
    }

    private async Task RunAsync(Shell shell, TutorialBlock block, string shown)
    {
        await Eventually.HoldsAsync(async () =>
        {
            var (output, isGood) = await shell.RunAsync(_output.Translate(block.Text));
            if (isGood && _output.Matches(shown, output))
            {
                return true;
            }

            // Changes are reloaded quickly, but not before the next command runs. The note "until"
            // allows this.
            Assert.True(
                block.Notes is ["until"],
                $"{block.Text}\nexpected output:\n{shown}\nactual output:\n{output}"
            );
            return false;
        });
    }

    private static bool HasPython() =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator)
            .Any(folder => File.Exists(Path.Combine(folder, "python3")));
}
