using System.ComponentModel;
using Waverless.Binary;
using Waverless.Events;

namespace Waverless.Kv;

/// <summary>
/// Reads the operations of an encoded commit. Malformed bytes end the read and set
/// <see cref="Error"/>. The reader never throws and never reads beyond the given bytes.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public ref struct CommitReader
{
    private readonly int _totalBytes;
    private ReadOnlySpan<byte> _rest;

    internal CommitReader(ReadOnlySpan<byte> operations)
    {
        _rest = operations;
        _totalBytes = operations.Length;
    }

    /// <summary>Description of the error if the bytes are malformed. Otherwise null.</summary>
    public string? Error { get; private set; }

    /// <summary>Encoded bytes of the operation that was read last.</summary>
    internal ReadOnlySpan<byte> Last { get; private set; }

    /// <summary>
    /// Reads the next operation. Returns false if there are no more operations or if the bytes are
    /// malformed.
    /// </summary>
    /// <param name="operation">The operation.</param>
    public bool TryRead(out CommitOperation operation)
    {
        operation = default;
        if (_rest.IsEmpty || Error is not null)
        {
            return false;
        }

        var at = _totalBytes - _rest.Length;
        var from = _rest;
        var tag = (CommitTag)(_rest[0] & ~Commit.SystemBit);
        var isSystem = (_rest[0] & Commit.SystemBit) != 0;
        _rest = _rest[1..];
        var read = new CommitOperation
        {
            Tag = tag,
            Area = isSystem ? KeyArea.System : KeyArea.Data,
        };
        if ((!isSystem || tag.HasArea()) && ReadFields(tag, ref read))
        {
            operation = read;
            Last = from[..(from.Length - _rest.Length)];
            return true;
        }

        Error = $"commit: malformed operation {(byte)tag} at offset {at}";
        return false;
    }

    private bool ReadFields(CommitTag tag, scoped ref CommitOperation o) =>
        tag switch
        {
            CommitTag.RequireRevision or CommitTag.DeleteIfRevision or CommitTag.RequireOpen =>
                ReadKey(ref o) && ReadNumber(ref o),
            CommitTag.RequireAbsent or CommitTag.RequirePresent or CommitTag.Delete => ReadKey(
                ref o
            ),
            CommitTag.RequireRangeUnchanged or CommitTag.RecordQuota => ReadKey(ref o)
                && ReadValue(ref o)
                && ReadNumber(ref o),
            CommitTag.Quota => ReadQuota(ref o),
            CommitTag.TenantQuota => ReadKey(ref o) && ReadValue(ref o) && ReadQuota(ref o),
            CommitTag.DeferredMax => ReadQuota(ref o) && ReadIsReserve(ref o),
            CommitTag.Writer => ReadValue(ref o),
            CommitTag.Relocate => ReadNumber(ref o),
            CommitTag.Put => ReadKey(ref o) && ReadValue(ref o),
            CommitTag.PutUntil or CommitTag.PutFor => ReadKey(ref o)
                && ReadValue(ref o)
                && ReadDeadlineMs(ref o)
                && o.DeadlineMs > 0,
            CommitTag.Expire => ReadKey(ref o) && ReadNumber(ref o) && ReadDeadlineMs(ref o),
            CommitTag.Event => ReadEvent(ref o),
            CommitTag.Accept => ReadAccept(ref o),
            CommitTag.Complete or CommitTag.Sent or CommitTag.Cursor or CommitTag.RequireEvent =>
                ReadCompletion(ref o),
            CommitTag.Reschedule => ReadCompletion(ref o) && ReadNewDue(ref o) && ReadValue(ref o),
            CommitTag.Bury => ReadCompletion(ref o) && ReadValue(ref o),
            CommitTag.Forget or CommitTag.ForgetTenant => ReadKey(ref o)
                && ReadNumber(ref o)
                && ReadUntil(ref o),
            _ => false,
        };

    private bool ReadEvent(scoped ref CommitOperation o)
    {
        if (_rest.IsEmpty || _rest[0] > (byte)EventCondition.RecordWasAbsent)
        {
            return false;
        }

        o.When = (EventCondition)_rest[0];
        _rest = _rest[1..];
        return ReadPosition(ref o)
            && ReadPeer(ref o)
            && ReadFunction(ref o)
            && ReadKey(ref o)
            && ReadCondition(ref o)
            && ReadValue(ref o);
    }

    private bool ReadCondition(scoped ref CommitOperation o) =>
        o.When switch
        {
            EventCondition.KeyHadRevision or EventCondition.KeyExpired => ReadNumber(ref o),
            EventCondition.RecordWasAbsent => ReadOnce(ref o),
            _ => true,
        };

    private bool ReadOnce(scoped ref CommitOperation o) =>
        !o.Key.IsEmpty && ReadDeadlineMs(ref o) && o.DeadlineMs > 0 && ReadFingerprint(ref o);

    private bool ReadAccept(scoped ref CommitOperation o)
    {
        if (
            !ReadAcceptedWhen(ref o)
            || !ReadPosition(ref o)
            || !ReadPeer(ref o)
            || o.PeerApp.IsEmpty
            || !Leb128.TryRead(ref _rest, out var revision)
            || !Leb128.TryRead(ref _rest, out var ordinal)
            || ordinal > int.MaxValue
        )
        {
            return false;
        }

        o.Position = o.Position with { Revision = revision, Ordinal = (int)ordinal };
        return ReadFunction(ref o)
            && (o.When == EventCondition.Always || (ReadKey(ref o) && ReadOnce(ref o)))
            && ReadValue(ref o);
    }

    private bool ReadAcceptedWhen(scoped ref CommitOperation o)
    {
        if (
            _rest.IsEmpty
            || _rest[0] is not ((byte)EventCondition.Always or (byte)EventCondition.RecordWasAbsent)
        )
        {
            return false;
        }

        o.When = (EventCondition)_rest[0];
        _rest = _rest[1..];
        return true;
    }

    private bool ReadCompletion(scoped ref CommitOperation o)
    {
        if (
            !ReadPosition(ref o)
            || !Leb128.TryRead(ref _rest, out var revision)
            || !Leb128.TryRead(ref _rest, out var ordinal)
            || ordinal > int.MaxValue
        )
        {
            return false;
        }

        o.Position = o.Position with { Revision = revision, Ordinal = (int)ordinal };
        return ReadFunction(ref o);
    }

    private bool ReadPosition(scoped ref CommitOperation o)
    {
        if (_rest.Length < 2 || _rest[0] is < (byte)EventState.Ready or > (byte)EventState.Delayed)
        {
            return false;
        }

        o.State = (EventState)_rest[0];
        var priority = _rest[1];
        _rest = _rest[2..];
        if (!Leb128.TryRead(ref _rest, out var dueMs) || dueMs > long.MaxValue)
        {
            return false;
        }

        o.Position = new EventPosition((long)dueMs, priority, 0, 0);
        return true;
    }

    private bool ReadPeer(scoped ref CommitOperation o)
    {
        if (!Leb128.TryReadBytes(ref _rest, out var app))
        {
            return false;
        }

        o.PeerApp = app;
        if (app.IsEmpty)
        {
            return true;
        }

        if (!Leb128.TryRead(ref _rest, out var number) || number >= PartitionId.CountMax)
        {
            return false;
        }

        o.PeerPartition = (int)number;
        return true;
    }

    private bool ReadFunction(scoped ref CommitOperation o)
    {
        var ok = Leb128.TryReadBytes(ref _rest, out var function);
        o.Function = function;
        return ok;
    }

    private bool ReadKey(scoped ref CommitOperation o)
    {
        var ok = Leb128.TryReadBytes(ref _rest, out var key);
        o.Key = key;
        return ok;
    }

    private bool ReadValue(scoped ref CommitOperation o)
    {
        var ok = Leb128.TryReadBytes(ref _rest, out var value);
        o.Value = value;
        return ok;
    }

    private bool ReadFingerprint(scoped ref CommitOperation o)
    {
        var ok = Leb128.TryReadBytes(ref _rest, out var fingerprint);
        o.Fingerprint = fingerprint;
        return ok;
    }

    private bool ReadNumber(scoped ref CommitOperation o)
    {
        var ok = Leb128.TryRead(ref _rest, out var number);
        o.Number = number;
        return ok;
    }

    private bool ReadUntil(scoped ref CommitOperation o)
    {
        var ok = Leb128.TryRead(ref _rest, out var until);
        o.Position = new EventPosition(0, 0, until, 0);
        return ok;
    }

    private bool ReadQuota(scoped ref CommitOperation o)
    {
        if (!ReadNumber(ref o) || !Leb128.TryRead(ref _rest, out var keys))
        {
            return false;
        }

        o.Position = new EventPosition(0, 0, keys, 0);
        return true;
    }

    private bool ReadIsReserve(scoped ref CommitOperation o)
    {
        if (_rest.IsEmpty || _rest[0] > 1)
        {
            return false;
        }

        o.Position = o.Position with { Priority = _rest[0] };
        _rest = _rest[1..];
        return true;
    }

    private bool ReadDeadlineMs(scoped ref CommitOperation o)
    {
        var ok = Leb128.TryRead(ref _rest, out var deadline) && deadline <= long.MaxValue;
        o.DeadlineMs = (long)deadline;
        return ok;
    }

    private bool ReadNewDue(scoped ref CommitOperation o)
    {
        var ok = Leb128.TryRead(ref _rest, out var due) && due <= long.MaxValue;
        o.NewDueMs = (long)due;
        return ok;
    }
}
