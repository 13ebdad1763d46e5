using Waverless.Wasm.Original;

namespace Waverless.Wasm.Wasi;

/// <summary>The file descriptors of one invocation, excluding the standard streams.</summary>
/// <remarks>
/// Two descriptors are preopened: <c>/</c> (for relative paths) and <c>/files</c>. Both refer to
/// the folder that contains the app's files.
/// </remarks>
internal sealed class GuestDescriptors
{
    /// <summary>First descriptor after the standard streams.</summary>
    internal const int First = 3;

    /// <summary>Maximum number of open files, including the two preopened folders.</summary>
    internal const int FilesMax = 64;

    private static readonly string[] Roots = ["/", "/files"];

    private readonly List<OpenFile?> _files = [];

    /// <summary>Returns the file of a descriptor. Null if the descriptor is not open.</summary>
    internal OpenFile? Find(FilesFolder? folder, int descriptor)
    {
        OpenRoots(folder);
        var index = descriptor - First;
        return index >= 0 && index < _files.Count ? _files[index] : null;
    }

    /// <summary>
    /// Returns the name of a folder that was opened before the guest started. Null for other
    /// descriptors.
    /// </summary>
    internal string? RootOf(FilesFolder? folder, int descriptor)
    {
        var index = descriptor - First;
        return index >= 0 && index < Roots.Length && Find(folder, descriptor) is not null
            ? Roots[index]
            : null;
    }

    /// <summary>
    /// Assigns the lowest free descriptor to a file. Returns null if too many files are open.
    /// </summary>
    internal int? Add(OpenFile file)
    {
        var index = _files.IndexOf(null);
        if (index >= 0)
        {
            _files[index] = file;
            return First + index;
        }

        if (_files.Count == FilesMax)
        {
            return null;
        }

        _files.Add(file);
        return First + _files.Count - 1;
    }

    internal void Close(int descriptor)
    {
        _files[descriptor - First]?.Dispose();
        _files[descriptor - First] = null;
    }

    internal void Clear()
    {
        foreach (var file in _files)
        {
            file?.Dispose();
        }

        _files.Clear();
    }

    private void OpenRoots(FilesFolder? folder)
    {
        if (_files.Count == 0 && folder?.Root is { } root)
        {
            _files.AddRange(Roots.Select(_ => new OpenFile("", root, handle: null)));
        }
    }
}
