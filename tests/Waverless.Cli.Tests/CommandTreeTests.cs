using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using Waverless.Cli.Commands;
using Waverless.Cli.Hosts;

namespace Waverless.Cli;

public sealed partial class CommandTreeTests
{
    public static TheoryData<string> Paths => [.. All().Select(CommandTree.PathOf)];

    /// <summary>Returns all commands and groups except the root.</summary>
    internal static IEnumerable<Command> All(Command? of = null) =>
        (of ?? CommandTree.Root).Subcommands.SelectMany(command => All(command).Prepend(command));

    [Theory]
    [MemberData(nameof(Paths))]
    public async Task Help_examples_are_valid_command_lines(string path)
    {
        string[] words = [.. path.Split(' ')[1..], "--help"];
        var help = (await new ToolSession().RunAsync(words)).Ends(ExitCode.Ok).Out;

        var examples = help.Split("Example").Last();
        var lines = CommandLine().Matches(examples).Select(match => match.Groups[1].Value).ToList();
        Assert.Contains(
            lines,
            line => $"waverless {line}".StartsWith(path, StringComparison.Ordinal)
        );
        Assert.All(
            lines,
            line =>
                Assert.Empty(
                    CommandTree.Root.Parse([.. CommandLineParser.SplitCommandLine(line)]).Errors
                )
        );
    }

    [Fact]
    public void Every_command_has_examples_and_a_short_description() =>
        Assert.Empty(
            from command in All()
            where
                command is not ToolCommand { Examples.Count: > 0 }
                || command.Description is not { Length: > 10 and < 100 }
            select CommandTree.PathOf(command)
        );

    [Fact]
    public void Every_option_and_argument_is_described() =>
        Assert.Empty(
            from command in All()
            from symbol in command.Options.Concat<Symbol>(command.Arguments)
            where string.IsNullOrWhiteSpace(symbol.Description)
            select $"{CommandTree.PathOf(command)} {symbol.Name}"
        );

    /// <summary>Matches a command line of this tool up to the next shell operator.</summary>
    [GeneratedRegex(@"waverless ([^|&>)\n]+)")]
    private static partial Regex CommandLine();
}
