using System.Numerics;
using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Files;

/// <summary>A file. Its content is in the package until the first change, and in memory afterwards.</summary>
internal sealed class RegularFile(long length) : FileNode
{
    private const int PageBytes = 16 << 10;
    private const int PackageReadBytes = 1 << 20;

    // A page can be missing or short. The missing bytes are zeros.
    private List<byte[]?> _pages = [];
    private long _length = length;

    internal override FileKind Kind => FileKind.Regular;

    internal override long Length => _length;

    /// <summary>Fills a buffer, unless the file ends first.</summary>
    internal WasiErrno Read(GuestFileSystem files, long offset, Span<byte> buffer, out int count)
    {
        for (count = 0; count < buffer.Length; )
        {
            files.ThrowIfInterrupted();
            var rest = buffer[count..];
            var part = Source is null
                ? ReadPage(offset + count, rest)
                : files.Package.Read(
                    this,
                    offset + count,
                    rest[..Math.Min(rest.Length, PackageReadBytes)]
                );
            if (part <= 0)
            {
                return part == 0 ? WasiErrno.Success : WasiErrno.InputOutput;
            }

            count += part;
        }

        return WasiErrno.Success;
    }

    /// <summary>Writes all bytes, or none.</summary>
    internal WasiErrno Write(GuestFileSystem files, long offset, ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty)
        {
            return WasiErrno.Success;
        }

        var error =
            offset > long.MaxValue - bytes.Length
                ? WasiErrno.FileTooLarge
                : Resize(files, Math.Max(_length, offset + bytes.Length));
        while (error == WasiErrno.Success && !bytes.IsEmpty)
        {
            files.ThrowIfInterrupted();
            var start = (int)(offset % PageBytes);
            var part = Math.Min(bytes.Length, PageBytes - start);
            bytes[..part].CopyTo(EnsurePage((int)(offset / PageBytes), start + part).AsSpan(start));
            bytes = bytes[part..];
            offset += part;
        }

        return error;
    }

    internal WasiErrno Resize(GuestFileSystem files, long size)
    {
        var growth = Source is null ? size - _length : size;
        if (growth < 0)
        {
            files.Quota.Release(-growth);
            Cut(size);
        }
        else if (!files.Quota.TryReserve(growth))
        {
            return WasiErrno.NoSpace;
        }

        if (Source is not null && !TryCopy(files, Math.Min(size, _length)))
        {
            files.Quota.Release(growth);
            return WasiErrno.InputOutput;
        }

        _length = size;
        MarkModified(files.Now);
        return WasiErrno.Success;
    }

    /// <summary>Updates the length from the disk, where other programs can change the app's files.</summary>
    internal void Refresh(PackageFiles package)
    {
        if (Source is not null && package.Open(this) is { } handle)
        {
            _length = RandomAccess.GetLength(handle);
        }
    }

    protected override void Free() => Cut(0);

    private bool TryCopy(GuestFileSystem files, long size)
    {
        List<byte[]?> pages = [];
        for (long offset = 0; offset < size; offset += PageBytes)
        {
            var page = new byte[Math.Min(PageBytes, size - offset)];
            if (
                Read(files, offset, page, out var count) != WasiErrno.Success
                || count < page.Length
            )
            {
                return false;
            }

            pages.Add(page);
        }

        files.Package.Close(this);
        (_pages, Source) = (pages, null);
        return true;
    }

    private int ReadPage(long offset, Span<byte> buffer)
    {
        if (offset >= _length)
        {
            return 0;
        }

        var (index, start) = ((int)(offset / PageBytes), (int)(offset % PageBytes));
        var count = (int)Math.Min(Math.Min(buffer.Length, PageBytes - start), _length - offset);
        ReadOnlySpan<byte> page = index < _pages.Count ? _pages[index] : null;
        var stored = page[Math.Min(start, page.Length)..Math.Min(start + count, page.Length)];
        stored.CopyTo(buffer);
        buffer[stored.Length..count].Clear();
        return count;
    }

    private byte[] EnsurePage(int index, int size)
    {
        while (_pages.Count <= index)
        {
            _pages.Add(null);
        }

        var page = _pages[index];
        if (page is null || page.Length < size)
        {
            Array.Resize(
                ref page,
                index == 0 ? (int)BitOperations.RoundUpToPowerOf2((uint)size) : PageBytes
            );
            _pages[index] = page;
        }

        return page;
    }

    private void Cut(long size)
    {
        var (last, kept) = ((int)(size / PageBytes), (int)(size % PageBytes));
        if (last >= _pages.Count)
        {
            return;
        }

        _pages.RemoveRange(last + 1, _pages.Count - last - 1);
        _pages.TrimExcess();
        if (_pages[last] is { } page && page.Length > kept)
        {
            _pages[last] = page[..kept];
        }
    }
}
