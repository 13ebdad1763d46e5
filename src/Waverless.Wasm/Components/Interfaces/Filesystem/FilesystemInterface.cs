using System.Text;
using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Files;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Wasi;
using static Waverless.Wasm.Components.Interfaces.FilesystemValues;

namespace Waverless.Wasm.Components.Interfaces;

/// <summary>Implements <c>wasi:filesystem</c> on the same files as WASI preview 1.</summary>
internal static class FilesystemInterface
{
    internal const uint ReadFlag = 1;
    internal const uint WriteFlag = 2;
    private const uint MutateFlag = 32;

    /// <summary>Largest result of <c>read</c>. The guest reads the rest with further calls.</summary>
    private const int ReadBytes = 1 << 20;

    internal static void DeclarePreopens(WitInterface wit, string types)
    {
        wit.Use(types, "descriptor");
        wit.Function(
            "get-directories",
            "() -> list<tuple<descriptor, string>>",
            (guest, _) => WitValue.List([.. GuestFiles.Preopens(guest).Select(Preopen)])
        );

        static WitValue Preopen(string name) =>
            WitValue.Record(
                WitValue.Own(new FileResource(OpenFile.OfRoot(), ReadFlag | MutateFlag)),
                name
            );
    }

    internal static void DeclareTypes(WitInterface wit)
    {
        FilesystemValues.Declare(wit);
        wit.Use("wasi:io/streams", "input-stream", "output-stream", "error");
        wit.Function(
            "filesystem-error-code",
            "(borrow<error>) -> option<error-code>",
            (_, arguments) =>
                arguments[0].As<IoError>().Code is WasiErrno error
                    ? WitValue.Some(CodeOf(error))
                    : WitValue.None
        );
        wit.Resource<FileResource>("directory-entry-stream")
            .Add("read-directory-entry", "()", "option<entry>", (_, file, _) => ReadEntry(file));
        var descriptor = wit.Resource<FileResource>("descriptor");
        DeclareContent(descriptor);
        DeclareStatus(descriptor);
        DeclareEntries(descriptor);
    }

    private static void DeclareContent(WitResource<FileResource> descriptor) =>
        descriptor
            .Add("read", "(u64, u64)", "tuple<list<u8>, bool>", Read)
            .Add(
                "write",
                "(list<u8>, u64)",
                "u64",
                (_, file, arguments) =>
                    Result(
                        file.Write(arguments[1].S64, arguments[0].Span),
                        arguments[0].Span.Length
                    )
            )
            .Add(
                "read-via-stream",
                "(u64)",
                "input-stream",
                (_, file, arguments) => OpenInput(file, arguments[0].S64)
            )
            .Add(
                "write-via-stream",
                "(u64)",
                "output-stream",
                (_, file, arguments) => OpenOutput(file, arguments[0].S64)
            )
            .Add("append-via-stream", "()", "output-stream", (_, file, _) => OpenOutput(file, null))
            .Add(
                "set-size",
                "(u64)",
                "_",
                (_, file, arguments) => Result(file.Resize(arguments[0].S64))
            )
            .Add("advise", "(u64, u64, advice)", "_", (_, _, _) => WitValue.Ok())
            .Add("sync", "()", "_", (_, _, _) => WitValue.Ok())
            .Add("sync-data", "()", "_", (_, _, _) => WitValue.Ok());

    private static void DeclareStatus(WitResource<FileResource> descriptor) =>
        descriptor
            .Method(
                "get-flags",
                "() -> result<descriptor-flags, error-code>",
                (_, self, _) => WitValue.Ok(self.Flags)
            )
            .Method(
                "is-same-object",
                "(borrow<descriptor>) -> bool",
                (guest, self, arguments) =>
                    Resume(guest, self) is { } file
                    && file.Node.Number
                        == Resume(guest, arguments[0].As<FileResource>())?.Node.Number
            )
            .Method(
                "get-type",
                "() -> result<descriptor-type, error-code>",
                (guest, self, _) => GetKind(guest, self)
            )
            .Add("stat", "()", "status", (_, file, _) => WitValue.Ok(StatusOf(file.Stat())))
            .Add("metadata-hash", "()", "hash", (_, file, _) => WitValue.Ok(HashOf(file.Stat())))
            .Add(
                "set-times",
                "(new-time, new-time)",
                "_",
                (guest, file, arguments) => SetTimes(guest, file.Node, arguments)
            )
            .Add(
                "stat-at",
                "(path-flags, string)",
                "status",
                At((_, node, _) => WitValue.Ok(StatusOf(node)))
            )
            .Add(
                "metadata-hash-at",
                "(path-flags, string)",
                "hash",
                At((_, node, _) => WitValue.Ok(HashOf(node)))
            )
            .Add("set-times-at", "(path-flags, string, new-time, new-time)", "_", At(SetTimes));

