using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Lists, replays and drops the dead letters and parked events of a node or its whole cluster.
/// Available through dependency injection once the node has started. Thread-safe.
/// </summary>
/// <remarks>
/// <para>
/// A dead letter stays until it is replayed or dropped. If an app's dead letters reach their size limit,
/// none is deleted. Instead, the node suspends each function whose event fails.
/// </para>
/// <para>
/// Replaying a dead letter creates a new event with a reset attempt count and its own cascade. The
/// event keeps its identity and error history, but loses its place in the event order. A failed
/// message with an ordering key is parked, and its replay runs before the later messages of its key.
/// </para>
/// <para>
/// In a cluster, each node manages the dead letters of its own partitions. The methods skip nodes
/// that are down. They throw a <see cref="StorageException"/> if a running node does not respond.
/// </para>
/// </remarks>
public interface IDeadLetters
{
    /// <summary>
    /// Returns a page of dead letters, ordered by app, partition, function and position.
    /// </summary>
    /// <param name="query">Selects the dead letters.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="ArgumentOutOfRangeException">The limit is not from 1 to 1,000.</exception>
    /// <exception cref="StorageException">The store failed.</exception>
    ValueTask<DeadLetterPage> ListAsync(DeadLetterQuery query, CancellationToken ct = default);

    /// <summary>Returns a dead letter. Null if it does not exist.</summary>
    /// <param name="id">Id of the dead letter.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="StorageException">The store failed.</exception>
    ValueTask<DeadLetter?> FindAsync(DeadLetterId id, CancellationToken ct = default);

    /// <summary>
    /// Runs the event of a dead letter again. A single commit deletes the dead letter and queues its
    /// event. Returns false if the dead letter does not exist. Also returns false for a parked event
    /// while another event with the same key is running.
    /// </summary>
    /// <param name="id">Id of the dead letter.</param>
    /// <param name="ct">Cancels the operation before the commit.</param>
    /// <exception cref="StorageException">
    /// The dead letter is unreadable or a workflow's call, or the store has failed. Nothing was changed.
    /// </exception>
    ValueTask<bool> ReplayAsync(DeadLetterId id, CancellationToken ct = default);

    /// <summary>
    /// Runs the events of all matching dead letters again and returns their number. The query's
    /// limit is ignored. Unreadable dead letters and the calls of workflows stay in the list.
    /// </summary>
    /// <param name="query">Selects the dead letters.</param>
    /// <param name="ct">Stops the operation. Changes that were already committed remain.</param>
    /// <exception cref="StorageException">
    /// The store rejected a change or failed. Some dead letters may already have been replayed.
    /// </exception>
    ValueTask<int> ReplayAllAsync(DeadLetterQuery query, CancellationToken ct = default);

    /// <summary>
    /// Deletes a dead letter. If the event was parked, the later events of its key continue.
    /// Also deletes an unreadable waiting event, whose id is in the error that reports the event.
    /// Returns false if the dead letter does not exist.
    /// </summary>
    /// <param name="id">Id of the dead letter.</param>
    /// <param name="ct">Cancels the operation before the commit.</param>
    /// <exception cref="StorageException">
    /// The store rejected the change or failed. Nothing was changed.
    /// </exception>
    ValueTask<bool> DropAsync(DeadLetterId id, CancellationToken ct = default);

    /// <summary>
    /// Deletes all matching dead letters and returns their number. The query's limit is ignored.
    /// </summary>
    /// <param name="query">Selects the dead letters.</param>
    /// <param name="ct">Stops the operation. Changes that were already committed remain.</param>
    /// <exception cref="StorageException">
    /// The store rejected a change or failed. Some dead letters may already be deleted.
    /// </exception>
    ValueTask<int> DropAllAsync(DeadLetterQuery query, CancellationToken ct = default);
}
