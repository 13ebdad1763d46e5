using System.Text;
using Waverless.Apps;

namespace Waverless.Kv;

/// <summary>Creates the results and error messages of rejected commits.</summary>
internal static class KvRejection
{
    private const int ShownKeyBytesMax = 80;
    private const string OverQuota = "Backlog quota reached:";

    public static CommitResult KeyLength(ReadOnlySpan<byte> key, int max) =>
        CommitResult.Rejected(
            CommitRejection.TooLarge,
            $"The key '{FormatKey(key)}' has {key.Length} bytes; expected 1 to {max}."
        );

    public static CommitResult ValueLength(ReadOnlySpan<byte> key, long length, long max) =>
        CommitResult.Rejected(
            CommitRejection.TooLarge,
            $"The value of '{FormatKey(key)}' has {length} bytes; expected at most {max}."
        );

    public static CommitResult BatchSize(Commit commit, KvLimits limits) =>
        CommitResult.Rejected(
            CommitRejection.TooLarge,
            $"The batch has {commit.OperationCount} operations and {commit.EncodedBytes} bytes; "
                + $"expected at most {limits.BatchOperationsMax} and {limits.BatchBytesMax}. Use "
                + "several batches, or CommitManyAsync and DeleteRangeAsync."
        );

    public static CommitResult CrossPartition(PartitionId one, PartitionId other) =>
        CommitResult.Rejected(
            CommitRejection.CrossPartition,
            $"The batch has keys in {one} and {other}; expected one partition. Use one batch per "
                + "partition with 'commit: immediate', or enqueue a message to the other partition."
        );

    public static string OutsideHome(ReadOnlySpan<byte> key, PartitionId home, PartitionId owner) =>
        $"The invocation and the key {KeyText.Format(key)} are in {home} and {owner}; expected one "
        + "partition. Give the call, message or job the partition key of that data: without one, a "
        + "function runs in partition 0. Or use 'commit: immediate'.";

    public static CommitResult Backlog(string app, long backlog, long max) =>
        CommitResult.Rejected(
            CommitRejection.Overloaded,
            $"App '{app}' has a backlog of {backlog} events, and the limit is {max}. Try again later."
        );

    public static CommitResult KeyBacklog(
        FunctionAddress function,
        string key,
        long count,
        long max
    ) =>
        CommitResult.Rejected(
            CommitRejection.Overloaded,
            $"{OverQuota} the key '{key}' has {count} events for '{function}', and its quota is {max}. "
                + "Try again later, or raise the function's BacklogPerKey or the key's own quota.",
            FailureCode.BacklogQuota
        );

    public static CommitResult PausedBacklog(FunctionAddress function, long count, long max) =>
        CommitResult.Rejected(
            CommitRejection.Overloaded,
            $"{OverQuota} '{function}' is paused with {count} events, and the limit is {max}. "
                + "Resume the function, or raise Waverless:BacklogMax.",
            FailureCode.BacklogQuota
        );

    public static CommitResult BacklogHard(string app, long backlog, long max) =>
        CommitResult.Rejected(
            CommitRejection.StorageFull,
            $"App '{app}' has a backlog of {backlog} events, and the hard limit is {max}. Try again "
                + "later."
        );

    public static CommitResult Delayed(PartitionId partition, long max, bool isReserve) =>
        CommitResult.Rejected(
            isReserve ? CommitRejection.StorageFull : CommitRejection.Overloaded,
            $"Partition {partition} has reached its limit of {max} delayed messages. Try again later."
        );

    public static CommitResult Count(string noun, int count, int max) =>
        CommitResult.Rejected(
            CommitRejection.TooLarge,
            $"The batch has {count} {noun}s; expected at most {max}."
        );

    public static string UnknownApp(string app) => $"App '{app}' is not deployed.";

    public static string FormatKey(ReadOnlySpan<byte> key) =>
        key.Length <= ShownKeyBytesMax
            ? Encoding.UTF8.GetString(key)
            : Encoding.UTF8.GetString(key[..ShownKeyBytesMax]) + "...";

    public static string OtherApp(ReadOnlySpan<byte> key, DeployedFunction function) =>
        $"The key '{FormatKey(key)}' belongs to another app. Function '{function.Address}' can write only "
        + "keys of its own app.";

    public static string Removed(string app) =>
        $"The app '{app}' was removed. Deploy the app to use its keys.";

    /// <summary>Rejects commits by removed functions, and commits to the keys of a removed app.</summary>
    public static CommitResult? IfRemoved(
        AppCatalog catalog,
        string app,
        DeployedFunction? writer,
        Commit commit
    ) =>
        writer is { App.IsRemoved: true }
            ? CommitResult.Rejected(CommitRejection.Unavailable, Removed(writer.Address.App))
        : catalog.IsRemoved(app)
        && commit.ConditionCount + commit.MutationCount > commit.SystemCount
            ? CommitResult.Rejected(CommitRejection.Unavailable, Removed(app))
        : null;
}
