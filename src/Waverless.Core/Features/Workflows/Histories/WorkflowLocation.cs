using System.Globalization;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Finds the workflow with an id, and assigns the id to new runs.</summary>
/// <remarks>
/// The partition that the id selects is its directory. It contains either the workflow's status or a
/// pointer, which is a copy of the status with which the run began. A run gets its id by a conditional
/// commit there. The pointer stands in for the status until the workflow's partition has stored one.
/// </remarks>
internal sealed class WorkflowLocation(
    IStorageEngine engine,
    KeyPartitioner layout,
    FunctionAddress function,
    string id
)
{
    private readonly byte[] _statusKey = WorkflowKeys.StatusOf(function.Function, id);

    // The status records in the directory and in Home. Either can belong to an earlier run.
    private KvEntry? _inDirectory;
    private KvEntry? _atHome;

    // History of the run that a restart replaces. A repartitioning could mix it with that of the new run.
    private WorkflowRecords? _replaced;

    public KeyPartitioner Layout => layout;

    public PartitionId Directory { get; } = layout.DirectoryOf(id);

    /// <summary>Partition of the workflow. The directory if there is no workflow.</summary>
    public PartitionId Home { get; private set; }

    /// <summary>Status of the current run. Null if there is none.</summary>
    public Workflow? Status { get; private set; }

    /// <summary>Whether <see cref="Home"/> has stored <see cref="Status"/>.</summary>
    public bool IsStored { get; private set; }

    /// <summary>Revision number of the status record in <see cref="Home"/>. 0 if there is none.</summary>
    public ulong StatusRevision => _atHome?.Number ?? 0;

    /// <summary>The pointer record. Null if there is none.</summary>
    public KvEntry? Pointer { get; private set; }

    /// <summary>The record in the directory that names the current run. Null if there is none.</summary>
    public KvEntry? Claim => Home == Directory ? _atHome : Pointer;

    public byte[] PointerKey => WorkflowKeys.PointerOf(function.Function, id);

    /// <summary>Returns whether a layout can have workflows outside the partition of their id.</summary>
    public static bool HasPointers(KeyPartitioner layout) => layout.IsKeyed || layout.HasChanged;

    /// <summary>Returns a new id that selects a partition. A workflow there needs no pointer.</summary>
    public static string NewIdIn(KeyPartitioner layout, int partition, JobRecords ids)
    {
        var id = ids.NewKey();
        var tail = Convert.ToUInt32(id[^8..], 16);
        while (partition < layout.Count && layout.PartitionOfValue(id) != partition)
        {
            id = string.Create(
                CultureInfo.InvariantCulture,
                $"{id.AsSpan(..^8)}{unchecked(++tail):x8}"
            );
        }

        return id;
    }

    /// <summary>Reads the records of an id in a deployed app, under any name of the function.</summary>
    public static async ValueTask<WorkflowLocation> FindAsync(
        IStorageEngine engine,
        CatalogSnapshot catalog,
        FunctionAddress function,
        string id,
        CancellationToken ct
    )
    {
        var name = await WorkflowNames.FindAsync(engine, catalog, function, id, ct);
        return await new WorkflowLocation(
            engine,
            catalog.Apps[name.App].Partitions,
            name,
            id
        ).ReadAsync(ct);
    }

    /// <summary>Reads the records of the id again.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public async ValueTask<WorkflowLocation> ReadAsync(CancellationToken ct)
    {
        _replaced = null;
        _atHome = _inDirectory = await ReadAsync(Directory, _statusKey, ct);
        Pointer = HasPointers(layout) ? await ReadAsync(Directory, PointerKey, ct) : null;
        var pointed = Parse(Pointer);
        Home = pointed?.HomeIn(layout) ?? Directory;
        if (Home != Directory)
        {
            _atHome = await ReadAsync(Home, _statusKey, ct);
        }

        var stored = Parse(_atHome);
        IsStored = stored is not null && !(stored.CreatedAt < pointed?.CreatedAt);
        Status =
            IsStored ? stored
            : pointed is { HasEnded: false } ? pointed
            : null;
        Home = Status is null ? Directory : Home;
        return this;
    }

    /// <summary>Returns the status that a queued start will create, or else <see cref="Status"/>.</summary>
    /// <remarks>Call <see cref="ReadAsync(CancellationToken)"/> first.</remarks>
    public async ValueTask<Workflow?> OrQueuedAsync(CancellationToken ct)
    {
        if (Status is { HasEnded: false })
        {
            return Status;
        }

        var plain = Status is null
            ? await ReadAsync(Directory, StartMarkers.KeyOf(function.Function, id, false), ct)
            : null;
        var again = await ReadAsync(Directory, StartMarkers.KeyOf(function.Function, id, true), ct);

        // A turn can have replaced a marker with the status.
        await ReadAsync(ct);
        return
            Status is not { HasEnded: false }
            && (Status is null ? plain ?? again : again) is { } marker
            && EventRecord.Decode(marker.Value.Span) is { } start
            && (
                WorkflowInput.Of(start)?.Type != WorkflowInput.IfStopped
                || Status is null or { WasStopped: true }
                || Status.EndedAt?.ToUnixTimeMilliseconds() < start.CreatedMs
            )
            && DateTimeOffset.FromUnixTimeMilliseconds(
                Status is null && WorkflowInput.Of(start) is { Step: not 0 and var chosen }
                    ? chosen
                    : start.CreatedMs
            )
                is var sent
            ? WorkflowRecords.Starting(function, id, Status?.Restarted(sent).CreatedAt ?? sent) with
            {
                Key = start.PartitionKey,
                Context = start.Context,
                InputHash = ReusedIds.OfMarker(start.Payload.Span),
                Parent = WorkflowInput.Of(start)?.Parent,
            }
            : Status;
    }

    /// <summary>Returns whether a termination of a run has been committed.</summary>
    public async ValueTask<bool> IsTerminatingAsync(Workflow run, CancellationToken ct) =>
        await ReadAsync(Directory, StartMarkers.TerminationOf(function.Function, id), ct)
            is { } marker
        && WorkflowInput.Decode(marker.Value.Span)?.Step == run.CreatedAt.ToUnixTimeMilliseconds();

    /// <summary>Returns the status of a run that replaces the ended workflow.</summary>
    public async ValueTask<Workflow> RestartedAsync(DateTimeOffset now, CancellationToken ct)
    {
        // Step numbers are never reused, and the new run may be in a partition without this history.
        var next = Status!.Restarted(now);
        var history = HasPointers(layout)
            ? await (_replaced = new(function.Function, id)).LoadAsync(new(engine, Home), ct)
            : [];
        return next with
        {
            LastStep = history.Aggregate(next.LastStep, (last, item) => Math.Max(last, item.Step)),
        };
    }

    /// <summary>Returns a commit for the directory that fails if its records have changed.</summary>
    public Commit IfUnchanged()
    {
        var commit = new Commit();
        Require(commit, _statusKey, _inDirectory);
        if (HasPointers(layout))
        {
            Require(commit, PointerKey, Pointer);
        }

        return commit;
    }

    /// <summary>
    /// Returns the other name of a renamed function that has a workflow with the id. If there is none,
    /// returns null and adds that condition to a commit for the directory.
    /// </summary>
    public async ValueTask<FunctionAddress?> FindOtherAsync(
        FunctionManifest manifest,
        Commit commit,
        CancellationToken ct
    )
    {
        if (Status is not null || manifest.FormerNames.IsEmpty)
        {
            return null;
        }

        foreach (var name in manifest.FormerNames.Append(manifest.Name).Except([function.Function]))
        {
            var other = new WorkflowLocation(engine, layout, new(function.App, name), id);
            if ((await other.ReadAsync(ct)).Status is { } found)
            {
                return found.Function;
            }

            commit.Append(other.IfUnchanged());
        }

        return null;
    }

    /// <summary>Adds the writes that assign the id to a run to a commit for the directory.</summary>
    public Commit Assign(Commit commit, Workflow run, uint? claimEpoch = null)
    {
        var isHere = run.HomeIn(layout) == Directory;
        if (isHere)
        {
            commit.Put(_statusKey, WorkflowJson.Write(run, claimEpoch), KeyArea.System);
        }
        else if (_inDirectory is not null)
        {
            Remove(commit, withHistory: Home == Directory);
        }

        if (!isHere)
        {
            commit.Put(PointerKey, PointerTo(run, claimEpoch), KeyArea.System);
        }
        else if (Pointer is not null)
        {
            commit.Delete(PointerKey, KeyArea.System);
        }

        return commit;
    }

    /// <summary>Returns a commit for <see cref="Home"/> that replaces the status that was read.</summary>
    /// <param name="status">The new status. Null to delete the status.</param>
    public Commit Replace(Workflow? status)
    {
        var commit = new Commit();
        Require(commit, _statusKey, _atHome);
        if (status is null)
        {
            Remove(commit, withHistory: true);
        }
        else
        {
            commit.Put(_statusKey, WorkflowJson.Write(status), KeyArea.System);
        }

        return commit;
    }

    /// <summary>Returns whether a new run leaves the status of the ended run in another partition.</summary>
    public bool IsLeftBehindBy(Workflow run) =>
        IsStored && Home != Directory && Home != run.HomeIn(layout);

    public static byte[] PointerTo(Workflow run, uint? claimEpoch = null) =>
        WorkflowJson.Write(
            run with
            {
                Result = null,
                Published = null,
                Error = null,
                StackTrace = null,
            },
            claimEpoch
        );

    private void Remove(Commit commit, bool withHistory)
    {
        commit.Delete(_statusKey, KeyArea.System);
        if (withHistory)
        {
            _replaced?.RemoveAll();
            _replaced?.WriteTo(commit);
        }
    }

    private static void Require(Commit commit, byte[] key, KvEntry? read)
    {
        if (read is { } entry)
        {
            commit.RequireRevision(key, entry.Number, KeyArea.System);
        }
        else
        {
            commit.RequireAbsent(key, KeyArea.System);
        }
    }

    private Workflow? Parse(KvEntry? read) =>
        read is { } entry ? WorkflowJson.Read(function, id, entry.Value) : null;

    private ValueTask<KvEntry?> ReadAsync(
        PartitionId partition,
        byte[] key,
        CancellationToken ct
    ) => new RecordReader(engine, partition).ReadEntryAsync(key, ct);
}
