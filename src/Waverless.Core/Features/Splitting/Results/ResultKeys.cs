using System.Globalization;

namespace Waverless.Splitting;

/// <summary>Names the keys of responses. All names are part of the stored format.</summary>
/// <remarks>
/// The keys are in the slot of their task, but outside the prefix that the cleanup of a run deletes.
/// </remarks>
internal static class ResultKeys
{
    private const string ForOutput = "o/";
    private const string ForRun = "r/";

    /// <summary>Returns the prefix of the responses that wait in a slot for the end of their run.</summary>
    public static string StagedIn(RunId run, int slot) =>
        SplitKeys.Slot(run with { Token = run.Token + ".staged" }, slot);

    /// <summary>Returns the id whose slots contain the result of a run that declares no output.</summary>
    public static RunId KeeperOf(RunId run) => run with { Token = run.Token + ".kept" };

    /// <summary>Returns the key of a response in the result of a run that declares no output.</summary>
    public static string Kept(RunId run, int slot, int number) =>
        SplitKeys.Slot(KeeperOf(run), slot) + TextOf(number);

    /// <summary>Returns the key at which the response of a task waits.</summary>
    /// <remarks>It is longer than the final key, so no quota can refuse the publication.</remarks>
    public static string Staged(StageTask task) =>
        StagedIn(task.Run, task.Slot)
        + (task.Output is { } output ? ForOutput + output : ForRun + TextOf(task.Number));

    /// <summary>Returns the final key of a staged response, and whether it expires with its run.</summary>
    public static (string Key, bool IsKept) TargetOf(RunId run, int slot, string staged)
    {
        var name = staged[StagedIn(run, slot).Length..];
        return name.StartsWith(ForOutput, StringComparison.Ordinal)
            ? (name[ForOutput.Length..], false)
            : (SplitKeys.Slot(KeeperOf(run), slot) + name[ForRun.Length..], true);
    }

    private static string TextOf(int number) => number.ToString(CultureInfo.InvariantCulture);
}