    private static void DeclareEntries(WitResource<FileResource> descriptor) =>
        descriptor
            .Add(
                "open-at",
                "(path-flags, string, open-flags, descriptor-flags)",
                "descriptor",
                Open
            )
            // In 0.2.0-rc-2023-10-18, the guest also passes permissions, which its files do not have.
            .Add(
                "open-at",
                "(path-flags, string, open-flags, descriptor-flags, "
                    + "flags { readable, writable, executable })",
                "descriptor",
                Open
            )
            .Add("read-directory", "()", "directory-entry-stream", (_, file, _) => List(file))
            .Add("create-directory-at", "(string)", "_", Change(FolderChanges.CreateFolder))
            .Add("remove-directory-at", "(string)", "_", Change(FolderChanges.RemoveFolder))
            .Add("unlink-file-at", "(string)", "_", Change(FolderChanges.RemoveFile))
            .Add("rename-at", "(string, borrow<descriptor>, string)", "_", Rename)
            .Add("link-at", "(path-flags, string, borrow<descriptor>, string)", "_", Link)
            .Add(
                "readlink-at",
                "(string)",
                "string",
                (_, file, arguments) => ReadLink(PathOf(file, arguments[0]))
            )
            .Add(
                "symlink-at",
                "(string, string)",
                "_",
                (_, file, arguments) =>
                    Result(
                        FolderChanges.CreateSymbolicLink(
                            PathOf(file, arguments[0]).Text,
                            PathOf(file, arguments[1])
                        )
                    )
            );

    /// <summary>Declares a method that needs a valid descriptor and can return an error code.</summary>
    private static WitResource<FileResource> Add(
        this WitResource<FileResource> resource,
        string name,
        string parameters,
        string result,
        WitMethod<OpenFile> call
    ) =>
        resource.Method(
            name,
            $"{parameters} -> result<{result}, error-code>",
            (guest, self, arguments) =>
                Resume(guest, self) is { } file
                    ? call(guest, file, arguments)
                    : Result(WasiErrno.BadDescriptor)
        );

    internal static OpenFile? Resume(GuestContext guest, FileResource resource) =>
        resource.File.TryResume(GuestFiles.Of(guest)) ? resource.File : null;

    /// <summary>Decodes no more of a path than is needed to reject it as too long.</summary>
    internal static GuestPath PathOf(OpenFile folder, WitValue text) =>
        folder.PathTo(
            Encoding.UTF8.GetString(text.Span[..Math.Min(text.Span.Length, GuestPath.BytesMax + 1)])
        );

    private static WitMethod<OpenFile> At(WitMethod<FileNode> call) =>
        (guest, folder, arguments) =>
        {
            var error = PathOf(folder, arguments[1]).Find(arguments[0].Bool, out var node);
            return node is null ? Result(error) : call(guest, node, arguments[2..]);
        };

    private static WitMethod<OpenFile> Change(Func<GuestPath, WasiErrno> change) =>
        (_, folder, arguments) => Result(change(PathOf(folder, arguments[0])));

    // The preview 1 adapter asks for the type of each preopened folder, even in guests that use no files.
    private static WitValue GetKind(GuestContext guest, FileResource resource) =>
        resource.File.IsRoot ? WitValue.Ok(TypeOf(FileKind.Folder))
        : Resume(guest, resource) is { } file ? WitValue.Ok(TypeOf(file.Node.Kind))
        : Result(WasiErrno.BadDescriptor);

