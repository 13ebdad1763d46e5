using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Repartitioning;

/// <summary>A <see cref="RecordKind"/> whose records a repartitioning moves.</summary>
/// <remarks>A new prefix begins with <see cref="Kv.Transfer.RelocationMarks.PlacedPrefix"/>.</remarks>
internal interface IMovableKind : IPlugin
{
    KvKey Prefix { get; }

    /// <summary>Returns the relocations of a record and its dependents. Repeated after each change.</summary>
    /// <remarks>The entry of a deleted record is null. Its relocation deletes the earlier copies.</remarks>
    ValueTask<IEnumerable<Relocation>> PlaceAsync(
        RecordPlacement placement,
        KvKey key,
        KvEntry? entry
    );

    /// <summary>Returns the key of a record that must be placed again if this one changes, or null.</summary>
    byte[]? ParentOf(ReadOnlySpan<byte> key) => null;

    /// <summary>Describes a record that this release cannot place, before any is copied. Or null.</summary>
    ValueTask<string?> FindUnreadableAsync(LayoutStore store, int partition) => default;

    /// <summary>Returns whether partition 0 has a record that a layout would store elsewhere.</summary>
    ValueTask<bool> HasMovingAsync(LayoutStore store, KeyPartitioner layout) => default;
}
