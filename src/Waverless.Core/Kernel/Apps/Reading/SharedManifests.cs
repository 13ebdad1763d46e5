using Waverless.Binary;

namespace Waverless.Apps.Reading;

/// <summary>
/// Remembers stored manifests that mean the same for any app. A node with an app for each customer then
/// parses and keeps their common manifest once. Thread-safe.
/// </summary>
internal static class SharedManifests
{
    private const int Slots = 256;
    private const int SlotBytes = 4096;

    private static readonly Entry?[] Entries = new Entry?[Slots];

    /// <summary>Returns the manifest of another app with the same file. Null if none is known.</summary>
    public static AppManifest? Find(ReadOnlySpan<byte> yaml) =>
        SlotOf(yaml) is { } entry && yaml.SequenceEqual(entry.Yaml) ? entry.Manifest : null;

    public static void Add(ReadOnlySpan<byte> yaml, AppManifest manifest)
    {
        if (yaml.Length <= SlotBytes)
        {
            SlotOf(yaml) = new(yaml.ToArray(), manifest);
        }
    }

    private static ref Entry? SlotOf(ReadOnlySpan<byte> yaml) =>
        ref Entries[FrozenHash.Of(yaml) % Slots];

    private sealed record Entry(byte[] Yaml, AppManifest Manifest);
}
