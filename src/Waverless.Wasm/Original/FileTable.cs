using System.Text;
using Microsoft.Win32.SafeHandles;
using Waverless.Invocations;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Original;

/// <summary>Open files of one invocation. A guest identifies them by their index.</summary>
internal sealed class FileTable
{
    /// <summary>
    /// Maximum number of files that one invocation can open. The ABI has no function to close them.
    /// </summary>
    internal const int FilesMax = 64;

    private readonly List<(string Name, SafeFileHandle? Handle)> _files = [];

    internal string[] ListNames() => [.. _files.Select(file => file.Name)];

    /// <summary>Adds a file of a snapshot, which is opened at its first read.</summary>
    internal void Restore(string name) => _files.Add((name, null));

    /// <summary>
    /// Opens a file in the app's folder. Returns -1 if the file does not exist, if its name is
    /// invalid or if too many files are open. In the last two cases, <paramref name="refusal"/>
    /// contains the reason.
    /// </summary>
    internal int Open(FilesFolder? folder, ReadOnlySpan<byte> name, out string? refusal)
    {
        refusal =
            _files.Count == FilesMax
                ? $"open_file: {FilesMax} files are open; the limit is {FilesMax} per "
                    + "invocation."
                : FilesFolder.ValidateName(name);
        var text = refusal is null ? Encoding.UTF8.GetString(name) : null;
        if (text is null || folder?.Open(text) is not { } file)
        {
            return -1;
        }

        _files.Add((text, file));
        return _files.Count - 1;
    }

    /// <summary>
    /// Reads from a file into a buffer. Returns the number of bytes read. At the end of the file,
    /// this can be less than the length of the buffer.
    /// </summary>
    /// <exception cref="GuestFaultException">The file is not open or cannot be read.</exception>
    internal int Read(FilesFolder? folder, int file, Span<byte> into, long offset)
    {
        if (file < 0 || file >= _files.Count)
        {
            throw new GuestFaultException(
                InvocationStatus.Trapped,
                $"read_file_at: fd {file} is not open; expected one of the {_files.Count} that "
                    + "open_file has returned in this invocation."
            );
        }

        try
        {
            var (name, handle) = _files[file];
            handle ??= folder?.Open(name) ?? throw new IOException($"'{name}' no longer exists.");
            _files[file] = (name, handle);
            return RandomAccess.Read(handle, into, offset);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new GuestFaultException(
                InvocationStatus.Failed,
                $"read_file_at: fd {file} cannot be read at {offset}: {e.Message}"
            );
        }
    }

    internal void Clear()
    {
        foreach (var file in _files)
        {
            file.Handle?.Dispose();
        }

        _files.Clear();
    }
}
