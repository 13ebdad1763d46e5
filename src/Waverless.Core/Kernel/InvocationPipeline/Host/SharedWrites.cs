using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>
/// Handles batches that write keys shared by another app. Each batch is committed to the other app's
/// partition that contains the keys. The commit starts the functions that the keys trigger.
/// </summary>
internal static class SharedWrites
{
    private const string Qualifier = "@";

    /// <summary>Converts writes to another app's shared keys into a commit for that app.</summary>
    /// <param name="commits">The commit pipeline, which determines partitions.</param>
    /// <param name="writer">App of the function.</param>
    /// <param name="batch">Batch with the messages and records of the function.</param>
    /// <param name="commit">Operations of the batch. At least one has a key of another app.</param>
    /// <param name="local">Receives the new commit, which uses the other app's own key names.</param>
    /// <param name="app">Receives the name of the other app.</param>
    /// <returns>
    /// Null on success. A rejection if the keys span several partitions, or if the batch also has
    /// operations for the function's own app.
    /// </returns>
    public static CommitResult? Localize(
        CommitPipeline commits,
        string writer,
        KvBatch batch,
        Commit commit,
        out Commit local,
        out string app
    )
    {
        local = new Commit();
        app = "";
        PartitionId? target = null;
        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            if (operation.Area == KeyArea.System)
            {
                return RejectMixed("a lock or a blob");
            }

            var (partition, key) = commits.Locate(writer, new KvKey(operation.Key.ToArray()));
            if (target is { } known && known != partition)
            {
                return KvRejection.CrossPartition(known, partition);
            }

            target = partition;
            app = partition.App;
            operation.Key = key.Span;
            local.AddEncoded(operation);
        }

        if (batch.Messages.Count > 0)
        {
            return RejectMixed("a message");
        }

        return batch.Records is [var first, ..] ? RejectMixed($"a {first.Kind}") : null;
    }

    /// <summary>Returns whether a key belongs to another app.</summary>
    public static bool IsOtherAppKey(ReadOnlySpan<byte> key) => key.StartsWith("@"u8);

    /// <summary>
    /// Returns the reason why an atomic function cannot write a key of another app.
    /// </summary>
    public static string RejectionReason(
        CommitPipeline commits,
        Invocation call,
        ReadOnlySpan<byte> key
    )
    {
        var (partition, _) = commits.Locate(call.Address.App, new KvKey(key.ToArray()));
        return $"'{call.Address}' commits in {call.Home}, but '{KvRejection.FormatKey(key)}' is in "
            + $"{partition}; expected 'commit: immediate', or a message to a function of "
            + $"'{partition.App}' that writes the key.";
    }

    private static CommitResult RejectMixed(string what) =>
        CommitResult.Rejected(
            CommitRejection.CrossPartition,
            $"The batch writes keys that begin with '{Qualifier}' and contains {what} of its own app; "
                + "expected a separate batch for each app."
        );
}
