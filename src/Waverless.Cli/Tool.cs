using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;

namespace Waverless.Cli;

/// <summary>Parses and runs a command line and returns the exit code.</summary>
internal static class Tool
{
    /// <summary>Time limit for a command to end after Ctrl+C.</summary>
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Disables response files, so that values can begin with '@'.</summary>
    private static readonly ParserConfiguration Parsing = new()
    {
        ResponseFileTokenReplacer = null,
    };

    public static async Task<int> RunAsync(
        IReadOnlyList<string> arguments,
        Terminal terminal,
        CancellationToken ct = default
    )
    {
        var parsed = CommandTree.Root.Parse(arguments.Count == 0 ? ["--help"] : arguments, Parsing);
        var configuration = new TerminalConfiguration(terminal)
        {
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = terminal.IsProcess ? ShutdownTimeout : null,
        };
        var wrong = parsed.Action as ParseErrorAction;
        if (
            (wrong is not null || parsed.Action == parsed.CommandResult.Command.Action)
            && FindUnknownOption(parsed) is { } stray
        )
        {
            return Fail(
                parsed,
                terminal,
                $"Unknown option '{stray}'. To use it as a value, put '--' before it."
            );
        }

        if (wrong is not null)
        {
            return await PrintErrorsAsync(parsed, wrong, terminal, ct);
        }

        using var end = CancellationTokenSource.CreateLinkedTokenSource(ct, terminal.OutputClosed);
        return await parsed.InvokeAsync(configuration, end.Token);
    }

    /// <summary>
    /// Finds a misspelled option that was parsed as an argument, as in 'kv set shop key --tll=5m'.
    /// Null if there is none. Arguments that begin with a single '-' are allowed, because they may
    /// be numbers.
    /// </summary>
    private static string? FindUnknownOption(ParseResult parsed)
    {
        var before = parsed
            .Tokens.TakeWhile(token => token.Type != TokenType.DoubleDash)
            .Select(token => token.Value)
            .ToHashSet(StringComparer.Ordinal);
        return parsed
            .CommandResult.Children.OfType<ArgumentResult>()
            .SelectMany(argument => argument.Tokens)
            .Select(token => token.Value)
            .FirstOrDefault(text =>
                text.Length > 2
                && text.StartsWith("--", StringComparison.Ordinal)
                && before.Contains(text)
            );
    }

    /// <summary>Prints parse errors in the same format as other errors.</summary>
    private static async Task<int> PrintErrorsAsync(
        ParseResult parsed,
        ParseErrorAction wrong,
        Terminal terminal,
        CancellationToken ct
    )
    {
        await using var told = new StringWriter();
        wrong.ShowHelp = false;
        // Suggestions are useful only for commands. For '--limt 5', the parser would suggest '-h'
        // for '5'.
        wrong.ShowTypoCorrections =
            parsed.CommandResult.Command.Subcommands.Count > 0
            && parsed.UnmatchedTokens is [not ['-', ..], ..];
        var listening = new InvocationConfiguration { Output = told, Error = told };
        await parsed.InvokeAsync(listening, ct);
        var lines = told.ToString()
            .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .ToList();
        // The parser reports a misspelled word three times. Only the first message has suggestions.
        if (IsSuggestion(lines[0]))
        {
            lines =
            [
                lines[0],
                .. lines.Skip(1).TakeWhile(line => !IsSuggestion(line) && !IsError(line)),
            ];
        }
        else if (lines.Count > 1)
        {
            lines.RemoveAll(line => line.StartsWith("Required command", StringComparison.Ordinal));
        }

        return Fail(parsed, terminal, NodeFailures.ListOf(lines[0], lines.Skip(1)));
    }

    private static int Fail(ParseResult parsed, Terminal terminal, string reason)
    {
        var failure = new ToolException(
            ExitCode.Usage,
            "usage",
            reason,
            $"See '{CommandTree.PathOf(parsed.CommandResult.Command)} --help'."
        );
        new CommandOutput(terminal, parsed.GetValue(GlobalOptions.Json)).Fail(failure);
        return (int)failure.Exit;
    }

    private static bool IsSuggestion(string line) =>
        line.Contains("was not matched", StringComparison.Ordinal);

    private static bool IsError(string line) =>
        line.StartsWith("Required command", StringComparison.Ordinal)
        || line.StartsWith("Unrecognized", StringComparison.Ordinal);
}
