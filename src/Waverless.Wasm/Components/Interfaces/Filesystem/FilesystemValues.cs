using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Files;
using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Components.Interfaces;

/// <summary>The value types of <c>wasi:filesystem</c>, and conversions to them.</summary>
internal static class FilesystemValues
{
    private const ulong NanosecondsPerSecond = 1_000_000_000;
    private const string Errors =
        "access, would-block, already, bad-descriptor, busy, deadlock, quota, exist, "
        + "file-too-large, illegal-byte-sequence, in-progress, interrupted, invalid, io, "
        + "is-directory, loop, too-many-links, message-size, name-too-long, no-device, "
        + "no-entry, no-lock, insufficient-memory, insufficient-space, not-directory, "
        + "not-empty, not-recoverable, unsupported, no-tty, no-such-device, overflow, "
        + "not-permitted, pipe, read-only, invalid-seek, text-file-busy, cross-device";

    private const string Kinds =
        "block-device, character-device, directory, fifo, symbolic-link, regular-file, socket";

    private static readonly string[] ErrorNames = Errors.Split(", ");

    internal static void Declare(WitInterface wit)
    {
        wit.Use("wasi:clocks/wall-clock", "datetime");
        wit.Type("error-code", $"enum {{ {Errors} }}");
        wit.Type("descriptor-type", $"enum {{ unknown, {Kinds} }}");
        DeclareCommon(wit);
    }

    internal static void DeclareAsync(WitInterface wit)
    {
        var errors = string.Join(", ", ErrorNames.Where(name => name != "would-block"));
        wit.Use("wasi:clocks/system-clock@0.3", "instant as datetime");
        wit.Type("error-code", $"variant {{ {errors}, other(option<string>) }}");
        wit.Type("descriptor-type", $"variant {{ {Kinds}, other(option<string>) }}");
        DeclareCommon(wit);
    }

    /// <summary>Converts an <c>error-code</c> or a <c>descriptor-type</c> to WASI 0.3.</summary>
    /// <remarks>WASI 0.3 has removed one case before all the cases that the node returns.</remarks>
    internal static WitValue Renumber(WitValue code) => WitValue.Variant(code.Case - 1);

    private static void DeclareCommon(WitInterface wit)
    {
        wit.Type(
            "descriptor-flags",
            "flags { read, write, file-integrity-sync, data-integrity-sync, requested-write-sync,"
                + " mutate-directory }"
        );
        wit.Type(
            "status",
            "record { type: descriptor-type, link-count: u64, size: u64, data-access-timestamp: "
                + "option<datetime>, data-modification-timestamp: option<datetime>, "
                + "status-change-timestamp: option<datetime> }"
        );
        wit.Type("path-flags", "flags { symlink-follow }");
        wit.Type("open-flags", "flags { create, directory, exclusive, truncate }");
        wit.Type("new-time", "variant { no-change, now, timestamp(datetime) }");
        wit.Type("entry", "record { type: descriptor-type, name: string }");
        wit.Type("advice", "enum { normal, sequential, random, will-need, dont-need, no-reuse }");
        wit.Type("hash", "record { lower: u64, upper: u64 }");
    }

    internal static WitValue Result(WasiErrno error, WitValue value = default) =>
        error == WasiErrno.Success ? WitValue.Ok(value) : WitValue.Error(CodeOf(error));

    internal static WitValue CodeOf(WasiErrno error) =>
        WitValue.Variant(Array.IndexOf(ErrorNames, NameOf(error)));

    internal static string NameOf(WasiErrno error) =>
        error switch
        {
            WasiErrno.BadDescriptor => "bad-descriptor",
            WasiErrno.Busy => "busy",
            WasiErrno.Exists => "exist",
            WasiErrno.FileTooLarge => "file-too-large",
            WasiErrno.InvalidArgument => "invalid",
            WasiErrno.IsDirectory => "is-directory",
            WasiErrno.Loop => "loop",
            WasiErrno.NameTooLong => "name-too-long",
            WasiErrno.NotFound => "no-entry",
            WasiErrno.TooManyFiles => "insufficient-memory",
            WasiErrno.NoSpace => "insufficient-space",
            WasiErrno.NotDirectory => "not-directory",
            WasiErrno.NotEmpty => "not-empty",
            WasiErrno.Overflow => "overflow",
            WasiErrno.NotPermitted => "not-permitted",
            WasiErrno.NotCapable => "not-permitted",
            WasiErrno.ReadOnly => "read-only",
            WasiErrno.CrossDevice => "cross-device",
            _ => "io",
        };

    internal static WitValue TypeOf(FileKind kind) =>
        WitValue.Variant(
            kind switch
            {
                FileKind.Folder => 3,
                FileKind.SymbolicLink => 5,
                _ => 6,
            }
        );

    internal static WitValue StatusOf(FileNode node) =>
        WitValue.Record(
            TypeOf(node.Kind),
            node.Links,
            node.Length,
            TimeOf(node.Accessed),
            TimeOf(node.Modified),
            TimeOf(node.Changed)
        );

    /// <summary>
    /// C libraries use the lower half as the file's number, so only the upper half changes.
    /// </summary>
    internal static WitValue HashOf(FileNode node) =>
        WitValue.Record(node.Number, node.Modified ^ ((ulong)node.Length << 32));

    /// <summary>Converts a <c>new-timestamp</c>, whose <c>no-change</c> is null. False on overflow.</summary>
    internal static bool TryReadTime(WitValue value, ulong now, out ulong? time)
    {
        var wide =
            value.Case == 2
                ? ((UInt128)value.Payload[0].U64 * NanosecondsPerSecond) + value.Payload[1].U32
                : now;
        time = value.Case == 0 ? null : (ulong)wide;
        return wide <= ulong.MaxValue;
    }

    private static WitValue TimeOf(ulong time) =>
        WitValue.Some(WitValue.Record(time / NanosecondsPerSecond, time % NanosecondsPerSecond));
}
