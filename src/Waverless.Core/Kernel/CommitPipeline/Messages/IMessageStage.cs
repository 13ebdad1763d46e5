using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;

namespace Waverless.Kv.Messages;

/// <summary>Takes part in turning the messages of a commit into events. Thread-safe.</summary>
/// <remarks>Each step runs for all stages before the next step. The app is that of the sender.</remarks>
internal interface IMessageStage : IPlugin
{
    /// <summary>Completes the messages after they have their partition keys. Can run twice.</summary>
    IReadOnlyList<Message> Bind(CatalogSnapshot catalog, string app, in CommitOrigin origin) =>
        origin.Messages!;

    /// <summary>Returns whether the commit must wait for <see cref="LookUpAsync"/>.</summary>
    bool NeedsLookup(string app, IReadOnlyList<Message> messages) => false;

    /// <summary>Changes, omits or refuses messages on the basis of stored records.</summary>
    /// <remarks>Called for every stage if any stage needs a lookup.</remarks>
    ValueTask<MessageLookup> LookUpAsync(string app, CommitOrigin origin, CancellationToken ct) =>
        new(new MessageLookup(origin.Messages!));

    /// <summary>Returns why a deliverable message must not be sent, or null.</summary>
    MessageRejection? Refuse(string app, Message message) => null;

    /// <summary>Changes the event of a message, or adds records that precede the event.</summary>
    void Prepare(ref MessageEvent draft, Commit commit) { }
}

/// <summary>The messages that remain in a commit, or the reason why the commit is refused.</summary>
internal readonly record struct MessageLookup(
    IReadOnlyList<Message> Messages,
    CommitResult? Refusal = null
);

/// <summary>The event of a message before it is added to a commit.</summary>
internal struct MessageEvent
{
    public required Message Message { get; init; }

    public required string SenderApp { get; init; }

    /// <summary>The context that the message inherits, without its own options.</summary>
    public required WorkContext Inherited { get; init; }

    /// <summary>App of the target.</summary>
    public required DeployedApp App { get; init; }

    /// <summary>The layout that has selected the target's partition.</summary>
    public required KeyPartitioner Layout { get; init; }

    /// <summary>Whether the target is in the partition of the commit.</summary>
    public required bool IsLocal { get; init; }

    /// <inheritdoc cref="CommitOrigin.Call"/>
    public required Invocation? Call { get; init; }

    /// <inheritdoc cref="CommitOrigin.Writer"/>
    public required HistoryId? Writer { get; init; }

    /// <summary>Total size of the payloads of the commit's messages.</summary>
    public required long BatchBytes { get; init; }

    public required OutboxTarget Target { get; set; }

    public required EventRecord Record { get; set; }

    /// <summary>Null if the event is stored even if it repeats another one.</summary>
    public EventOnce? Once { get; set; }
}
