using System.Text.RegularExpressions;
using Waverless.Cli.Hosts;
using Waverless.Cli.Tutorial;

namespace Waverless.Cli.Experiments;

/// <summary>Checks the commands of docs/internals/experiments.md.</summary>
public sealed partial class ExperimentsPageTests(ToolNode node) : IClassFixture<ToolNode>
{
    /// <summary>The functions of the page are replaced by a function of the test node.</summary>
    private static readonly List<TutorialBlock> Blocks = TutorialBlock.Read(
        File.ReadAllText(Repository.PathOf("docs/internals/experiments.md"))
            .Replace("shop/price", "fn2/fn2", StringComparison.Ordinal)
            .Replace("shop/order", "fn2/fn2", StringComparison.Ordinal)
            .Replace("\"GET\"", "\"POST\"", StringComparison.Ordinal)
    );

    [DeepRunFact]
    public async Task The_load_tests_run_with_shorter_times()
    {
        var profile = Time()
            .Replace(Blocks.Single(block => block.Language == "json").Text, "200ms");
        await File.WriteAllTextAsync(Path.Combine(node.Tool.Folder, "users.json"), profile);
        await File.WriteAllTextAsync(Path.Combine(node.Tool.Folder, "order.json"), "{}");

        foreach (var command in Commands("bench"))
        {
            string[] times = command.Contains("--profile") ? [] : ["--for=200ms", "--warm-up=0s"];
            (await node.Tool.RunAsync([.. command, .. times])).Ends(ExitCode.Ok);
        }

        Assert.All(
            ["steps.json", "steps.html", "all.json", "users-result.json"],
            file => Assert.True(File.Exists(Path.Combine(node.Tool.Folder, file)), file)
        );
    }

    /// <summary>These commands take minutes. Other tests run their parts.</summary>
    [Fact]
    public void The_experiments_have_the_options_that_the_page_uses()
    {
        var commands = Commands("experiments");

        Assert.NotEmpty(commands);
        Assert.All(commands, command => Assert.Empty(CommandTree.Root.Parse(command).Errors));
    }

    private static List<string[]> Commands(string name) =>
        [
            .. from block in Blocks
            from line in block.Text.Split('\n')
            where line.StartsWith($"waverless {name}", StringComparison.Ordinal)
            select line.Split('#')[0].Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..],
        ];

    [GeneratedRegex(@"\b\d+[sm]\b")]
    private static partial Regex Time();
}
