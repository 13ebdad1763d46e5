namespace Waverless.Processes.Checkpoints;

/// <summary>Thrown if a checkpoint of a process could not be created.</summary>
/// <param name="message">Reason for the failure.</param>
/// <param name="isProcessSound">
/// Whether the process can still be used. False if creating the checkpoint was interrupted.
/// </param>
internal sealed class CheckpointException(string message, bool isProcessSound = true)
    : Exception(message)
{
    public bool IsProcessUsable => isProcessSound;
}
