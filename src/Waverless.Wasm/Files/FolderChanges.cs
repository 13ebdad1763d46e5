using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Files;

/// <summary>Creates, removes and renames entries of folders, with the error numbers of Linux.</summary>
internal static class FolderChanges
{
    internal static WasiErrno CreateFolder(GuestPath path) =>
        Add(path, path.Files.Initialize(new FolderNode()));

    internal static WasiErrno CreateSymbolicLink(string target, GuestPath path) =>
        GuestPath.Validate(target) is not WasiErrno.Success and var error ? error
        : target.Length == 0 ? WasiErrno.NotFound
        : Add(path, path.Files.Initialize(new LinkNode(target)));

    internal static WasiErrno CreateHardLink(GuestPath existing, bool follows, GuestPath path)
    {
        var error = existing.Find(follows, out var node);
        return node is null ? error : Add(path, node);
    }

    internal static WasiErrno RemoveFile(GuestPath path)
    {
        if (path.Resolve(follows: false, out var place) is not WasiErrno.Success and var error)
        {
            return error;
        }

        return place switch
        {
            { Folder.IsWritable: false } => WasiErrno.ReadOnly,
            { Node: null } => WasiErrno.NotFound,
            { Node: FolderNode } => WasiErrno.IsDirectory,
            { HasSlash: true } => WasiErrno.NotDirectory,
            _ => Remove(path.Files, place),
        };
    }

    internal static WasiErrno RemoveFolder(GuestPath path)
    {
        if (path.Resolve(follows: false, out var place) is not WasiErrno.Success and var error)
        {
            return error;
        }

        return place switch
        {
            { Folder.IsWritable: false } => WasiErrno.ReadOnly,
            { Node: null } => WasiErrno.NotFound,
            { Node: not FolderNode } => WasiErrno.NotDirectory,
            { Name: "." } => WasiErrno.InvalidArgument,
            { Name: ".." } => WasiErrno.NotEmpty,
            _ => Remove(path.Files, place),
        };
    }

    internal static WasiErrno Rename(GuestPath oldPath, GuestPath newPath)
    {
        if (oldPath.Resolve(follows: false, out var old) is not WasiErrno.Success and var oldError)
        {
            return oldError;
        }

        if (
            newPath.Resolve(follows: false, out var target)
            is not WasiErrno.Success
                and var newError
        )
        {
            return newError;
        }

        var files = oldPath.Files;
        var error = old.Node switch
        {
            _ when !old.Folder.IsWritable || !target.Folder.IsWritable => WasiErrno.ReadOnly,
            _ when old.IsDots || target.IsDots => WasiErrno.Busy,
            _ when old.Node is null || target.Folder.Links == 0 => WasiErrno.NotFound,
            not FolderNode when old.HasSlash || target.HasSlash => WasiErrno.NotDirectory,
            FolderNode when target.Folder.IsWithin(old.Node) => WasiErrno.InvalidArgument,
            _ when target.Node is null || target.Node == old.Node => WasiErrno.Success,
            _ when old.Folder.IsWithin(target.Node) => WasiErrno.NotEmpty,
            FolderNode when target.Node is not FolderNode => WasiErrno.NotDirectory,
            not FolderNode when target.Node is FolderNode => WasiErrno.IsDirectory,
            _ => Remove(files, target),
        };
        if (error == WasiErrno.Success && target.Node != old.Node)
        {
            var entry = Take(files, old);
            Put(files, target, entry.Node, entry.IsCharged);
        }

        return error;
    }

    /// <summary>Gives a name to a new node, or another name to an existing node.</summary>
    internal static WasiErrno Add(GuestFileSystem files, in Place place, FileNode node)
    {
        var isNew = node.Links == 0;
        var error = place switch
        {
            { Node.IsWritable: true } => WasiErrno.Exists,
            { Folder.IsWritable: false } => WasiErrno.ReadOnly,
            { Node: not null } => WasiErrno.Exists,
            { Folder.Links: 0 } => WasiErrno.NotFound,
            { HasSlash: true } when !isNew || node is not FolderNode => WasiErrno.NotFound,
            _ when !node.IsWritable => WasiErrno.CrossDevice,
            _ when !isNew && node is FolderNode => WasiErrno.NotPermitted,
            _ when !files.Quota.TryReserve(TempQuota.EntryBytes + (isNew ? node.Length : 0)) =>
                WasiErrno.NoSpace,
            _ => WasiErrno.Success,
        };
        if (error == WasiErrno.Success)
        {
            Put(files, place, node, isCharged: true);
        }

        return error;
    }

    private static WasiErrno Add(GuestPath path, FileNode node) =>
        path.Resolve(follows: false, out var place) is not WasiErrno.Success and var error
            ? error
            : Add(path.Files, place, node);

    private static WasiErrno Remove(GuestFileSystem files, in Place place)
    {
        if (place.Node is FolderNode folder)
        {
            var error = files.Load(ref folder);
            if (error != WasiErrno.Success || !folder.IsEmpty)
            {
                return folder.IsEmpty ? error : WasiErrno.NotEmpty;
            }
        }

        var entry = Take(files, place);
        files.Quota.Release(entry.IsCharged ? TempQuota.EntryBytes : 0);
        entry.Node.FreeIfUnused(files.Quota);
        return WasiErrno.Success;
    }

    private static void Put(GuestFileSystem files, in Place place, FileNode node, bool isCharged)
    {
        place.Folder.Add(place.Name, node, isCharged);
        place.Folder.MarkModified(node.Changed = files.Now);
    }

    private static FolderEntry Take(GuestFileSystem files, in Place place)
    {
        var entry = place.Folder.Remove(place.Name);
        place.Folder.MarkModified(entry.Node.Changed = files.Now);
        files.HasChangedPackage |= !entry.IsCharged;
        return entry;
    }
}
