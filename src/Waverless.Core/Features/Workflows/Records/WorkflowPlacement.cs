using System.Text;
using Waverless.Apps;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Tenancy;

namespace Waverless.Workflows;

/// <summary>Determines where stored workflows belong in a layout of their app.</summary>
internal static class WorkflowPlacement
{
    /// <summary>Maximum number of ancestors from which a workflow without a key can get one.</summary>
    private const int AncestorsMax = 16;

    /// <summary>
    /// Returns the status, the history and the pointer of a workflow. Empty if the workflow is gone, or if a
    /// run in another partition has taken its id. An existing pointer is returned unchanged.
    /// </summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public static async ValueTask<List<(int Partition, KvEntry Entry)>> OfWorkflowAsync(
        DeployedApp app,
        KeyPartitioner to,
        IStorageEngine engine,
        PartitionId at,
        KvKey statusKey
    )
    {
        var store = new RecordReader(engine, at);
        if (await store.ReadEntryAsync(statusKey.Span.ToArray(), default) is not { } entry)
        {
            return [];
        }

        if (WorkflowScan.Read(at, entry) is not { } stored)
        {
            return [(at.Number % to.Count, entry)];
        }

        var location = new WorkflowLocation(
            engine,
            app.Partitions,
            stored.Function,
            stored.StoredId
        );
        if (
            WorkflowLocation.HasPointers(location.Layout)
            && (await location.ReadAsync(default)).Status?.CreatedAt > stored.CreatedAt
        )
        {
            return [];
        }

        var status = await WithKeyAsync(app, store, stored);
        var (home, directory) = (status.HomeIn(to).Number, to.DirectoryOf(status.StoredId).Number);
        var history = await store.ReadRecordsAsync(
            WorkflowRecords.HistoryOf(status.Function.Function, status.StoredId),
            default
        );
        List<(int, KvEntry)> all =
        [
            (home, status == stored ? entry : entry with { Value = WorkflowJson.Write(status) }),
            .. history.Select(record => (home, record)),
        ];
        if (home != directory)
        {
            all.Add(
                (
                    directory,
                    location.Pointer
                        ?? entry with
                        {
                            Key = new KvKey(location.PointerKey),
                            Value = WorkflowLocation.PointerTo(status),
                        }
                )
            );
        }

        return all;
    }

    /// <summary>Returns the status key for a status or history key. Null for other system keys.</summary>
    public static byte[]? StatusKeyOf(ReadOnlySpan<byte> systemKey) =>
        PartsOf(systemKey) is ["workflow" or "workflow-history", var function, var id, _]
            ? WorkflowKeys.StatusOf(function, id)
            : null;

    /// <summary>Returns the partition of a pointer or start marker. Null for other system keys.</summary>
    public static int? OfPointer(KeyPartitioner to, ReadOnlySpan<byte> systemKey) =>
        PartsOf(systemKey) is ["workflow-pointer" or "workflow-start", _, var id, _]
            ? to.DirectoryOf(id).Number
            : null;

    private static string[] PartsOf(ReadOnlySpan<byte> systemKey) =>
        systemKey.StartsWith("workflow"u8) ? Encoding.UTF8.GetString(systemKey).Split('/', 4) : [];

    /// <summary>Gives a workflow from before the app had keys the key of its input or its parent.</summary>
    public static async ValueTask<Workflow> WithKeyAsync(
        DeployedApp app,
        RecordReader store,
        Workflow status,
        int ancestors = AncestorsMax
    )
    {
        if (
            status.Key is not null
            || app.Partitions.IsKeyed
            || !app.Manifest.IsKeyed
            || !app.TryFind(status.Function.Function, out var function)
        )
        {
            return status;
        }

        // A run that has not started gets its key from its start message.
        string? key = null;
        if (
            !function.NeedsFirstPartition
            && status.WaitsFor is not [WorkflowRecords.Restarting]
            && await new WorkflowRecords(status.Function.Function, status.StoredId).ReadInputAsync(
                store
            )
                is { } input
        )
        {
            key =
                TenantRule.OfEarlierWork(app.Manifest, status.Context.Baggage)
                ?? WorkKeys.OfEarlierWork(function, input.Span)
                ?? await KeyOfAsync(app, store.Engine, status.Parent, ancestors);
        }

        return status.WithKey(key, function);
    }

    /// <summary>Returns the partition key of a workflow of the app, or null.</summary>
    public static async ValueTask<string?> KeyOfAsync(
        DeployedApp app,
        IStorageEngine engine,
        ReplyAddress? workflow,
        int ancestors = AncestorsMax
    )
    {
        if (workflow is null || ancestors == 0 || workflow.Workflow.App != app.Manifest.Name)
        {
            return null;
        }

        var location = await new WorkflowLocation(
            engine,
            app.Partitions,
            workflow.Workflow,
            workflow.Id
        ).ReadAsync(default);
        return location.Status is { } status
            ? (await WithKeyAsync(app, new(engine, location.Home), status, ancestors - 1)).Key
            : null;
    }
}
