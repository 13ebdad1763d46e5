using Microsoft.Win32.SafeHandles;

namespace Waverless.Scripts.Sandboxes;

/// <summary>A file with a small image and its base, which all its memories map. Thread-safe.</summary>
/// <remarks>Sandboxes then share their unchanged pages, also in the processor's cache.</remarks>
internal sealed class WholeImage
{
    /// <summary>Maximum number of files in the process. Further images are copied.</summary>
    internal const int FilesMax = 16;

    private static readonly Dictionary<ImagePages, WholeImage> Open = [];

    private readonly ImagePages _image;
    private readonly SafeFileHandle _file;
    private int _users;

    private WholeImage(ImagePages image, SafeFileHandle file)
    {
        _image = image;
        _file = file;
    }

    public int Descriptor => (int)_file.DangerousGetHandle();

    /// <summary>Returns the file of an image, which the caller must release. Null if it has none.</summary>
    /// <param name="image">The image, which fits only one base.</param>
    /// <param name="write">Creates a missing file. Null to use only an existing file.</param>
    public static WholeImage? Acquire(ImagePages image, Func<ImagePages, SafeFileHandle?>? write)
    {
        lock (Open)
        {
            if (!Open.TryGetValue(image, out var whole))
            {
                if (Open.Count >= FilesMax || write?.Invoke(image) is not { } file)
                {
                    return null;
                }

                whole = new(image, file);
                Open.Add(image, whole);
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
                Open.Remove(_image);
                _file.Dispose();
            }
        }
    }
}
