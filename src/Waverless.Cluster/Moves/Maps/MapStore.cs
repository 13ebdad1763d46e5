using System.Buffers;
using System.Globalization;
using System.Text;
using Google.Protobuf;
using Waverless.Cluster.Messages.Wire;
using Waverless.Kv;
using PlacementMap = Waverless.Cluster.Placement.PlacementMap;

namespace Waverless.Cluster.Moves;

/// <summary>
/// Reads and writes the placement map and the node records in the cluster's metadata. The map is
/// replaced only by compare-and-set.
/// </summary>
internal sealed class MapStore(IKvStore store)
{
    /// <summary>Returns the changes of the metadata after a revision.</summary>
    public IAsyncEnumerable<KvChange> WatchAsync(Revision after, CancellationToken ct) =>
        store.WatchAsync(after, 0, ct);

    /// <summary>Returns the placement map and its revision, or null if there is no map.</summary>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task<(PlacementMap Map, ulong Number)?> FindMapAsync(CancellationToken ct)
    {
        var into = new ArrayBufferWriter<byte>();
        var read = await store.GetAsync(MoveKeys.Map, into, ct);
        return read.Found && MapCodec.Decode(into.WrittenSpan) is { } map
            ? (map, read.Number)
            : null;
    }

    /// <summary>
    /// Returns whether the metadata was created together with the cluster. False if the placement
    /// map was lost and the nodes restored it.
    /// </summary>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task<bool> IsOriginalAsync(CancellationToken ct) =>
        (await store.GetAsync(MoveKeys.Founded, new ArrayBufferWriter<byte>(), ct)).Found;

    /// <summary>
    /// Writes the placement map. Returns false if the metadata already contains a map.
    /// </summary>
    /// <param name="map">The map.</param>
    /// <param name="isFirst">Whether the cluster is new. False if the map was lost.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task<bool> CreateMapAsync(PlacementMap map, bool isFirst, CancellationToken ct)
    {
        KvKey key = MoveKeys.Map;
        var batch = new KvBatch().RequireAbsent(key).Set(key, MapCodec.Encode(map));
        if (isFirst)
        {
            batch.Set((KvKey)MoveKeys.Founded, default);
        }

        return CheckCommit(await store.CommitAsync(batch, ct));
    }

    /// <summary>
    /// Replaces the placement map unless the map or the given node records have changed.
    /// </summary>
    /// <param name="map">The new map.</param>
    /// <param name="number">Expected revision of the stored map.</param>
    /// <param name="greetings">Expected revisions of node registrations.</param>
    /// <param name="target">
    /// The node that receives shards, and the expected revision of its record. Null to skip this
    /// check.
    /// </param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task<CommitStatus> ReplaceMapAsync(
        PlacementMap map,
        ulong number,
        IEnumerable<(NodeId Node, ulong Number)> greetings,
        (NodeId Node, ulong Number)? target,
        CancellationToken ct
    )
    {
        KvKey key = MoveKeys.Map;
        var batch = new KvBatch().RequireRevision(key, number);
        foreach (var greeting in greetings)
        {
            batch.RequireRevision(MoveKeys.RegistrationOf(greeting.Node), greeting.Number);
        }

        if (target is { } same)
        {
            batch.RequireRevision(MoveKeys.MemberOf(same.Node), same.Number);
        }

        return (await store.CommitAsync(batch.Set(key, MapCodec.Encode(map)), ct)).Status;
    }

    /// <summary>
    /// Registers a node. Returns the revision of the registration, from which changes can be
    /// watched.
    /// </summary>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task<Revision> RegisterAsync(NodeId node, ulong bootId, CancellationToken ct)
    {
        KvKey key = MoveKeys.RegistrationOf(node);
        var value = Encoding.UTF8.GetBytes(bootId.ToString(CultureInfo.InvariantCulture));
        var result = await store.CommitAsync(new KvBatch().Set(key, value), ct);
        CheckCommit(result);
        return result.Revision;
    }

    /// <summary>
    /// Returns the revision of a node's latest registration, or 0 if there is none.
    /// </summary>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task<ulong> GetRegistrationAsync(NodeId node, CancellationToken ct)
    {
        var into = new ArrayBufferWriter<byte>();
        return (await store.GetAsync(MoveKeys.RegistrationOf(node), into, ct)).Number;
    }

    /// <summary>Returns the records of all nodes.</summary>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task<List<MemberEntry>> MembersAsync(CancellationToken ct)
    {
        var members = new List<MemberEntry>();
        var range = KvRange.Prefix(MoveKeys.MemberPrefix);
        while (true)
        {
            var page = await store.ScanAsync(range, 0, ct);
            members.AddRange(
                page.Entries.Select(entry => MapCodec.DecodeMember(entry.Value.Span))
                    .OfType<MemberEntry>()
            );
            if (page.Next is not { } next)
            {
                return members;
            }

            range = range.ContinueAt(next);
        }
    }

    /// <summary>Returns the record of a node and its revision, or null if there is none.</summary>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task<(MemberEntry Entry, ulong Number)?> FindMemberAsync(
        NodeId node,
        CancellationToken ct
    )
    {
        var into = new ArrayBufferWriter<byte>();
        var read = await store.GetAsync(MoveKeys.MemberOf(node), into, ct);
        return read.Found && MapCodec.DecodeMember(into.WrittenSpan) is { } entry
            ? (entry, read.Number)
            : null;
    }

    /// <summary>
    /// Replaces the record of a node, unless the record has changed since it was read.
    /// <paramref name="other"/> can name a second record that must also be unchanged. Returns false
    /// if a record has changed or the outcome is unknown. The caller must then read the records
    /// again.
    /// </summary>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task<bool> PutMemberAsync(
        MemberEntry entry,
        ulong? number,
        CancellationToken ct,
        (NodeId Node, ulong Number)? other = null
    )
    {
        KvKey key = MoveKeys.MemberOf(new NodeId(entry.Node));
        var batch = new KvBatch();
        if (other is { } same)
        {
            batch.RequireRevision(MoveKeys.MemberOf(same.Node), same.Number);
        }

        _ = number is { } known ? batch.RequireRevision(key, known) : batch.RequireAbsent(key);
        var result = await store.CommitAsync(batch.Set(key, entry.ToByteArray()), ct);
        return result.Status != CommitStatus.Unknown && CheckCommit(result);
    }

    /// <summary>
    /// Returns false if a condition of the commit was not met. Throws if the commit failed for
    /// another reason.
    /// </summary>
    private static bool CheckCommit(in CommitResult result) =>
        result.IsCommitted
        || (
            result.Status == CommitStatus.ConditionFailed
                ? false
                : throw new StorageException(
                    StorageError.Unavailable,
                    result.Reason ?? "The cluster's metadata store did not respond."
                )
        );
}
