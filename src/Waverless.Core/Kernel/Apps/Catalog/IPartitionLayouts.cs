using System.Collections.Concurrent;

namespace Waverless.Apps;

/// <summary>Stores the partition layout of each app's data. Thread-safe.</summary>
internal interface IPartitionLayouts
{
    /// <summary>Returns the layout of an app's data. Null if it is unknown.</summary>
    PartitionLayout? Find(string app);

    /// <summary>Stores the layout of an app's data.</summary>
    void Save(string app, PartitionLayout layout);

    /// <summary>Deletes the layout of an app whose data is deleted.</summary>
    void Remove(string app);
}

/// <summary>Keeps the layouts in memory. Used with in-memory storage.</summary>
internal sealed class MemoryPartitionLayouts : IPartitionLayouts
{
    private readonly ConcurrentDictionary<string, PartitionLayout> _apps = new(
        StringComparer.Ordinal
    );

    public PartitionLayout? Find(string app) => _apps.GetValueOrDefault(app);

    public void Save(string app, PartitionLayout layout) => _apps[app] = layout;

    public void Remove(string app) => _apps.TryRemove(app, out _);
}
