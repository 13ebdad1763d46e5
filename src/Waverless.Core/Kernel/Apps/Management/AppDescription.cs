namespace Waverless.Apps;

/// <summary>An app with its state and versions.</summary>
/// <param name="Name">Name of the app.</param>
/// <param name="State">State of the app.</param>
/// <param name="Versions">The stored versions, the last deployed first. Empty for a removed app.</param>
public sealed record AppDescription(
    string Name,
    AppState State,
    IReadOnlyList<StoredVersion> Versions
)
{
    /// <summary>Whether this host's code or folders provide the app, which prevents its removal.</summary>
    public bool IsBuiltIn { get; init; }
}

/// <summary>A version of an app that is stored and can be activated.</summary>
/// <param name="Hash">Content hash of the version.</param>
/// <param name="IsActive">Whether this version is active.</param>
/// <param name="Deployed">Time at which the version was last activated. Null if unknown.</param>
public sealed record StoredVersion(string Hash, bool IsActive, DateTimeOffset? Deployed);

/// <summary>State of an app.</summary>
public enum AppState
{
    /// <summary>The app accepts calls.</summary>
    Deployed,

    /// <summary>The app could not be loaded when this node started.</summary>
    Failed,

    /// <summary>The app's calls are being drained, or its data is being deleted.</summary>
    Removing,

    /// <summary>The app was removed, and its data is kept.</summary>
    Removed,
}
