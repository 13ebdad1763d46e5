using Microsoft.Win32.SafeHandles;
using Waverless.Wasm.Engine;

namespace Waverless.Scripts.Sandboxes;

/// <summary>The memory of a warmed engine, on which all its sandboxes build. Immutable.</summary>
/// <remarks>
/// On Linux, sandboxes share the pages through a file in memory. Elsewhere, each sandbox has a copy. Hosts
/// share the object, so the garbage collector frees it.
/// </remarks>
internal sealed unsafe class BaseMemory : SafeHandleZeroOrMinusOneIsInvalid
{
    private static readonly byte[] Zeros = new byte[ImagePages.PageBytes];

    private readonly SafeFileHandle? _file;
    private readonly ImagePages? _copy;

    // For each page, its position in the image plus one. 0 for a page of zeros.
    private readonly int[] _positions;

    public BaseMemory(ImagePages pages, bool isPortable)
        : base(ownsHandle: true)
    {
        State = pages.WithoutPages();
        _positions = new int[Length / ImagePages.PageBytes];
        var numbers = pages.Numbers;
        for (var index = 0; index < numbers.Length; index++)
        {
            _positions[numbers[index]] = index + 1;
        }

        _file = isPortable ? null : PageMap.CreateFile();
        if (_file is null)
        {
            // The caller can free the pages.
            _copy = new(pages.Bytes.ToArray());
            return;
        }

        RandomAccess.SetLength(_file, Length);
        foreach (var (first, count) in pages.FindRanges())
        {
            RandomAccess.Write(
                _file,
                pages.At(first, count),
                numbers[first] * ImagePages.PageBytes
            );
        }

        SetHandle(AddressSpace.Reserve((nuint)Length));
        if (IsInvalid || !TryPlace(handle))
        {
            throw LinearMemory.Exhausted();
        }
    }

    /// <summary>Size, globals and metadata.</summary>
    public ImagePages State { get; }

    public int Length => State.MemoryBytes;

    /// <summary>Whether a sandbox's written pages can be found. Otherwise, all count as written.</summary>
    public bool IsTracked => _file is not null && PageMap.IsAvailable;

    /// <summary>Returns a page, valid while this object is reachable. Zeros beyond the end.</summary>
    public ReadOnlySpan<byte> Page(int number) =>
        number >= _positions.Length || _positions[number] == 0 ? Zeros
        : _copy is not null ? _copy.At(_positions[number] - 1)
        : new((byte*)handle + (number * ImagePages.PageBytes), ImagePages.PageBytes);

    /// <summary>Puts a private copy into newly reserved address space.</summary>
    public bool TryPlace(nint start)
    {
        if (_file is not null)
        {
            return AddressSpace.TryMapCopy(start, (nuint)Length, (int)_file.DangerousGetHandle());
        }

        if (!AddressSpace.TryAllow(start, (nuint)Length))
        {
            return false;
        }

        var memory = new Span<byte>((byte*)start, Length);
        foreach (var number in _copy!.Numbers)
        {
            Page(number).CopyTo(memory[(number * ImagePages.PageBytes)..]);
        }

        return true;
    }

    protected override bool ReleaseHandle()
    {
        AddressSpace.Release(handle, (nuint)Length);
        _file?.Dispose();
        return true;
    }
}
