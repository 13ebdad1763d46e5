using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;

namespace Waverless.Cli.History;

/// <summary>Options that select invocations.</summary>
internal static class HistoryFilter
{
    private static readonly Option<string?> Outcome = new("--outcome")
    {
        Description = "completed, failed, or a kind of failure such as TimedOut",
        HelpName = "OUTCOME",
    };

    private static readonly Option<string?> Trigger = new("--trigger")
    {
        Description = "http, rpc, set, delete, expire, message, timer or host",
        HelpName = "KIND",
    };

    private static readonly Option<TimeSpan?> SlowerThan = Durations.Option(
        "--slower-than",
        "Only invocations that took at least this long"
    );

    private static readonly Option<string?> Key = new("--key-prefix")
    {
        Description = "Only invocations started by keys that begin with this text",
        HelpName = "TEXT",
    };

    private static readonly Option<string?> Since = Timestamps.Option(
        "--since",
        "The earliest time"
    );
    private static readonly Option<string?> Until = Timestamps.Option("--until", "The latest time");

    public static void AddTo(Command command)
    {
        Option[] all =
        [
            ScopeOptions.App,
            ScopeOptions.Function,
            Outcome,
            Trigger,
            SlowerThan,
            Key,
            Since,
            Until,
            ScopeOptions.Text,
            ScopeOptions.Node,
            PageOptions.Limit,
        ];
        foreach (var option in all)
        {
            command.Add(option);
        }
    }

    /// <summary>Returns the selected options as query parameters of the API.</summary>
    public static QueryText Read(CommandRun run, string? after = null) =>
        QueryText.Of(
            ("app", run.Get(ScopeOptions.App)),
            ("function", run.Get(ScopeOptions.Function)),
            ("outcome", run.Get(Outcome)),
            ("trigger", run.Get(Trigger)),
            ("minMs", run.Get(SlowerThan)?.TotalMilliseconds),
            ("key", run.Get(Key)),
            ("since", run.GetTimestamp(Since)),
            ("until", run.GetTimestamp(Until)),
            ("text", run.Get(ScopeOptions.Text)),
            ("node", run.Get(ScopeOptions.Node)),
            ("limit", run.Get(PageOptions.Limit)),
            ("after", after)
        );
}
