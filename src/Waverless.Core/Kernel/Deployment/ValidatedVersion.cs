using Waverless.Runtime;

namespace Waverless.Apps;

/// <summary>A loaded app version that was checked but not deployed yet.</summary>
/// <param name="Hash">Content hash of the version.</param>
/// <param name="Loaded">The loaded app. The receiver must dispose it.</param>
/// <param name="Instances">Number of instances that are already started.</param>
internal sealed record ValidatedVersion(string Hash, ILoadedApp Loaded, int Instances);
