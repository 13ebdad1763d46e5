namespace Waverless.Apps;

/// <summary>Thrown when the state of an app or of the cluster prevents a change of the app.</summary>
/// <param name="error">Kind of the error.</param>
/// <param name="message">The reason and the fix.</param>
public sealed class AppOperationException(AppOperationError error, string message)
    : Exception(message)
{
    /// <summary>Kind of the error.</summary>
    public AppOperationError Error { get; } = error;

    internal static AppOperationException BuiltIn(string app, string host) =>
        new(
            AppOperationError.BuiltIn,
            $"App '{app}' was not removed: the code or the app folders of {host} provide it, so it would "
                + "return at the next start. Remove the app there."
        );

    /// <summary>Enforces <see cref="AppPackage.Replaces"/>. The active hash is empty for a new app.</summary>
    internal static void ThrowIfChanged(AppPackage package, string active)
    {
        if (package.Replaces is { } expected && active != expected && active != package.ContentHash)
        {
            throw Changed(
                package.Manifest.Name,
                expected.Length == 0 ? "an app with this name exists"
                    : active.Length == 0 ? "the app no longer exists"
                    : $"the active version is {active}, not {expected}"
            );
        }
    }

    internal static AppOperationException Changed(string app, string reason) =>
        new(
            AppOperationError.VersionChanged,
            $"App '{app}' was not deployed: {reason}. Check the app's current state, and deploy again."
        );

    internal static AppOperationException Pending(string app) =>
        new(
            AppOperationError.RemovalPending,
            $"App '{app}' is still being removed. The removal continues in the background, and needs all "
                + "nodes that store data. Run 'waverless doctor', and try again later."
        );
}

/// <summary>Kinds of <see cref="AppOperationException"/>.</summary>
public enum AppOperationError
{
    /// <summary>The app is not deployed.</summary>
    NotFound,

    /// <summary>The requested version is not stored.</summary>
    VersionNotKept,

    /// <summary>Another node cannot run the version, or a later change has replaced it.</summary>
    NotSwitched,

    /// <summary>The code or the app folders of a host provide the app.</summary>
    BuiltIn,

    /// <summary>A removal of the app is unfinished, and continues in the background.</summary>
    RemovalPending,

    /// <summary>The active version is not the one that the deployment was meant to replace.</summary>
    VersionChanged,
}
