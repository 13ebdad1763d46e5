using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;

namespace Waverless.Cli.Events;

/// <summary>Options that select dead letters.</summary>
internal static class DeadLetterFilter
{
    private static readonly Option<string?> Key = Text(
        "--key-prefix",
        "TEXT",
        "Only events whose key begins with this text"
    );
    private static readonly Option<string?> Error = Text(
        "--error",
        "KIND",
        "Only events with this kind of error, such as timed_out"
    );
    private static readonly Option<TimeSpan?> OlderThan = Durations.Option(
        "--older-than",
        "Only events whose failure is older than this duration"
    );
    private static readonly Option<bool?> Parked = new("--parked")
    {
        Description =
            "If true, only parked events, which block their key. If false, only other events",
    };

    public static void AddTo(Command command)
    {
        command.Add(ScopeOptions.App);
        command.Add(ScopeOptions.Function);
        command.Add(Key);
        command.Add(Error);
        command.Add(OlderThan);
        command.Add(Parked);
    }

    /// <summary>Returns the selected options as query parameters of the API.</summary>
    public static QueryText Read(CommandRun run, int? limit = null, string? after = null) =>
        QueryText.Of(
            ("app", run.Get(ScopeOptions.App)),
            ("function", run.Get(ScopeOptions.Function)),
            ("key", run.Get(Key)),
            ("error", run.Get(Error)),
            ("olderThan", (long?)run.Get(OlderThan)?.TotalSeconds),
            ("parked", run.Get(Parked)),
            ("limit", limit),
            ("after", after)
        );

    private static Option<string?> Text(string name, string value, string description) =>
        new(name) { Description = description, HelpName = value };
}
