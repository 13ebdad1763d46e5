using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Waverless.Wasm.Engine;

namespace Waverless.Scripts.Sandboxes;

/// <summary>
/// Maps an image that one memory restores often, so that later restores copy only the written pages.
/// That memory then serves no other image. Linux only.
/// </summary>
internal sealed class MappedImage(BaseMemory basis) : IDisposable
{
    /// <summary>Smaller images are mapped together with their base.</summary>
    internal const int PagesMin = 256;

    /// <summary>Number of restores that cost about as much as mapping.</summary>
    internal const int RestoresMin = 8;

    /// <summary>Number of restores after which a small image gets a <see cref="WholeImage"/>.</summary>
    internal const int SmallRestoresMin = 32 * RestoresMin;

    /// <summary>Maximum size of the large images that the process maps. Further images are copied.</summary>
    internal const long BytesMax = 64 << 20;

    /// <summary>Least size that a range counts as, because Linux limits the number of mappings.</summary>
    private const long RangeBytes = 12 << 10;

    /// <summary>A larger memory is too expensive to duplicate for a small image.</summary>
    private const int SmallMemoryBytes = 6 << 20;

    private const int CandidatesMax = 64;

    private static long _totalBytes;

    private Dictionary<Guid, int>? _restores;
    private WholeImage? _whole;

    /// <summary>Null until an image is mapped.</summary>
    public ImagePages? Image { get; private set; }

    /// <summary>Size of a large image. 0 for a small image, whose file is shared.</summary>
    public long Bytes { get; private set; }

    /// <summary>Counts a completed restore, and maps the image if that pays off.</summary>
    public void OnRestored(ImagePages image, nint start)
    {
        var isSmall = image.Numbers.Length < PagesMin;
        if (
            Image is not null
            || image.Numbers.IsEmpty
            || (isSmall && image.MemoryBytes > SmallMemoryBytes)
        )
        {
            return;
        }

        if (_restores is null or { Count: > CandidatesMax })
        {
            _restores = [];
        }

        var count = ++CollectionsMarshal.GetValueRefOrAddDefault(_restores, image.Id, out _);
        if (count % RestoresMin != 0)
        {
            return;
        }

        if (isSmall)
        {
            MapWhole(image, start, canCreate: count % SmallRestoresMin == 0);
        }
        else
        {
            Map(image, start);
        }
    }

    public void Dispose()
    {
        Interlocked.Add(ref _totalBytes, -Bytes);
        Bytes = 0;
        _whole?.Release();
        _whole = null;
    }

    /// <summary>Uses one mapping, because scanning many would cost as much as copying the image.</summary>
    private void MapWhole(ImagePages image, nint start, bool canCreate)
    {
        _whole = WholeImage.Acquire(image, canCreate ? WriteWhole : null);
        if (_whole is null)
        {
            return;
        }

        if (!AddressSpace.TryMapCopy(start, (nuint)image.MemoryBytes, _whole.Descriptor))
        {
            throw LinearMemory.Exhausted();
        }

        HugePages.Avoid(start, (nuint)image.MemoryBytes);
        Image = image;
    }

    private SafeFileHandle? WriteWhole(ImagePages image)
    {
        if (PageMap.CreateFile() is not { } file)
        {
            return null;
        }

        try
        {
            RandomAccess.SetLength(file, image.MemoryBytes);
            for (var number = 0; number < image.MemoryBytes / ImagePages.PageBytes; number++)
            {
                var index = image.Numbers.BinarySearch(number);
                var page = index < 0 ? basis.Page(number) : image.At(index);
                if (page.ContainsAnyExcept((byte)0))
                {
                    RandomAccess.Write(file, page, number * ImagePages.PageBytes);
                }
            }

            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    private void Map(ImagePages image, nint start)
    {
        var ranges = image.FindRanges();
        Bytes = Math.Max(image.Bytes.Length, ranges.Count * RangeBytes);
        using var file =
            Interlocked.Add(ref _totalBytes, Bytes) <= BytesMax ? PageMap.CreateFile() : null;
        if (file is null)
        {
            Dispose();
            return;
        }

        RandomAccess.Write(file, image.At(0, image.Numbers.Length), 0);
        var (page, descriptor) = ((nint)ImagePages.PageBytes, (int)file.DangerousGetHandle());
        foreach (var (first, count) in ranges)
        {
            var address = start + (image.Numbers[first] * page);
            if (!AddressSpace.TryMapCopy(address, (nuint)(count * page), descriptor, first * page))
            {
                throw LinearMemory.Exhausted();
            }
        }

        Image = image;
    }
}
