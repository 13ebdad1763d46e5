using System.Text;
using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Files;

/// <summary>The place to which a path leads.</summary>
/// <param name="Folder">Folder of the last name. For a read-only place, any read-only folder.</param>
/// <param name="Name">Last name of the path.</param>
/// <param name="Node">Null if the folder has no entry with the name.</param>
/// <param name="HasSlash">Whether the path ends with a slash, and therefore must be a folder.</param>
internal readonly record struct Place(FolderNode Folder, string Name, FileNode? Node, bool HasSlash)
{
    internal bool IsDots => Name is "." or "..";
}

/// <summary>A path that a guest has given relative to an open folder.</summary>
internal readonly record struct GuestPath(GuestFileSystem Files, FileNode Start, string Text)
{
    /// <summary>Maximum length of a path in bytes.</summary>
    internal const int BytesMax = 4_096;

    /// <summary>Maximum length of a name in a writable folder, in bytes.</summary>
    internal const int NameBytesMax = 255;

    /// <summary>Maximum number of symbolic links that one path leads through.</summary>
    internal const int LinksMax = 40;

    internal static WasiErrno Validate(string text) =>
        Encoding.UTF8.GetByteCount(text) > BytesMax ? WasiErrno.NameTooLong
        : text.Contains('\0') ? WasiErrno.InvalidArgument
        : text.StartsWith('/') ? WasiErrno.NotCapable
        : WasiErrno.Success;

    /// <summary>Finds an existing node. The node is null if the result is an error.</summary>
    internal WasiErrno Find(bool follows, out FileNode? node)
    {
        var error = Resolve(follows || Text.EndsWith('/'), out var place);
        error =
            error != WasiErrno.Success ? error
            : place.Node is null ? WasiErrno.NotFound
            : place.HasSlash && place.Node is not FolderNode ? WasiErrno.NotDirectory
            : WasiErrno.Success;
        node = error == WasiErrno.Success ? place.Node : null;
        return error;
    }

    /// <summary>Finds the place of the path, whose last name does not have to exist.</summary>
    /// <param name="follows">Whether a link in the last name is followed.</param>
    /// <param name="place">The place.</param>
    internal WasiErrno Resolve(bool follows, out Place place)
    {
        place = default;
        if (Start is not FolderNode start)
        {
            return WasiErrno.NotDirectory;
        }

        if (Validate(Text) is not WasiErrno.Success and var error)
        {
            return error;
        }

        if (start.IsWritable)
        {
            return Walk(start, Text, follows, out place);
        }

        // In the read-only files, '..' removes the preceding name, and can lead up to the root.
        var parts = PackageFiles.Join(start.Source!, Text).Split('/');
        List<string> names = [];
        for (var index = 0; index < parts.Length; index++)
        {
            switch (parts[index])
            {
                case GuestFileSystem.TempName when names.Count == 0:
                    return Walk(Files.Root, string.Join('/', parts[index..]), follows, out place);
                case ".." when names.Count == 0:
                    return WasiErrno.NotCapable;
                case "..":
                    names.RemoveAt(names.Count - 1);
                    break;
                case not ("" or "."):
                    names.Add(parts[index]);
                    break;
            }
        }

        var node =
            names.Count == 0
                ? Files.Root
                : Files.Package.Find(string.Join('/', names), isWritable: false);
        place = new(start, parts[^1], node, HasSlash: false);
        return WasiErrno.Success;
    }

    /// <summary>Resolves a path as POSIX does, but never above the starting folder.</summary>
    private WasiErrno Walk(FolderNode folder, string text, bool follows, out Place place)
    {
        place = default;
        Stack<string> names = [];
        Stack<FolderNode> parents = [];
        var hasSlash = Push(names, text);
        for (var links = 0; names.TryPop(out var name); )
        {
            Files.ThrowIfInterrupted();
            if (Step(folder, name, parents, out var node) is not WasiErrno.Success and var error)
            {
                return error;
            }

            if (node is LinkNode link && (follows || names.Count > 0))
            {
                if (++links > LinksMax)
                {
                    return WasiErrno.Loop;
                }

                hasSlash |= Push(names, link.Target);
            }
            else if (names.Count == 0)
            {
                place = new(folder, name, node, hasSlash);
                return WasiErrno.Success;
            }
            else if (node is FolderNode next)
            {
                if (name is not ("." or ".."))
                {
                    parents.Push(folder);
                }

                folder = next;
            }
            else
            {
                return node is null ? WasiErrno.NotFound : WasiErrno.NotDirectory;
            }
        }

        return WasiErrno.NotFound;
    }

    private WasiErrno Step(
        FolderNode folder,
        string name,
        Stack<FolderNode> parents,
        out FileNode? node
    )
    {
        node = name == ".." && parents.TryPop(out var parent) ? parent : folder;
        return name switch
        {
            "." => WasiErrno.Success,
            ".." => node == folder ? WasiErrno.NotCapable : WasiErrno.Success,
            _ when Encoding.UTF8.GetByteCount(name) > NameBytesMax => WasiErrno.NameTooLong,
            _ => Files.Lookup(folder, name, out node),
        };
    }

    /// <summary>
    /// Puts a path before the remaining names. Returns whether a slash follows the last name.
    /// </summary>
    private static bool Push(Stack<string> names, string text)
    {
        var hasSlash = names.Count == 0 && text.EndsWith('/');
        var parts = text.Split('/', StringSplitOptions.RemoveEmptyEntries);
        for (var index = parts.Length - 1; index >= 0; index--)
        {
            names.Push(parts[index]);
        }

        return hasSlash;
    }
}
