using System.ComponentModel;

namespace Waverless.Kv;

/// <summary>
/// Identifies the type of an operation in a commit. The values are part of the disk, log and wire
/// format.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum CommitTag : byte
{
    /// <summary>
    /// Condition: the key's value was written by the commit with revision <c>Number</c>.
    /// </summary>
    RequireRevision = 1,

    /// <summary>Condition: the key is absent.</summary>
    RequireAbsent = 2,

    /// <summary>Condition: the key is present.</summary>
    RequirePresent = 3,

    /// <summary>
    /// Condition: no key in <c>[Key, Value)</c> was changed after revision <c>Number</c>.
    /// </summary>
    RequireRangeUnchanged = 4,

    /// <summary>
    /// Storage quota of the partition. <c>Number</c> contains the maximum size in bytes, and
    /// <c>Position.Revision</c> the maximum number of keys. A commit that adds data beyond the quota
    /// is rejected.
    /// </summary>
    Quota = 5,

    /// <summary>
    /// Limits the timers and delayed messages of the partition. <c>Number</c> is the limit for
    /// timers, and <c>Position.Revision</c> is the limit for messages.
    /// </summary>
    /// <remarks>
    /// A commit that exceeds a limit is rejected as <c>Overloaded</c>. If <c>Position.Priority</c> is
    /// 1, it is rejected as <c>StorageFull</c> instead.
    /// </remarks>
    DeferredMax = 6,

    /// <summary>
    /// Condition: the record of an event still exists, which means that no other run has ended the
    /// event.
    /// </summary>
    RequireEvent = 7,

    /// <summary>
    /// Identifies the invocation that makes the commit. <c>Value</c> contains the encoded id, which
    /// the store writes to the change log.
    /// </summary>
    Writer = 8,

    /// <summary>
    /// The commit moves records between partitions, so its changes are not logged. The following values
    /// keep the given revision number, unless it is 0. Only the built-in engines and their decorators
    /// receive this operation.
    /// </summary>
    Relocate = 9,

    /// <summary>
    /// Like <see cref="Quota"/>, for the tenant in <c>Key</c>. <c>Value</c> contains the rules that assign
    /// keys to tenants. Only the built-in engines and their decorators receive this operation.
    /// </summary>
    TenantQuota = 10,

    /// <summary>
    /// Rejects the commit if the system record <c>Key</c> shows that its tenant was closed after the version
    /// <c>Number</c>. Only the built-in engines and their decorators receive this operation.
    /// </summary>
    RequireOpen = 11,

    /// <summary>
    /// Limits the system records that begin with <c>Key</c>, which ends with a slash, to <c>Number</c> bytes.
    /// <c>Value</c> names the records in the error. Only the built-in engines and their decorators receive
    /// this operation.
    /// </summary>
    RecordQuota = 12,

    /// <summary>Writes a value.</summary>
    Put = 16,

    /// <summary>Deletes a key. Has no effect if the key is absent.</summary>
    Delete = 17,

    /// <summary>
    /// Deletes a key only if its value was written by the commit with revision <c>Number</c>.
    /// </summary>
    DeleteIfRevision = 18,

    /// <summary>
    /// Writes a value that expires at a given time on the store's clock, in Unix milliseconds.
    /// </summary>
    PutUntil = 19,

    /// <summary>
    /// Writes a value that expires after a number of milliseconds, measured by the store's clock.
    /// </summary>
    PutFor = 20,

    /// <summary>
    /// Permanently deletes an expired key if its value was written by the commit with revision
    /// <c>Number</c>.
    /// </summary>
    Expire = 21,

    /// <summary>Stores an event for a function that runs in this or another partition.</summary>
    Event = 32,

    /// <summary>
    /// Accepts an event from another partition's outbox. Accepting the same event again has no
    /// effect.
    /// </summary>
    Accept = 33,

    /// <summary>Completes an event and deletes its record.</summary>
    Complete = 48,

    /// <summary>
    /// Replaces the record of an event that must run again, and schedules the event for its new due
    /// time.
    /// </summary>
    Reschedule = 49,

    /// <summary>
    /// Moves the record of an event that has no attempts left to the dead letters.
    /// </summary>
    Bury = 50,

    /// <summary>
    /// Deletes an event from the outbox after the target partition has accepted the event.
    /// </summary>
    Sent = 51,

    /// <summary>
    /// Records that a function has no ready events below a position. Reads start at this position.
    /// </summary>
    Cursor = 52,

    /// <summary>
    /// Erases old values from the change log, both for <c>Key</c> and for the key's index entries.
    /// Applies to the revisions after <c>Number</c>, up to and including <c>Position.Revision</c>.
    /// </summary>
    Forget = 53,

    /// <summary>
    /// Like <see cref="Forget"/>, for the names and values of all keys of the tenant that <c>Key</c>
    /// describes. Only the built-in engines use this operation.
    /// </summary>
    ForgetTenant = 54,
}

/// <summary>
/// Condition under which an event is stored. The store checks the condition when it applies the
/// commit.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum EventCondition : byte
{
    /// <summary>The event is always stored.</summary>
    Always = 0,

    /// <summary>The event is stored only if the key was absent before the commit.</summary>
    KeyWasAbsent = 1,

    /// <summary>The event is stored only if the key was present before the commit.</summary>
    KeyWasPresent = 2,

    /// <summary>
    /// The event is stored only if the key's previous value was written by the commit with revision
    /// <c>Number</c>.
    /// </summary>
    KeyHadRevision = 3,

    /// <summary>
    /// The event is stored only if the key's value was written by the commit with revision
    /// <c>Number</c> and has expired.
    /// </summary>
    KeyExpired = 4,

    /// <summary>
    /// The event is stored only if the target partition has no idempotency record for the event. The
    /// store then creates such a record, with an expiry time.
    /// </summary>
    RecordWasAbsent = 5,
}
