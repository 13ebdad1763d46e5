using Waverless.Kv;

namespace Waverless.Maintenance;

/// <summary>
/// Pauses and resumes triggers. While they are paused, key events, messages and timers wait in the
/// store, in order, and direct calls still work. The setting survives restarts. In a cluster it
/// applies to all nodes, including nodes that are offline or join later. A node whose store was
/// restored from a backup starts paused, so that you can check it first. Available through
/// dependency injection. Thread-safe.
/// </summary>
public interface ITriggerSwitch
{
    /// <summary>Whether triggers are paused on this node.</summary>
    bool ArePaused { get; }

    /// <summary>
    /// Pauses triggers, so that events do not start functions. Running invocations continue.
    /// </summary>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="StorageException">The setting could not be stored.</exception>
    ValueTask PauseAsync(CancellationToken ct = default);

    /// <summary>Resumes triggers and processes the waiting events.</summary>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="StorageException">The setting could not be stored.</exception>
    ValueTask ResumeAsync(CancellationToken ct = default);
}
