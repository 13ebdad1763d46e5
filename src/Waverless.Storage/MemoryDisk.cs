using System.ComponentModel;
using Waverless.Kv;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage;

/// <summary>
/// Data of a <see cref="MemoryStorageEngine"/>. It outlives the engine, so that another engine can
/// continue with the data, as after a restart. Only one engine may use it at a time.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MemoryDisk
{
    internal MemoryVolume Volume { get; init; } = new();

    /// <summary>Stands for the folder of objects in simulations. Null to keep chunks as records.</summary>
    internal MemoryObjectStore? Objects { get; init; }

    /// <summary>
    /// Returns an independent copy of the current data, like a snapshot of a real disk.
    /// </summary>
    public MemoryDisk Copy() =>
        new() { Volume = new MemoryVolume(Volume.Records), Objects = Objects?.Copy() };
}
