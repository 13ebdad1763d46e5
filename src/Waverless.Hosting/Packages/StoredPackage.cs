using Waverless.Apps;

namespace Waverless.Hosting.Packages;

/// <summary>An uploaded app that was loaded when the node started.</summary>
/// <param name="Package">The uploaded package.</param>
/// <param name="ReplacedHash">
/// Content hash of the app version that came with the host and that the upload replaced. Null if
/// there was none.
/// </param>
internal sealed record StoredPackage(AppPackage Package, string? ReplacedHash);
