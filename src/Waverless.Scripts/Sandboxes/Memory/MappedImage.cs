using System.Runtime.InteropServices;
using Waverless.Wasm.Engine;

namespace Waverless.Scripts.Sandboxes;

/// <summary>
/// Maps a large image that one memory restores often, so that later restores copy only the written pages.
/// That memory then serves no other image. Linux only.
/// </summary>
internal sealed class MappedImage : IDisposable
{
    /// <summary>Smaller images are copied quickly enough.</summary>
    internal const int PagesMin = 256;

    /// <summary>Number of restores that cost about as much as mapping.</summary>
    internal const int RestoresMin = 8;

    /// <summary>Maximum size of all mapped images of the process. Further images are copied.</summary>
    internal const long BytesMax = 64 << 20;

    /// <summary>Least size that a range counts as, because Linux limits the number of mappings.</summary>
    private const long RangeBytes = 12 << 10;

    private const int CandidatesMax = 64;

    private static long _totalBytes;

    private Dictionary<Guid, int>? _restores;

    /// <summary>Null until an image is mapped.</summary>
    public ImagePages? Image { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>Counts a completed restore, and maps the image if that pays off.</summary>
    public void OnRestored(ImagePages image, nint start)
    {
        if (Image is not null || image.Numbers.Length < PagesMin)
        {
            return;
        }

        if (_restores is null or { Count: > CandidatesMax })
        {
            _restores = [];
        }

        if (
            ++CollectionsMarshal.GetValueRefOrAddDefault(_restores, image.Id, out _) % RestoresMin
            == 0
        )
        {
            Map(image, start);
        }
    }

    public void Dispose()
    {
        Interlocked.Add(ref _totalBytes, -Bytes);
        Bytes = 0;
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
