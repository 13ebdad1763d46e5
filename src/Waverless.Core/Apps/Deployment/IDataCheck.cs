namespace Waverless.Apps;

/// <summary>
/// Rejects an app version if its partition settings would make existing keys unreachable. The app
/// would look for these keys in the wrong partition.
/// </summary>
internal interface IDataCheck
{
    /// <summary>Checks a version before it replaces the current one.</summary>
    /// <param name="next">Manifest of the version.</param>
    /// <param name="current">Manifest of the deployed version. Null if there is none.</param>
    /// <param name="isTrial">
    /// Whether this node validates the version on behalf of the cluster. False if the version has
    /// already been validated.
    /// </param>
    /// <param name="ct">Cancels the check.</param>
    /// <exception cref="AppRejectedException">
    /// Existing keys would be in the wrong partition.
    /// </exception>
    ValueTask CheckAsync(
        AppManifest next,
        AppManifest? current,
        bool isTrial,
        CancellationToken ct
    );

    /// <summary>Called after a version was deployed.</summary>
    void Deployed(AppManifest manifest);
}
