using Waverless.Kv;

namespace Waverless.Maintenance;

/// <summary>
/// Implemented by storage engines that store whether triggers are paused. Restoring a backup pauses
/// the triggers. Thread-safe.
/// </summary>
internal interface ITriggerPause
{
    /// <summary>
    /// Whether triggers are paused. Events do not start functions during a pause.
    /// </summary>
    bool TriggersPaused { get; }

    /// <summary>Pauses or resumes triggers. The setting survives restarts.</summary>
    /// <param name="paused">Whether to pause triggers.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="StorageException">The setting could not be stored.</exception>
    ValueTask SetTriggersPausedAsync(bool paused, CancellationToken ct);
}
