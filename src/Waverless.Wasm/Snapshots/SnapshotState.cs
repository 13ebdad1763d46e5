using Waverless.Wasm.Files;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Loading;
using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Snapshots;

/// <summary>The host's part of a snapshot: the clock, and what the guest has left open. Immutable.</summary>
internal sealed class SnapshotState
{
    private readonly Descriptor[] _descriptors;
    private readonly string[] _originalFiles;
    private readonly SavedHandles? _handles;

    /// <summary>Reads the bytes of <see cref="Save"/>.</summary>
    internal SnapshotState(byte[] saved, ModuleBinding binding, TimeProvider time)
    {
        using var reader = new BinaryReader(new MemoryStream(saved));
        var age = Math.Max(time.GetUtcNow().UtcTicks - reader.ReadInt64(), 0);
        ClockOffsetTicks = reader.ReadInt64() + age - time.GetElapsedTime(0).Ticks;
        Warning = reader.ReadBoolean()
            ? "The initialization read the current time. All instances of the snapshot share that time, and "
                + "any random seed made from it. Read the time in the function."
            : null;
        _descriptors = new Descriptor[reader.ReadInt32()];
        foreach (ref var descriptor in _descriptors.AsSpan())
        {
            descriptor = new((DescriptorKind)reader.ReadByte())
            {
                Flags = reader.ReadByte(),
                Dropped = (WasiRights)reader.ReadUInt64(),
                DroppedBelow = (WasiRights)reader.ReadUInt64(),
                File = reader.ReadBoolean() ? OpenFile.Load(reader) : null,
            };
        }

        _originalFiles =
        [
            .. Enumerable.Range(0, reader.ReadInt32()).Select(_ => reader.ReadString()),
        ];
        _handles = binding.Component is { } component ? new(reader, component.Plan) : null;
    }

    /// <summary>
    /// Added to the monotonic clock, which starts again when the machine does. The guest's clock thus
    /// continues from the readings in its memory.
    /// </summary>
    internal long ClockOffsetTicks { get; }

    /// <summary>A warning for the deployment. Null if there is none.</summary>
    internal string? Warning { get; }

    internal static byte[] Save(GuestContext guest, ModuleBinding binding, bool hasDate)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(guest.App.Time.GetUtcNow().UtcTicks);
        writer.Write(guest.App.Time.GetElapsedTime(0).Ticks);
        writer.Write(hasDate);
        var descriptors = GuestDescriptors.Save(guest) ?? [];
        writer.Write(descriptors.Length);
        foreach (var descriptor in descriptors)
        {
            writer.Write((byte)descriptor.Kind);
            writer.Write(descriptor.Flags);
            writer.Write((ulong)descriptor.Dropped);
            writer.Write((ulong)descriptor.DroppedBelow);
            writer.Write(descriptor.File is not null);
            descriptor.File?.Save(writer);
        }

        var names = guest.Files.ListNames();
        writer.Write(names.Length);
        Array.ForEach(names, writer.Write);
        if (binding.Component is { } component)
        {
            SavedHandles.Save(guest, writer, component.Plan);
        }

        return bytes.ToArray();
    }

    /// <summary>Prepares the context of a new instance.</summary>
    internal void Restore(GuestContext guest)
    {
        GuestDescriptors.Restore(guest, _descriptors);
        _handles?.Restore(guest);
        foreach (var name in _originalFiles)
        {
            guest.Files.Restore(name);
        }
    }
}
