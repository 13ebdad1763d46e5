using System.CommandLine;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.Commands;

/// <summary>
/// Provides a running command with its arguments, its output and a client for the node.
/// </summary>
internal sealed class CommandRun : IDisposable
{
    private readonly ParseResult _parsed;
    private NodeClient? _node;

    public CommandRun(ParseResult parsed)
    {
        _parsed = parsed;
        Terminal = ((TerminalConfiguration)parsed.InvocationConfiguration).Terminal;
        Output = new CommandOutput(Terminal, parsed.GetValue(GlobalOptions.Json));
    }

    public Terminal Terminal { get; }

    public CommandOutput Output { get; }

    /// <summary>
    /// Client for the node at the address in <c>--url</c>. The client does not connect until the first
    /// request is sent.
    /// </summary>
    /// <exception cref="ToolException">The address is invalid.</exception>
    public NodeClient Node =>
        _node ??= new NodeClient(Url, Key) { Tenant = Get(ScopeOptions.Tenant) };

    /// <summary>Address of the node.</summary>
    public Uri Url => NodeAddress.Parse(NamedUrl ?? GlobalOptions.DefaultUrl);

    /// <summary>Address that the user has named. Null if the default applies.</summary>
    public string? NamedUrl =>
        OptionOrVariable(_parsed.GetValue(GlobalOptions.Url), GlobalOptions.UrlVariable);

    /// <summary>API key for the node. Null if there is none.</summary>
    public string? Key =>
        OptionOrVariable(_parsed.GetValue(GlobalOptions.Key), GlobalOptions.KeyVariable);

    public T? Get<T>(Option<T> option) => _parsed.GetValue(option);

    public T Get<T>(Argument<T> argument) => _parsed.GetRequiredValue(argument);

    /// <summary>Returns the value of an optional argument.</summary>
    public T? GetOptional<T>(Argument<T> argument) => _parsed.GetValue(argument);

    public void Dispose() => _node?.Dispose();

    private string? OptionOrVariable(string? option, string variable) =>
        !string.IsNullOrEmpty(option) ? option
        : Terminal.GetVariable(variable) is { Length: > 0 } value ? value
        : null;
}
