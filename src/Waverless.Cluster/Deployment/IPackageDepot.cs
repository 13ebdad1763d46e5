using Waverless.Apps;

namespace Waverless.Cluster.Deployment;

/// <summary>
/// Stores and activates app packages on one node, as the cluster's app catalog specifies.
/// </summary>
internal interface IPackageDepot
{
    /// <summary>
    /// Returns the active version of an app on this node, or an empty string if there is none.
    /// </summary>
    string ActiveHash(string app);

    /// <summary>
    /// Returns the active packages that were uploaded at run time. Packages from the host's code or
    /// folders are not included.
    /// </summary>
    IReadOnlyList<AppPackage> Uploaded();

    /// <summary>Returns a package as bytes, for other nodes.</summary>
    byte[] Pack(AppPackage package);

    /// <summary>Reads a package from the bytes that <see cref="Pack"/> returned.</summary>
    /// <exception cref="AppRejectedException">The bytes are not a valid package.</exception>
    AppPackage Unpack(byte[] packed, string app);

    /// <summary>
    /// Checks whether a version of an app can run on this node, and performs the slow activation
    /// steps in advance.
    /// </summary>
    /// <param name="package">The version.</param>
    /// <param name="mustStart">
    /// Whether the version must start even if this node has no calls for the app.
    /// </param>
    /// <param name="ct">Cancels the preparation.</param>
    /// <exception cref="AppRejectedException">The version cannot run on this node.</exception>
    Task PrepareAsync(AppPackage package, bool mustStart, CancellationToken ct);

    /// <summary>
    /// Discards the prepared version of an app, because it will not be installed.
    /// </summary>
    void DiscardPrepared(string app);

    /// <summary>Stores a version and activates it.</summary>
    /// <exception cref="AppRejectedException">The version cannot run on this node.</exception>
    /// <exception cref="IOException">The disk is full or has failed.</exception>
    Task InstallAsync(AppPackage package, CancellationToken ct);

    /// <summary>Returns whether the host's code or folders provide an app.</summary>
    bool IsBuiltIn(string app);

    /// <summary>Returns the host's own package of an app. Null if there is none.</summary>
    AppPackage? BuiltInOf(string app);

    /// <summary>Replaces an uploaded version with the host's own package.</summary>
    Task RevertAsync(AppPackage own, CancellationToken ct);

    /// <summary>Unloads an app, deletes its packages, and stores the state of its data.</summary>
    /// <exception cref="IOException">The disk is full or has failed.</exception>
    Task RemoveAsync(string app, AppRemoval removal);
}
