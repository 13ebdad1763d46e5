namespace Waverless.Storage.Apply;

/// <summary>
/// Kinds of record in the store. The value is the byte after the partition number in each record's
/// key and is part of the disk format. Partition number 0 holds the records of the node itself.
/// </summary>
internal enum KeySpace : byte
{
    /// <summary>
    /// Records about the store itself, such as its format version and the names of its partitions.
    /// </summary>
    Meta = 1,

    /// <summary>Keys and values of the app.</summary>
    Values = 2,

    /// <summary>Events, ordered by state, function and position.</summary>
    Events = 3,

    /// <summary>
    /// Registry of the functions that have ever had events. For ready events, there is one record per
    /// function and priority, which holds a read cursor. Each other event state has one record per
    /// function.
    /// </summary>
    Functions = 4,

    /// <summary>Events accepted from the outboxes of other partitions.</summary>
    Accepted = 5,

    /// <summary>The latest command ids of each client.</summary>
    Commands = 6,

    /// <summary>Changes made by each commit.</summary>
    ChangeLog = 7,

    /// <summary>Revision after which the change log starts, and the mark of its default limits.</summary>
    ChangeLogFloor = 8,

    /// <summary>System records, such as timers and blob chunks.</summary>
    Records = 9,

    /// <summary>Values with a deadline, ordered by deadline.</summary>
    Deadlines = 10,

    /// <summary>
    /// Number of keys, and total size in bytes of keys, values and blobs. This record exists only after
    /// a commit has specified a storage quota.
    /// </summary>
    Usage = 11,

    /// <summary>Number of timers, delayed messages and idempotency keys.</summary>
    Deferred = 12,

    /// <summary>
    /// One empty record, which exists after the first reference to a bucket. Releases that cannot read
    /// references refuse to import this record.
    /// </summary>
    Objects = 13,
}
