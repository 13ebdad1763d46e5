using Waverless.Kv;

namespace Waverless.Events;

/// <summary>A run of an event that can be cancelled from outside. Thread-safe.</summary>
internal interface IEventAttempt
{
    /// <summary>Cancelled with the attempt, or when this node stops or loses the partition.</summary>
    CancellationToken Token { get; }

    /// <summary>Cancelled when the node must stop waiting for the function.</summary>
    CancellationToken WaitToken { get; }

    /// <summary>Whether the attempt itself was cancelled.</summary>
    bool IsCancelled { get; }

    /// <summary>Whether the attempt was cancelled because its data is being erased.</summary>
    bool IsErased { get; }

    /// <summary>Id of the latest invocation in the history. Null if there is none.</summary>
    HistoryId? Invocation { get; set; }

    /// <summary>Stops watching for a cancellation. Can be called several times.</summary>
    void End();
}
