using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Wasi;

/// <summary>WASI functions for the app's files. Guests can read them but not change them.</summary>
internal static class WasiFiles
{
    private const int PathBytesMax = 1_024;
    private const int StatusBytes = 24;
    private const int FileStatusBytes = 64;
    private const int PrestatBytes = 8;
    private const byte FolderType = 3;
    private const byte FileType = 4;
    private const int FlagCreate = 1;
    private const int FlagDirectory = 2;
    private const int FlagTruncate = 8;
    private const long RightWrite = 1 << 6;

    /// <summary>
    /// Rights for functions that only read, such as fd_read, fd_seek, fd_tell, fd_filestat_get and
    /// path_open.
    /// </summary>
    private const ulong ReadingRights =
        1 << 1
        | 1 << 2
        | 1 << 3
        | 1 << 5
        | 1 << 13
        | 1 << 14
        | 1 << 15
        | 1 << 18
        | 1 << 21
        | 1 << 27;

    internal static WasiErrno GetPrestat(GuestContext guest, ReadOnlySpan<RawValue> values)
    {
        if (RootOf(guest, values[0].I32) is not { } name)
        {
            return WasiErrno.BadDescriptor;
        }

        var memory = guest.Memory;
        var address = (uint)values[1].I32;
        if (!memory.Contains(address, PrestatBytes))
        {
            return WasiErrno.BadAddress;
        }

        var prestat = memory.Slice(address, PrestatBytes);
        prestat.Clear();
        BinaryPrimitives.WriteInt32LittleEndian(prestat[4..], name.Length);
        return WasiErrno.Success;
    }

    internal static WasiErrno GetPrestatName(GuestContext guest, ReadOnlySpan<RawValue> values)
    {
        if (RootOf(guest, values[0].I32) is not { } name)
        {
            return WasiErrno.BadDescriptor;
        }

        var memory = guest.Memory;
        var (address, length) = ((uint)values[1].I32, (uint)values[2].I32);
        if (length < name.Length || !memory.Contains(address, length))
        {
            return WasiErrno.BadAddress;
        }

        Encoding.ASCII.GetBytes(name, memory.Slice(address, length));
        return WasiErrno.Success;
    }

    internal static WasiErrno Open(GuestContext guest, ReadOnlySpan<RawValue> values)
    {
        var memory = guest.Memory;
        var (flags, rights, to) = (values[4].I32, values[5].I64, (uint)values[8].I32);
        if (!memory.Contains(to, sizeof(int)))
        {
            return WasiErrno.BadAddress;
        }

        var found = Find(
            guest,
            values[0].I32,
            values[2].I32,
            values[3].I32,
            out var name,
            out var path
        );
        if ((flags & (FlagCreate | FlagTruncate)) != 0 || (rights & RightWrite) != 0)
        {
            return found is WasiErrno.Success or WasiErrno.NotFound ? WasiErrno.ReadOnly : found;
        }

        if (found != WasiErrno.Success)
        {
            return found;
        }

        var isFolder = Directory.Exists(path);
        if (!isFolder && (flags & FlagDirectory) != 0)
        {
            return WasiErrno.NotDirectory;
        }

        var handle = isFolder ? null : guest.App.Files!.Open(name);
        if (!isFolder && handle is null)
        {
            return WasiErrno.NotFound;
        }

        var file = new OpenFile(name, path, handle);
        if (guest.Descriptors.Add(file) is not { } descriptor)
        {
            file.Dispose();
            return WasiErrno.TooManyFiles;
        }

        BinaryPrimitives.WriteInt32LittleEndian(memory.Slice(to, sizeof(int)), descriptor);
        return WasiErrno.Success;
    }

    internal static WasiErrno Close(GuestContext guest, int descriptor)
    {
        if (Of(guest, descriptor) is null)
        {
            return WasiErrno.BadDescriptor;
        }

        guest.Descriptors.Close(descriptor);
        return WasiErrno.Success;
    }

    internal static WasiErrno Seek(GuestContext guest, ReadOnlySpan<RawValue> values)
    {
        if (Of(guest, values[0].I32) is not { Handle: { } handle } file)
        {
            return WasiErrno.BadDescriptor;
        }

        long? from = values[2].I32 switch
        {
            0 => 0,
            1 => file.Position,
            2 => RandomAccess.GetLength(handle),
            _ => null,
        };
        var position = from + values[1].I64;
        if (position is not >= 0)
        {
            return WasiErrno.InvalidArgument;
        }

        file.Position = position.Value;
        return Tell(guest, file, (uint)values[3].I32);
    }

    internal static WasiErrno Tell(GuestContext guest, ReadOnlySpan<RawValue> values) =>
        Of(guest, values[0].I32) is { IsFolder: false } file
            ? Tell(guest, file, (uint)values[1].I32)
            : WasiErrno.BadDescriptor;

