using System.Buffers.Binary;
using System.Text;
using Waverless.Kv;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Integrity;

/// <summary>
/// Checks that the change log has no gap, and that the last change of each key matches the stored
/// value.
/// </summary>
internal sealed class HistoryCheck(
    PartitionId id,
    PartitionKeys keys,
    IKeyspaceView snapshot,
    DefectList defects
)
{
    /// <summary>
    /// Maximum number of keys to compare with their stored values. Limits memory use.
    /// </summary>
    public const int ComparedKeysMax = 100_000;

    private readonly Dictionary<byte[], ulong> _setBy = new(SpanKeyComparer.Instance);
    private ulong _floor;
    private ulong _first;

    /// <summary>Number of the newest commit.</summary>
    public ulong Last { get; private set; }

    /// <summary>Checks a record of the change log.</summary>
    public void CheckCommit(ReadOnlySpan<byte> key, ReadOnlySpan<byte> record)
    {
        if (key.Length != sizeof(ulong))
        {
            AddDefect($"a change log key has {key.Length} bytes, expected 8");
            return;
        }

        var number = BinaryPrimitives.ReadUInt64BigEndian(key);
        if (Last != 0 && number != Last + 1)
        {
            AddDefect($"the change log has revision {number} directly after {Last}");
        }

        _first = _first == 0 ? number : _first;
        Last = number;
        try
        {
            TrackChanges(number, new ChangeRecordReader(record));
        }
        catch (StorageException)
        {
            AddDefect($"the change log record {number} cannot be decoded");
        }
    }

    /// <summary>
    /// Decodes the stored start of the change log, which is the revision just before the log's first
    /// record.
    /// </summary>
    public void SetFloor(ReadOnlySpan<byte> value)
    {
        if (value.Length != sizeof(ulong))
        {
            AddDefect($"the stored start of the change log has {value.Length} bytes, expected 8");
            return;
        }

        _floor = BinaryPrimitives.ReadUInt64LittleEndian(value);
    }

    /// <summary>
    /// Checks that the change log starts at the expected revision and matches the stored values. Called
    /// after all records have been read.
    /// </summary>
    public void End()
    {
        if (_first > 0 && _first != _floor + 1)
        {
            AddDefect($"the change log starts at revision {_first}, expected {_floor + 1}");
        }

        foreach (var (key, number) in _setBy)
        {
            Compare(key, number);
        }
    }

    private void TrackChanges(ulong number, ChangeRecordReader changes)
    {
        var byKey = _setBy.GetAlternateLookup<ReadOnlySpan<byte>>();
        while (changes.MoveNext())
        {
            if (_setBy.Count < ComparedKeysMax || byKey.ContainsKey(changes.Key))
            {
                // 0 means that the key was deleted.
                byKey[changes.Key] = changes.Kind == KvChangeKind.Set ? number : 0;
            }
        }
    }

    private void Compare(byte[] key, ulong number)
    {
        var stored = new byte[PartitionKeys.PrefixBytes + key.Length];
        keys.Value(stored, KeyArea.Data, key);
        Span<byte> head = stackalloc byte[StoredValue.HeaderBytesMax];
        head.Clear();
        var found = snapshot.GetHead(stored, head) < 0 ? 0 : StoredValue.Revision(head);
        if (found != number)
        {
            var shown = Encoding.UTF8.GetString(key);
            AddDefect($"key '{shown}' has revision {found}, but {number} in the change log");
        }
    }

    private void AddDefect(string what) => defects.Add($"{id}: {what}");
}
