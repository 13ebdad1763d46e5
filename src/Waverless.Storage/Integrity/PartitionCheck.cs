using System.Text;
using Waverless.Kv;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Relocation;

namespace Waverless.Storage.Integrity;

/// <summary>
/// Checks the records of one partition, in key order. Each record must be decodable, indexes must
/// match the indexed records, and no record may be newer than the last commit.
/// </summary>
internal sealed class PartitionCheck(
    PartitionId id,
    PartitionKeys keys,
    IKeyspaceView snapshot,
    DefectList defects
)
{
    private readonly EventIndexCheck _events = new(id, defects);
    private readonly HistoryCheck _history = new(id, keys, snapshot, defects);
    private readonly DeadlineCheck _deadlines = new(id, keys, snapshot, defects);
    private readonly bool _isMoving = HiddenRecords.FenceIn(snapshot, keys) is { IsMoving: true };
    private ulong _newest;
    private Usage _counted;
    private Usage? _stored;
    private DeferredCounts _deferred;
    private DeferredCounts? _deferredStored;

    /// <summary>Checks the next record.</summary>
    public void CheckRecord(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var rest = key[PartitionKeys.PrefixBytes..];
        var space = (KeySpace)key[PartitionKeys.PrefixBytes - 1];
        switch (space)
        {
            case KeySpace.Values:
                CheckValue(KeyArea.Data, rest, value);
                break;
            case KeySpace.Records:
                CheckValue(KeyArea.System, rest, value);
                break;
            case KeySpace.Deadlines:
                _deadlines.CheckEntry(rest, value);
                break;
            case KeySpace.Events:
                _newest = Math.Max(_newest, _events.CheckEvent(rest, value));
                _deferred += DeferredRecord.OfEvent(rest);
                break;
            case KeySpace.Functions:
                _events.CheckFunction(rest, value);
                break;
            case KeySpace.ChangeLog:
                _history.CheckCommit(rest, value);
                break;
            case KeySpace.ChangeLogFloor when rest is [1]:
                // The DefaultLimitsMark has no content.
                break;
            case KeySpace.ChangeLogFloor:
                _history.SetFloor(value);
                break;
            case KeySpace.Usage:
                _stored = value.Length == 16 ? Usage.Read(value) : new Usage(-1, -1);
                break;
            case KeySpace.Deferred:
                _deferredStored = DeferredRecord.Read(value);
                Expect(space, rest, _deferredStored is not null);
                break;
            case KeySpace.Objects:
                Expect(space, rest, rest.IsEmpty && value.IsEmpty);
                break;
            case KeySpace.Commands:
                Expect(space, rest, rest.Length == 9 && value.Length == 16);
                break;
            case KeySpace.Accepted:
                Expect(space, rest, rest.Length > 1 && (rest[0] == 0) == (value.Length == 12));
                break;
            default:
                defects.Add($"{id}: a record has unknown kind {(byte)space}");
                break;
        }
    }

    /// <summary>Checks totals and cross-references, after all records have been read.</summary>
    public void End()
    {
        _events.End();
        _history.End();
        if (_stored is { } usage && usage != _counted)
        {
            defects.Add($"{id}: the stored usage is {usage}; expected {_counted}");
        }

        if (_deferredStored is { } deferred && deferred != _deferred)
        {
            defects.Add($"{id}: the stored counts are {deferred}; expected {_deferred}");
        }

        // Copies from other partitions keep their revisions.
        if (_newest > _history.Last && !_isMoving)
        {
            defects.Add(
                $"{id}: a record has revision {_newest}, but the newest commit is {_history.Last}"
            );
        }
    }

    private void CheckValue(KeyArea area, ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored)
    {
        if (
            stored.Length < StoredValue.HeaderBytes(0)
            || stored.Length < StoredValue.HeaderBytes(StoredValue.DeadlineMs(stored))
        )
        {
            var shown = Encoding.UTF8.GetString(key);
            defects.Add($"{id}: the value of key '{shown}' has only {stored.Length} bytes");
            return;
        }

        _newest = Math.Max(_newest, StoredValue.Revision(stored));
        _counted = _counted.With(PartitionKeys.SpaceOf(area), key, stored);
        _deferred += DeferredRecord.OfValue(area, key);
        _deadlines.CheckValue(area, key, stored);
    }

    private void Expect(KeySpace space, ReadOnlySpan<byte> key, bool holds)
    {
        if (!holds)
        {
            var shown = Convert.ToHexString(key);
            defects.Add($"{id}: the record {shown} of {space} has the wrong length");
        }
    }
}