    internal static WasiErrno GetStatus(GuestContext guest, int descriptor, uint address)
    {
        if (Of(guest, descriptor) is not { } file)
        {
            return WasiErrno.BadDescriptor;
        }

        var memory = guest.Memory;
        if (!memory.Contains(address, StatusBytes))
        {
            return WasiErrno.BadAddress;
        }

        var status = memory.Slice(address, StatusBytes);
        status.Clear();
        status[0] = file.IsFolder ? FolderType : FileType;
        BinaryPrimitives.WriteUInt64LittleEndian(status[8..], ReadingRights);
        BinaryPrimitives.WriteUInt64LittleEndian(status[16..], ReadingRights);
        return WasiErrno.Success;
    }

    internal static WasiErrno GetFileStatus(GuestContext guest, int descriptor, uint address) =>
        Of(guest, descriptor) is { } file
            ? WriteFileStatus(guest, file.Path, file.IsFolder, address)
            : WasiErrno.BadDescriptor;

    internal static WasiErrno GetPathStatus(GuestContext guest, ReadOnlySpan<RawValue> values)
    {
        var found = Find(guest, values[0].I32, values[2].I32, values[3].I32, out _, out var path);
        return found == WasiErrno.Success
            ? WriteFileStatus(guest, path, Directory.Exists(path), (uint)values[4].I32)
            : found;
    }

    /// <summary>
    /// Reads from the current position of a file. Returns -1 if the file cannot be read.
    /// </summary>
    internal static int Read(GuestContext guest, OpenFile file, Span<byte> buffer)
    {
        guest.ThrowIfInterrupted();
        try
        {
            var count = RandomAccess.Read(file.Handle!, buffer, file.Position);
            file.Position += count;
            return count;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return -1;
        }
    }

    internal static OpenFile? Of(GuestContext guest, int descriptor) =>
        guest.Descriptors.Find(guest.App.Files, descriptor);

    /// <summary>
    /// Returns a number that identifies a path. Programs use it to check whether two files are the
    /// same.
    /// </summary>
    internal static ulong NumberOf(string path) =>
        BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(path)));

    private static string? RootOf(GuestContext guest, int descriptor) =>
        guest.Descriptors.RootOf(guest.App.Files, descriptor);

    private static WasiErrno Tell(GuestContext guest, OpenFile file, uint address)
    {
        var memory = guest.Memory;
        if (!memory.Contains(address, sizeof(long)))
        {
            return WasiErrno.BadAddress;
        }

        var place = memory.Slice(address, sizeof(long));
        BinaryPrimitives.WriteInt64LittleEndian(place, file.Position);
        return WasiErrno.Success;
    }

    /// <summary>Resolves a path that is relative to an open folder.</summary>
    private static WasiErrno Find(
        GuestContext guest,
        int descriptor,
        int address,
        int length,
        out string name,
        out string path
    )
    {
        (name, path) = ("", "");
        if (Of(guest, descriptor) is not { } folder)
        {
            return WasiErrno.BadDescriptor;
        }

        var memory = guest.Memory;
        if (!folder.IsFolder || length is < 0 or > PathBytesMax)
        {
            return folder.IsFolder ? WasiErrno.InvalidArgument : WasiErrno.NotDirectory;
        }

        if (!memory.Contains((uint)address, (uint)length))
        {
            return WasiErrno.BadAddress;
        }

        var given = Encoding.UTF8.GetString(memory.Slice((uint)address, (uint)length));
        if (Join(folder.Name, given) is not { } joined)
        {
            return WasiErrno.NotCapable;
        }

        name = joined;
        path = guest.App.Files!.Find(name) ?? "";
        return path.Length == 0 ? WasiErrno.NotFound : WasiErrno.Success;
    }

    /// <summary>
    /// Resolves a path relative to a folder. Null if the result is outside the root folder of the
    /// app's files.
    /// </summary>
    private static string? Join(string folder, string path)
    {
        var parts = new List<string>(folder.Split('/', StringSplitOptions.RemoveEmptyEntries));
        foreach (var part in path.Split('/'))
        {
            if (part == "..")
            {
                if (parts.Count == 0)
                {
                    return null;
                }

                parts.RemoveAt(parts.Count - 1);
            }
            else if (part is not ("" or "."))
            {
                parts.Add(part);
            }
        }

        return path.StartsWith('/') ? null : string.Join('/', parts);
    }

    private static WasiErrno WriteFileStatus(
        GuestContext guest,
        string path,
        bool isFolder,
        uint address
    )
    {
        var memory = guest.Memory;
        if (!memory.Contains(address, FileStatusBytes))
        {
            return WasiErrno.BadAddress;
        }

        var status = memory.Slice(address, FileStatusBytes);
        status.Clear();
        FileSystemInfo info = isFolder ? new DirectoryInfo(path) : new FileInfo(path);
        var changed = (info.LastWriteTimeUtc - DateTime.UnixEpoch).Ticks * 100;
        BinaryPrimitives.WriteUInt64LittleEndian(status[8..], NumberOf(path));
        status[16] = isFolder ? FolderType : FileType;
        BinaryPrimitives.WriteInt64LittleEndian(status[24..], 1);
        var length = info is FileInfo { Exists: true } file ? file.Length : 0;
        BinaryPrimitives.WriteInt64LittleEndian(status[32..], length);
        for (var time = 40; time < FileStatusBytes; time += sizeof(long))
        {
            BinaryPrimitives.WriteInt64LittleEndian(status[time..], changed);
        }

        return WasiErrno.Success;
    }
}
