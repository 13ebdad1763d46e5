using Waverless.Processes.Starting;

namespace Waverless.Processes.Checkpoints;

/// <summary>
/// Creates checkpoints of processes and restores processes from them. Thread-safe.
/// </summary>
internal interface ICheckpointer
{
    /// <summary>
    /// Key that identifies the tool version and machine state for which a checkpoint is valid.
    /// </summary>
    string CompatibilityKey { get; }

    /// <summary>Whether a process ends when its checkpoint is created.</summary>
    bool EndsProcess { get; }

    /// <summary>
    /// Tests once whether checkpoints work on this machine and logs the result. Returns the reason
    /// if they do not work, otherwise null.
    /// </summary>
    Task<string?> ProbeAsync();

    /// <summary>Returns the command that starts a process with support for checkpoints.</summary>
    /// <param name="plan">Command for a normal start.</param>
    /// <param name="folder">Folder for the checkpoint.</param>
    StartPlan GetStartPlan(StartPlan plan, string folder);

    /// <summary>Creates a checkpoint of a process and its child processes.</summary>
    /// <param name="process">Id of the root process, which is the session leader.</param>
    /// <param name="folder">Folder for the checkpoint. It must not exist.</param>
    /// <param name="patience">Maximum duration.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="CheckpointException">The checkpoint could not be created.</exception>
    Task SaveAsync(int process, string folder, TimeSpan patience, CancellationToken ct);

    /// <summary>Returns the command that restores a process from a checkpoint.</summary>
    /// <param name="plan">Command that started the original process.</param>
    /// <param name="folder">Folder with the checkpoint.</param>
    StartPlan GetRestorePlan(StartPlan plan, string folder);

    /// <summary>
    /// Returns the reason why the last restore from a folder failed. Null if it is unknown.
    /// </summary>
    string? RestoreError(string folder);
}
