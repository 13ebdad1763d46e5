using System.Buffers.Binary;
using System.Text;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Wasi;

/// <summary>WASI function that lists a folder of the app's files.</summary>
internal static class WasiFolders
{
    /// <summary>Maximum number of entries in a listed folder. Listing a larger folder fails.</summary>
    internal const int NamesMax = 10_000;

    private const int EntryBytes = 24;
    private const byte FolderType = 3;
    private const byte FileType = 4;

    internal static WasiErrno Read(GuestContext guest, ReadOnlySpan<RawValue> values)
    {
        if (WasiFiles.Of(guest, values[0].I32) is not { } folder)
        {
            return WasiErrno.BadDescriptor;
        }

        if (!folder.IsFolder)
        {
            return WasiErrno.NotDirectory;
        }

        var memory = guest.Memory;
        var (to, length, usedAt) = ((uint)values[1].I32, (uint)values[2].I32, (uint)values[4].I32);
        if (!memory.Contains(to, length) || !memory.Contains(usedAt, sizeof(int)))
        {
            return WasiErrno.BadAddress;
        }

        var first = values[3].I64;
        if (first == 0 || folder.Listing is null)
        {
            folder.Listing = List(folder.Path);
        }

        if (folder.Listing.Count > NamesMax)
        {
            return WasiErrno.Overflow;
        }

        var used = Write(folder, first, memory.Slice(to, length));
        BinaryPrimitives.WriteInt32LittleEndian(memory.Slice(usedAt, sizeof(int)), used);
        return WasiErrno.Success;
    }

    /// <summary>
    /// Writes entries until the buffer is full. The last entry may be incomplete, and the guest
    /// then requests it again.
    /// </summary>
    private static int Write(OpenFile folder, long first, Span<byte> buffer)
    {
        var used = 0;
        for (var index = first; index >= 0 && index < folder.Listing!.Count; index++)
        {
            var (name, isFolder) = folder.Listing[(int)index];
            var text = Encoding.UTF8.GetBytes(name);
            var entry = new byte[EntryBytes + text.Length];
            BinaryPrimitives.WriteInt64LittleEndian(entry, index + 1);
            var number = WasiFiles.NumberOf(Path.Combine(folder.Path, name));
            BinaryPrimitives.WriteUInt64LittleEndian(entry.AsSpan(8), number);
            BinaryPrimitives.WriteInt32LittleEndian(entry.AsSpan(16), text.Length);
            entry[20] = isFolder ? FolderType : FileType;
            text.CopyTo(entry, EntryBytes);
            var part = Math.Min(entry.Length, buffer.Length - used);
            entry.AsSpan(0, part).CopyTo(buffer[used..]);
            used += part;
            if (part < entry.Length)
            {
                break;
            }
        }

        return used;
    }

    private static List<(string Name, bool IsFolder)> List(string path)
    {
        try
        {
            return
            [
                .. new DirectoryInfo(path)
                    .EnumerateFileSystemInfos()
                    .Take(NamesMax + 1)
                    .Select(entry => (entry.Name, entry is DirectoryInfo))
                    .OrderBy(entry => entry.Name, StringComparer.Ordinal),
            ];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