    private static WitValue Open(
        GuestContext guest,
        OpenFile folder,
        ReadOnlySpan<WitValue> arguments
    )
    {
        var flags = arguments[3].U32;
        var options =
            ((OpenOptions)arguments[2].U32 & OpenOptions.Standard)
            | (arguments[0].Bool ? OpenOptions.Follow : 0)
            | ((flags & ReadFlag) != 0 ? OpenOptions.Read : 0)
            | ((flags & WriteFlag) != 0 ? OpenOptions.Write : 0);
        var error = GuestFiles.Of(guest).Open(PathOf(folder, arguments[1]), options, out var file);
        flags = file?.Node is FolderNode { IsWritable: true } ? flags | MutateFlag : flags;
        return file is null
            ? Result(error)
            : WitValue.Ok(WitValue.Own(new FileResource(file, flags)));
    }

    private static WitValue Read(
        GuestContext guest,
        OpenFile file,
        ReadOnlySpan<WitValue> arguments
    )
    {
        var offset = arguments[1].S64;
        var rest = Math.Max(0, file.Stat().Length - offset);
        var length = (int)Math.Min(arguments[0].U64, (ulong)Math.Min(rest, ReadBytes));
        var buffer =
            length <= InputStream.ReadBytesMax
                ? IoState.Of(guest).GetBuffer(length)
                : new byte[length];
        var error = file.Read(offset, buffer.Span, out var count);
        return Result(
            error,
            WitValue.Record(WitValue.Bytes(buffer[..count]), count == rest || count < length)
        );
    }

    private static WitValue OpenInput(OpenFile file, long offset) =>
        file.Read(offset, [], out _) is not WasiErrno.Success and var error
            ? Result(error)
            : WitValue.Ok(WitValue.Own(new FileInput(file.Duplicate(offset))));

    private static WitValue OpenOutput(OpenFile file, long? offset) =>
        file.Write(offset ?? 0, []) is not WasiErrno.Success and var error
            ? Result(error)
            : WitValue.Ok(
                WitValue.Own(
                    new FileOutput(file.Duplicate(offset ?? 0), isAppending: offset is null)
                )
            );

    private static WitValue List(OpenFile file) =>
        file.Node is FolderNode
            ? WitValue.Ok(WitValue.Own(new FileResource(file.Duplicate(0))))
            : Result(WasiErrno.NotDirectory);

    private static WitValue ReadEntry(OpenFile folder)
    {
        var error = folder.ReadEntry(folder.Position, out var entry);
        if (entry is null)
        {
            return Result(error, WitValue.None);
        }

        folder.Position = entry.Position + 1;
        return WitValue.Ok(WitValue.Some(WitValue.Record(TypeOf(entry.Node.Kind), entry.Name)));
    }

    private static WitValue ReadLink(GuestPath path)
    {
        var error = path.Find(follows: false, out var node);
        return node is LinkNode link
            ? WitValue.Ok(link.Target)
            : Result(node is null ? error : WasiErrno.InvalidArgument);
    }

    private static WitValue Rename(
        GuestContext guest,
        OpenFile folder,
        ReadOnlySpan<WitValue> arguments
    ) =>
        Result(
            Resume(guest, arguments[1].As<FileResource>()) is { } target
                ? FolderChanges.Rename(PathOf(folder, arguments[0]), PathOf(target, arguments[2]))
                : WasiErrno.BadDescriptor
        );

    private static WitValue Link(
        GuestContext guest,
        OpenFile folder,
        ReadOnlySpan<WitValue> arguments
    ) =>
        Result(
            Resume(guest, arguments[2].As<FileResource>()) is { } target
                ? FolderChanges.CreateHardLink(
                    PathOf(folder, arguments[1]),
                    arguments[0].Bool,
                    PathOf(target, arguments[3])
                )
                : WasiErrno.BadDescriptor
        );

    private static WitValue SetTimes(
        GuestContext guest,
        FileNode node,
        ReadOnlySpan<WitValue> arguments
    )
    {
        var files = GuestFiles.Of(guest);
        return Result(
            TryReadTime(arguments[0], files.Now, out var accessed)
            && TryReadTime(arguments[1], files.Now, out var modified)
                ? files.SetTimes(node, accessed, modified)
                : WasiErrno.Overflow
        );
    }
}
