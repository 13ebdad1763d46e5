using Waverless.Processes.Starting;

namespace Waverless.Processes.Checkpoints;

/// <summary>
/// Startup cache files, which one process creates so that later processes start faster. The files
/// contain only code, never process data. They are valid on any node with the same app version and
/// runtime.
/// </summary>
internal interface IStartFiles
{
    /// <summary>Folder that contains the startup cache files.</summary>
    string Root { get; }

    /// <summary>Whether the startup cache files are written only when the process ends.</summary>
    bool IsWrittenOnExit { get; }

    /// <summary>
    /// Returns the paths of the startup cache files. Empty if the files are missing or incomplete.
    /// </summary>
    IReadOnlyList<string> Find();

    /// <summary>
    /// Returns a command that starts the app and records the data for the startup cache files.
    /// </summary>
    StartPlan GetRecordingPlan(StartPlan plan);

    /// <summary>Returns a command that starts the app with the startup cache files.</summary>
    StartPlan GetCachedPlan(StartPlan plan);

    /// <summary>
    /// Creates the startup cache files from the recorded data while the app is running. Returns
    /// false on failure.
    /// </summary>
    Task<bool> MakeAsync(CancellationToken ct);

    /// <summary>Installs startup cache files that another node has created.</summary>
    /// <param name="folder">Folder with the files. The method may move the folder or its files.</param>
    /// <exception cref="InvalidDataException">
    /// The folder does not contain the expected files.
    /// </exception>
    void Install(string folder);
}
