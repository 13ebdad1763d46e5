using Microsoft.Win32.SafeHandles;

namespace Waverless.Scripts.Sandboxes;

/// <summary>A file with a small image and its base, which all its memories map. Thread-safe.</summary>
/// <remarks>Sandboxes then share their unchanged pages, also in the processor's cache.</remarks>
internal sealed class WholeImage
{
    /// <summary>Maximum number of files in the process. Further images are copied.</summary>
    internal const int FilesMax = 16;

    private static readonly Dictionary<(ImagePages, BaseMemory), WholeImage> Open = [];

    private readonly (ImagePages, BaseMemory) _key;
    private readonly SafeFileHandle _file;
    private int _users;

    private WholeImage((ImagePages, BaseMemory) key, SafeFileHandle file)
    {
        _key = key;
        _file = file;
    }

    public int Descriptor => (int)_file.DangerousGetHandle();

    /// <summary>Returns the file of an image, which the caller must release. Null if it has none.</summary>
    public static WholeImage? Acquire(ImagePages image, BaseMemory basis, bool canCreate)
    {
        var key = (image, basis);
        lock (Open)
        {
            if (!Open.TryGetValue(key, out var whole))
            {
                if (!canCreate || Open.Count >= FilesMax || Write(image, basis) is not { } file)
                {
                    return null;
                }

                whole = new(key, file);
                Open.Add(key, whole);
            }

            whole._users++;
            return whole;
        }
    }

    public void Release()
    {
        lock (Open)
        {
            if (--_users == 0)
            {
                Open.Remove(_key);
                _file.Dispose();
            }
        }
    }

    private static SafeFileHandle? Write(ImagePages image, BaseMemory basis)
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
}
