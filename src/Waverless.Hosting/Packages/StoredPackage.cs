using Waverless.Apps;

namespace Waverless.Hosting.Packages;

/// <summary>An uploaded app that was loaded when the node started.</summary>
/// <param name="Package">The uploaded package.</param>
/// <param name="ReplacedHash">
/// Content hash of the host's built-in app version that the upload replaced. Null if the upload did not
/// replace a built-in version.
/// </param>
internal sealed record StoredPackage(AppPackage Package, string? ReplacedHash);
