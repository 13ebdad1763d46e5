using System.CommandLine;
using System.CommandLine.Help;
using System.Globalization;
using System.Text.RegularExpressions;
using Waverless.Cli.Hosts;

namespace Waverless.Cli;

/// <summary>docs/reference/cli.md lists all commands and exit codes.</summary>
public sealed partial class DocumentationTests
{
    /// <summary>Commands with more options are documented by their help text.</summary>
    private const int OptionsMax = 4;

    private const string Heading = "| command | does |\n|---|---|\n";

    private static readonly string Text = File.ReadAllText(
        Repository.PathOf("docs/reference/cli.md")
    );

    [Fact]
    public void The_documented_commands_match_the_tool()
    {
        var expected = Heading + string.Concat(Leaves().Select(RowOf));
        var begin = Text.IndexOf(Heading, StringComparison.Ordinal);
        var end = Text.IndexOf("\n\n", begin, StringComparison.Ordinal) + 1;
        Assert.True(
            Text[begin..end] == expected,
            $"The table of commands in docs/reference/cli.md is not up to date. Expected:\n\n{expected}"
        );
    }

    [Fact]
    public void The_documented_exit_codes_match_the_tool() =>
        Assert.Equal(
            Enum.GetValues<ExitCode>().Select(code => (int)code),
            ExitRow()
                .Matches(Text)
                .Select(row => int.Parse(row.Groups[1].Value, CultureInfo.InvariantCulture))
        );

    private static IEnumerable<Command> Leaves() =>
        CommandTreeTests.All().Where(command => command.Subcommands.Count == 0 && !command.Hidden);

    private static string RowOf(Command command)
    {
        var arguments = command.Arguments.Select(argument =>
        {
            var name = argument.Name.ToUpperInvariant();
            return argument.Arity.MinimumNumberOfValues == 0 ? $"[{name}]"
                : argument.Arity.MaximumNumberOfValues > 1 ? $"{name}..."
                : name;
        });
        var options = command
            .Options.Where(option => option is not HelpOption)
            .Select(option =>
                option.ValueType == typeof(bool)
                    ? $"[{option.Name}]"
                    : $"[{option.Name} {option.HelpName ?? "VALUE"}]"
            )
            .ToList();
        options = options.Count > OptionsMax ? ["[OPTIONS]"] : options;
        var line = string.Join(' ', arguments.Concat(options).Prepend(CommandTree.PathOf(command)));
        return $"| `{line}` | {command.Description} |\n";
    }

    [GeneratedRegex(@"^\| (\d+) \|", RegexOptions.Multiline)]
    private static partial Regex ExitRow();
}
