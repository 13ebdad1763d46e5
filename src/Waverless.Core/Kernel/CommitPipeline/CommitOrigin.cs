using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv.Messages;

namespace Waverless.Kv;

/// <summary>
/// Describes the writer of a commit, and the context that the commit's events inherit.
/// </summary>
/// <param name="Function">Function that makes the commit. Null for host code.</param>
/// <param name="Cascade">
/// Cascade and depth of the writer. The events of the commit are one level deeper.
/// </param>
/// <param name="Context">Context of the writer.</param>
internal readonly record struct CommitOrigin(
    DeployedFunction? Function,
    CascadeRef Cascade,
    WorkContext Context
)
{
    /// <summary>Messages that the commit enqueues. Null if there are none.</summary>
    public IReadOnlyList<Message>? Messages { get; init; }

    /// <summary>Changes to the records of features. Null if there are none.</summary>
    public IReadOnlyList<RecordChange>? Records { get; init; }

    /// <summary>Fairness keys for the events of single data keys. Null if there are none.</summary>
    public Dictionary<KvKey, string>? NamedKeys { get; init; }

    /// <summary>Baggage for the events of single data keys. Null if all have that of the writer.</summary>
    public Dictionary<KvKey, Baggage>? KeyBaggage { get; init; }

    /// <summary>Partition key that the messages and records inherit. Null if there is none.</summary>
    public string? InheritedKey { get; init; }

    /// <summary>Invocation whose input has the spelling of the inherited key. Null for host code.</summary>
    public Invocation? Call { get; init; }

    /// <summary>
    /// Invocation that makes the commit. Null if there is none or if its history is not recorded.
    /// </summary>
    public HistoryId? Writer { get; init; }

    /// <summary>
    /// Whether the commit comes from host code. Only such commits are rejected when the backlog
    /// reaches its soft limit.
    /// </summary>
    public bool IsRoot => Function is null && !OnlyMerges && !UsesReserve;

    /// <summary>Whether only the hard limit of the backlog applies to the messages of host code.</summary>
    public bool UsesReserve { get; init; }

    /// <summary>Whether the commit applies only if all its events replace waiting ones.</summary>
    public bool OnlyMerges { get; init; }

    /// <summary>
    /// Whether the commit belongs to a transaction. The node assumes that such a commit will succeed,
    /// even if it has conditions. The conditions only check that the data is unchanged since the
    /// transaction read it.
    /// </summary>
    public bool IsTransaction { get; init; }

    /// <summary>Whether host code commits a batch that it has built itself.</summary>
    public bool IsHostBatch { get; init; }

    /// <inheritdoc cref="KvBatch.IsForEvent"/>
    public bool IsForEvent { get; init; }

    /// <summary>Time from the start of the function to the commit, in microseconds.</summary>
    public long AfterMicros { get; init; }

    /// <summary>Version of the closures with which the function began. Null for other code.</summary>
    public long? Began { get; init; }

    /// <summary>Adds further conditions to the commit. Null if there are none.</summary>
    public ICommitGuard? Guard { get; init; }

    /// <summary>Returns the context of the events of a changed key.</summary>
    public WorkContext ContextOf(ReadOnlySpan<byte> changed)
    {
        if (NamedKeys is null && KeyBaggage is null)
        {
            return Context;
        }

        var key = new KvKey(changed.ToArray());
        return Context.Named(NamedKeys?.GetValueOrDefault(key)) with
        {
            Baggage = KeyBaggage?.GetValueOrDefault(key, Context.Baggage) ?? Context.Baggage,
        };
    }
}
