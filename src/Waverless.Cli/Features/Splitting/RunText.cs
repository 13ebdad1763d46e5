using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Events;

/// <summary>Describes a split run in words.</summary>
internal static class RunText
{
    /// <summary>Returns null while the input is arriving.</summary>
    public static string? InputOf(SplitRunInfo run) =>
        run.Stages[0].Total is null ? null : Units.Bytes(run.InputBytes);

    public static string ProgressOf(SplitRunInfo run) =>
        string.Join(
            ", ",
            from stage in run.Stages
            let total = stage.Total is { } known ? $"{known}" : "?"
            select $"{stage.Function} {stage.Done}/{total}"
        );

    /// <summary>Returns a line for each part or share that is failing.</summary>
    public static string[] FailuresOf(SplitRunInfo run) =>
        [
            .. from failure in run.Failures ?? []
            let kind = failure.Function == run.Stages[0].Function ? "part" : "share"
            let source = failure.Source is { Length: > 0 } name ? $" of '{name}'" : ""
            let place = failure.Offset is { } offset ? $" (from byte {offset}{source})" : ""
            select $"{kind} {failure.Part} of {failure.Function}{place} failed in attempt "
                + $"{failure.Attempts}: {failure.Error}",
        ];
}
