namespace Waverless.Apps;

/// <summary>
/// Reasons why an app is not deployed. The app's author must resolve all except <see cref="Overloaded"/>.
/// </summary>
public enum AppRejectionCode
{
    /// <summary>The manifest cannot be read or contains contradictory settings.</summary>
    ManifestInvalid,

    /// <summary>The zip or folder cannot be read or exceeds a limit.</summary>
    PackageInvalid,

    /// <summary>The package contains no artifact that a runtime of this node can run.</summary>
    RuntimeMissing,

    /// <summary>
    /// The content of the artifact does not match its file name, for example an <c>app.wasm</c>
    /// that is not WebAssembly.
    /// </summary>
    ArtifactInvalid,

    /// <summary>The artifact does not export a function that the manifest declares.</summary>
    ExportMissing,

    /// <summary>The artifact imports a function that the host does not provide.</summary>
    ImportMissing,

    /// <summary>
    /// The app requests access to keys of another app that are not shared with it.
    /// </summary>
    ShareMissing,

    /// <summary>The app exceeds a limit, such as the memory size or the number of functions.</summary>
    LimitExceeded,

    /// <summary>The manifest names a scheduler that does not exist in the cluster.</summary>
    SchedulerUnknown,

    /// <summary>The app's process exits during startup or does not become ready.</summary>
    StartFailed,

    /// <summary>The node lacks the processor time or memory to check the app. Try again later.</summary>
    Overloaded,
}
