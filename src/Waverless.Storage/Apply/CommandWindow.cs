using System.Buffers.Binary;
using Waverless.Kv;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Apply;

/// <summary>
/// Stores recent command ids, so that a retried commit returns its original result instead of being
/// applied twice. Not thread-safe.
/// </summary>
/// <remarks>
/// Keeps up to <see cref="SlotsPerClient"/> ids for each of <see cref="ClientsMax"/> clients. The
/// least recently active client is evicted first.
/// </remarks>
internal sealed class CommandWindow
{
    /// <summary>Number of recent command ids stored per client.</summary>
    public const int SlotsPerClient = 64;

    /// <summary>Maximum number of clients stored per partition.</summary>
    public const int ClientsMax = 256;

    private const int KeyBytes = PartitionKeys.PrefixBytes + sizeof(ulong) + 1;
    private const int ValueBytes = 2 * sizeof(ulong);

    private readonly Dictionary<ulong, Client> _clients = [];

    /// <summary>Loads the command window of a partition.</summary>
    public static CommandWindow Load(IKeyspace keyspace, PartitionKeys keys)
    {
        var window = new CommandWindow();
        using var cursor = KeyspaceScan.Open(keyspace, keys, KeySpace.Commands);
        while (cursor.MoveNext())
        {
            var key = cursor.Key[PartitionKeys.PrefixBytes..];
            var slot = new Slot(
                BinaryPrimitives.ReadUInt64LittleEndian(cursor.Value),
                BinaryPrimitives.ReadUInt64LittleEndian(cursor.Value[sizeof(ulong)..])
            );
            window.SetSlot(BinaryPrimitives.ReadUInt64BigEndian(key), slot);
        }

        return window;
    }

    /// <summary>
    /// Returns the revision at which a command was applied. Returns 0 if the command is new, and null
    /// if the command is too old to be tracked.
    /// </summary>
    public ulong? Find(CommandId id)
    {
        if (!_clients.TryGetValue(id.Client, out var client))
        {
            return 0;
        }

        var slot = client.Slots[SlotOf(id.Sequence)];
        if (slot.Revision == 0 || slot.Sequence < id.Sequence)
        {
            return 0;
        }

        return slot.Sequence == id.Sequence ? slot.Revision : null;
    }

    /// <summary>Records a command as applied.</summary>
    public void Record(RecordBatch batch, PartitionKeys keys, CommandId id, ulong revision)
    {
        SetSlot(id.Client, new Slot(id.Sequence, revision));
        keys.Command(
            batch.Put(KeyBytes, ValueBytes, out var value),
            id.Client,
            (byte)SlotOf(id.Sequence)
        );
        BinaryPrimitives.WriteUInt64LittleEndian(value, id.Sequence);
        BinaryPrimitives.WriteUInt64LittleEndian(value[sizeof(ulong)..], revision);
        if (_clients.Count > ClientsMax)
        {
            EvictLeastRecent(batch, keys);
        }
    }

    private static int SlotOf(ulong sequence) => (int)(sequence % SlotsPerClient);

    private void SetSlot(ulong id, Slot slot)
    {
        if (!_clients.TryGetValue(id, out var client))
        {
            _clients[id] = client = new Client();
        }

        client.Slots[SlotOf(slot.Sequence)] = slot;
        client.LastRevision = Math.Max(client.LastRevision, slot.Revision);
    }

    private void EvictLeastRecent(RecordBatch batch, PartitionKeys keys)
    {
        var (id, client) = _clients.MinBy(static c => c.Value.LastRevision);
        for (var i = 0; i < SlotsPerClient; i++)
        {
            if (client.Slots[i].Revision != 0)
            {
                keys.Command(batch.Delete(KeyBytes), id, (byte)i);
            }
        }

        _clients.Remove(id);
    }

    private readonly record struct Slot(ulong Sequence, ulong Revision);

    private sealed class Client
    {
        public Slot[] Slots { get; } = new Slot[SlotsPerClient];

        public ulong LastRevision { get; set; }
    }
}
