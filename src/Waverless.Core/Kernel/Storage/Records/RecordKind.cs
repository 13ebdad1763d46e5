using Waverless.Apps;
using Waverless.Kv.Transfer;

namespace Waverless.Kv;

/// <summary>Whether exports contain the records of a kind, and when an import writes them.</summary>
internal enum RecordExport
{
    /// <summary>The records concern only the runs of their own store. An import refuses them.</summary>
    None,

    Unordered,

    /// <summary>The new revisions compare with those of events like the exported revisions.</summary>
    Ordered,

    /// <summary>An expired record follows all events, because only its waiting event keeps it.</summary>
    ExpiredLast,
}

/// <summary>Declares the owner, export and erasure of the system records with one prefix.</summary>
/// <remarks>
/// The records stay in their partition unless the kind is an <c>IMovableKind</c>. Undeclared records are
/// neither moved nor exported, and are deleted only with their app.
/// </remarks>
/// <param name="prefix">Start of the keys. The part before a slash names the kind in exports.</param>
/// <param name="export">Whether the records are exported.</param>
/// <param name="title">See <see cref="Title"/>.</param>
internal abstract class RecordKind(KvKey prefix, RecordExport export, string? title) : IPlugin
{
    public KvKey Prefix => prefix;

    public RecordExport Export => export;

    /// <summary>Names a record in errors, such as "A note". Null if it only supports other data.</summary>
    public string? Title => title;

    /// <summary>Whether the records only show the owners of other records.</summary>
    public virtual bool IsOwnerMark => false;

    /// <summary>Decides whether a record is owned. Without a value, the key alone must decide.</summary>
    public abstract RecordClaim ClaimOf(RecordOwner owner, KvEntry record);

    /// <summary>Decides the request to sweep the events of an owner whose name has the prefix.</summary>
    public virtual RecordClaim ClaimOfSweep(RecordOwner owner, string name) => default;

    /// <summary>Returns the prefixes of the records that another layout would not find.</summary>
    /// <param name="canBeKeyed">Whether the data can have partition keys.</param>
    public virtual KvKey[] PlacedPrefixes(bool canBeKeyed) => title is null ? [] : [prefix];

    /// <summary>Deletes an owned record with its dependents. Returns whether progress counts it.</summary>
    public virtual bool Erase(Commit commit, ReadOnlySpan<byte> key)
    {
        commit.Delete(key, KeyArea.System);
        return true;
    }

    /// <summary>Returns whether an erasure may drop the deadline of a deleted or expired record.</summary>
    /// <remarks>A kind whose expiry starts work must keep the deadlines of other owners.</remarks>
    public virtual bool CanEraseDeadline(RecordOwner owner, ReadOnlySpan<byte> key) => true;

    /// <summary>Creates a check of the records in one export. Null if none is needed.</summary>
    public virtual IExportCheck? CreateExportCheck(DataScope scope) => null;

    /// <summary>Returns whether an import may delete a record only if the user asks for that.</summary>
    public virtual bool IsInUse(ReadOnlySpan<byte> key) => title is not null;

    /// <summary>Returns whether another layout finds a record in the partition of its tenant.</summary>
    public virtual bool FollowsOwner(RecordOwner owner, KvEntry record) =>
        !IsOwnerMark && ClaimOf(owner, record with { Value = default }).IsOwned;

    /// <summary>Returns whether the key and the value of an imported record have the same owner.</summary>
    /// <exception cref="FormatException">The record is damaged.</exception>
    public virtual bool IsConsistent(KvEntry record) => true;

    /// <summary>Returns the commits whose event ids a record contains. An import reserves them.</summary>
    public virtual IEnumerable<(PartitionId Source, ulong Revision)> CommitsIn(KvEntry record) =>
        [];

    /// <summary>Returns the work that a record starts later, which an import pauses. Or null.</summary>
    public virtual (string Function, string? FairnessKey)? WorkOf(KvEntry record) => null;

    /// <summary>Writes an imported record with its dependents.</summary>
    public virtual void Import(Commit commit, KvEntry record) => commit.Put(KeyArea.System, record);
}

/// <summary>Records that exports and erasures skip, or handle together with their events.</summary>
internal sealed class UnownedKind(KvKey prefix) : RecordKind(prefix, RecordExport.None, null)
{
    public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) => default;
}

/// <summary>Finds out whether exported records depend on work outside the export.</summary>
internal interface IExportCheck
{
    /// <summary>Describes such work after all records were added. Null if there is none.</summary>
    string? MissingWork { get; }

    void Add(KvEntry record);
}
