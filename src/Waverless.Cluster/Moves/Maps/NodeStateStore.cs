using System.Buffers.Binary;
using Google.Protobuf;
using Waverless.Cluster.Messages.Wire;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Maintenance;
using PlacementMap = Waverless.Cluster.Placement.PlacementMap;

namespace Waverless.Cluster.Moves;

/// <summary>
/// Persists a node's cluster state: the latest placement map, the store id, and a counter for
/// detecting outdated copies of the store. Thread-safe.
/// </summary>
/// <param name="transfer">The node's store.</param>
/// <param name="engine">The engine of this store. It must be open before the data is read.</param>
internal sealed class NodeStateStore(IPartitionTransfer transfer, IStorageEngine engine)
{
    private readonly Lock _lock = new();
    private NodeNote _note = new();

    /// <summary>The latest stored placement map. Null if there is none.</summary>
    public PlacementMap? Map { get; private set; }

    /// <summary>Id of the store that the node last used. 0 if no id has been recorded.</summary>
    public ulong Store => _note.Store;

    /// <summary>
    /// Counter that increases each time the node starts, and periodically while the node runs.
    /// </summary>
    public ulong StartCount => _note.Start;

    /// <summary>Whether a backup was restored into the store since the last start.</summary>
    public bool IsRestored => _note.Incarnation != 0 && _note.Incarnation != engine.Incarnation;

    /// <summary>
    /// Incarnation (generation number) that the store had before a backup was restored into it. Null
    /// if no backup was restored.
    /// </summary>
    public uint? RestoredFrom => _note.RestoredFrom == 0 ? null : _note.RestoredFrom;

    /// <summary>Loads the data that this node has stored about itself. The store must be open.</summary>
    /// <exception cref="StorageException">The store has failed.</exception>
    public void Load()
    {
        lock (_lock)
        {
            if (transfer.LoadNodeState() is not { } bytes)
            {
                return;
            }

            try
            {
                _note = NodeNote.Parser.ParseFrom(bytes);
                Map = PlacementMap.Of(_note.Epoch, _note.Owners, _note.History, _note.Since);
            }
            catch (InvalidProtocolBufferException)
            {
                _note = new NodeNote();
            }
        }
    }

    /// <summary>
    /// Stores a placement map. Does nothing if the stored map is at least as new and belongs to the
    /// same sequence of maps (<see cref="PlacementMap.History"/>).
    /// </summary>
    /// <exception cref="StorageException">The disk has failed.</exception>
    public void SaveMap(PlacementMap map)
    {
        lock (_lock)
        {
            if (Map is { } kept && kept.HasSameHistory(map) && kept.Epoch >= map.Epoch)
            {
                return;
            }

            var wire = map.ToWire();
            var note = _note.Clone();
            (note.Epoch, note.History) = (wire.Epoch, wire.History);
            note.Owners.Clear();
            note.Owners.AddRange(wire.Owners);
            note.Since.Clear();
            note.Since.AddRange(wire.Since);
            Write(note);
            Map = map;
        }
    }

    /// <summary>
    /// Records that the node uses this store. Called when the node starts, before it serves any data.
    /// </summary>
    /// <exception cref="StorageException">The disk has failed.</exception>
    public void Begin(ulong start)
    {
        lock (_lock)
        {
            var note = _note.Clone();
            if (IsRestored)
            {
                note.RestoredFrom = note.Incarnation;
            }

            (note.Store, note.Start, note.Incarnation) = (StoreId(), start, engine.Incarnation);
            Write(note);
        }
    }

    /// <summary>
    /// Returns the first half of the store's random id, which is enough to distinguish stores.
    /// Returns 0 if the store has no id.
    /// </summary>
    private ulong StoreId()
    {
        Span<byte> id = stackalloc byte[16];
        engine.As<IStoreIdentity>()?.StoreId.TryWriteBytes(id);
        return BinaryPrimitives.ReadUInt64LittleEndian(id);
    }

    private void Write(NodeNote note)
    {
        transfer.SaveNodeState(note.ToByteArray());
        _note = note;
    }
}
