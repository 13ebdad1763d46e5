using System.Text;
using System.Text.Unicode;
using Waverless.Wasm.Files;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Wasi;

/// <summary>
/// The arguments of a WASI call, by index. An invalid one throws <see cref="WasiArgumentException"/>.
/// </summary>
internal readonly ref struct WasiArguments(GuestContext guest, ReadOnlySpan<RawValue> values)
{
    private readonly ReadOnlySpan<RawValue> _values = values;

    internal GuestContext Guest => guest;

    internal GuestDescriptors Descriptors => GuestDescriptors.Of(guest);

    internal static Span<byte> Slice(GuestMemory memory, uint address, int length) =>
        length >= 0 && memory.Contains(address, (uint)length)
            ? memory.Slice(address, (uint)length)
            : throw new WasiArgumentException(WasiErrno.BadAddress);

    internal int I32(int index) => _values[index].I32;

    internal long I64(int index) => _values[index].I64;

    /// <summary>Returns the guest's memory at the address in an argument.</summary>
    internal Span<byte> Bytes(int index, int length) =>
        Slice(guest.Memory, (uint)I32(index), length);

    /// <summary>Returns the guest's memory for an address that is followed by a length.</summary>
    internal Span<byte> Buffer(int index) => Bytes(index, I32(index + 1));

    internal string PathText(int index) =>
        Buffer(index) is not { Length: <= GuestPath.BytesMax } bytes
            ? throw new WasiArgumentException(WasiErrno.NameTooLong)
        : Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes)
        : throw new WasiArgumentException(WasiErrno.InvalidBytes);

    /// <summary>Returns an open descriptor whose file, if it has one, is ready for use.</summary>
    internal ref Descriptor Descriptor(WasiRights needed, int index = 0)
    {
        ref var descriptor = ref Descriptors[I32(index)];
        if ((descriptor.Dropped & needed) != 0)
        {
            throw new WasiArgumentException(WasiErrno.NotCapable);
        }

        if (
            descriptor.Kind == DescriptorKind.File
            && !(descriptor.File ??= OpenFile.OfRoot()).TryResume(GuestFiles.Of(guest))
        )
        {
            throw new WasiArgumentException(WasiErrno.BadDescriptor);
        }

        return ref descriptor;
    }

    internal OpenFile File(WasiRights needed, int index = 0) =>
        Descriptor(needed, index).File ?? throw new WasiArgumentException(WasiErrno.BadDescriptor);

    internal GuestPath Path(WasiRights needed, int folder, int text) =>
        File(needed, folder).PathTo(PathText(text));
}
