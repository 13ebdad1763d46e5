using Waverless.Events;
using Waverless.Kv.Messages;

namespace Waverless.Invocations;

/// <summary>Stores messages in a database transaction of host code. Can be a scoped service.</summary>
internal interface IWorkOutbox
{
    /// <summary>Whether the scope has a transaction now. If not, services commit at once.</summary>
    bool IsOpen { get; }

    /// <summary>The messages that the transaction has stored and not committed.</summary>
    IReadOnlyList<Message> Pending { get; }

    /// <summary>Stores valid messages, whose targets and partition keys are resolved.</summary>
    ValueTask AddAsync(IReadOnlyList<Message> messages, WorkContext context, CancellationToken ct);
}
