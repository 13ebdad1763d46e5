using System.Collections.Immutable;
using System.Security.Cryptography;
using Waverless.Invocations;
using Waverless.Wasm.Host;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Wasi;

/// <summary>
/// Host functions of WASI preview 1. Guests can use the standard streams, read the app's files, and
/// access arguments, environment variables, clocks, random numbers and sleep. Everything else is
/// denied.
/// </summary>
/// <remarks>
/// Wasmtime's own implementation is not used, because it needs a context per store, and because its
/// sleep and write functions ignore deadlines and cancellation.
/// </remarks>
internal static class WasiFunctions
{
    internal const string Module = "wasi_snapshot_preview1";

    internal static ImmutableArray<HostFunction> All { get; } =
    [
        .. Provided(),
        Define("fd_close", "i:i", Close),
        Define("fd_datasync", "i:i", SucceedIfOpen),
        Define("fd_fdstat_set_flags", "ii:i", SucceedIfOpen),
        Define("fd_sync", "i:i", SucceedIfOpen),
        Define("fd_advise", "iIIi:i", SucceedIfOpen),
        Define("fd_seek", "iIii:i", Seek),
        Define("fd_tell", "ii:i", Tell),
        Define("sched_yield", ":i", static (_, _) => WasiErrno.Success),
        Define("proc_raise", "i:i", static (_, _) => WasiErrno.NotSupported),
        .. Denied(),
    ];

    private static HostFunction[] Provided() =>
        [
            Define("args_get", "ii:i", WasiEnvironment.GetArguments),
            Define("args_sizes_get", "ii:i", WasiEnvironment.GetArgumentSizes),
            Define("environ_get", "ii:i", WasiEnvironment.GetVariables),
            Define("environ_sizes_get", "ii:i", WasiEnvironment.GetVariableSizes),
            Define("clock_res_get", "ii:i", WasiClock.GetResolution),
            Define("clock_time_get", "iIi:i", WasiClock.GetTime),
            Define("poll_oneoff", "iiii:i", WasiPoll.Poll),
            Define("random_get", "ii:i", WasiRandom.Get),
            Define("fd_write", "iiii:i", WasiStreams.Write),
            Define("fd_read", "iiii:i", WasiStreams.Read),
            Define("fd_fdstat_get", "ii:i", WasiStreams.GetStatus),
            Define("fd_filestat_get", "ii:i", WasiStreams.GetFileStatus),
            Define("fd_pread", "iiiIi:i", WasiStreams.ReadAt),
            Define("fd_prestat_get", "ii:i", WasiFiles.GetPrestat),
            Define("fd_prestat_dir_name", "iii:i", WasiFiles.GetPrestatName),
            Define("fd_readdir", "iiiIi:i", WasiFolders.Read),
            Define("path_filestat_get", "iiiii:i", WasiFiles.GetPathStatus),
            Define("path_open", "iiiiiIIii:i", WasiFiles.Open),
            HostFunction.Define(Module, "proc_exit", "i:", Exit),
        ];

    private static IEnumerable<HostFunction> Denied() =>
        new (string Name, string Signature)[]
        {
            ("fd_allocate", "iII:i"),
            ("fd_fdstat_set_rights", "iII:i"),
            ("fd_filestat_set_size", "iI:i"),
            ("fd_filestat_set_times", "iIIi:i"),
            ("fd_pwrite", "iiiIi:i"),
            ("fd_renumber", "ii:i"),
            ("path_create_directory", "iii:i"),
            ("path_filestat_set_times", "iiiiIIi:i"),
            ("path_link", "iiiiiii:i"),
            ("path_readlink", "iiiiii:i"),
            ("path_remove_directory", "iii:i"),
            ("path_rename", "iiiiii:i"),
            ("path_symlink", "iiiii:i"),
            ("path_unlink_file", "iii:i"),
            ("sock_accept", "iii:i"),
            ("sock_recv", "iiiiii:i"),
            ("sock_send", "iiiii:i"),
            ("sock_shutdown", "ii:i"),
        }.Select(entry => Define(entry.Name, entry.Signature, RejectWrite));

    /// <summary>Returns an error for WASI calls that would change a file.</summary>
    private static WasiErrno RejectWrite(GuestContext guest, ReadOnlySpan<RawValue> values) =>
        WasiFiles.Of(guest, values[0].I32) is null ? WasiErrno.BadDescriptor : WasiErrno.ReadOnly;

    private static HostFunction Define(string name, string signature, WasiCall call) =>
        HostFunction.Define(
            Module,
            name,
            signature,
            (guest, values) =>
            {
                var response = (int)call(guest, values);
                values[0].I32 = response;
            }
        );

    private static WasiErrno SucceedIfOpen(GuestContext guest, ReadOnlySpan<RawValue> values) =>
        WasiStreams.IsStandard(values[0].I32) || WasiFiles.Of(guest, values[0].I32) is not null
            ? WasiErrno.Success
            : WasiErrno.BadDescriptor;

    private static WasiErrno Close(GuestContext guest, ReadOnlySpan<RawValue> values) =>
        WasiStreams.IsStandard(values[0].I32)
            ? WasiErrno.Success
            : WasiFiles.Close(guest, values[0].I32);

    private static WasiErrno Seek(GuestContext guest, ReadOnlySpan<RawValue> values) =>
        WasiStreams.IsStandard(values[0].I32)
            ? WasiErrno.NotSeekable
            : WasiFiles.Seek(guest, values);

    private static WasiErrno Tell(GuestContext guest, ReadOnlySpan<RawValue> values) =>
        WasiStreams.IsStandard(values[0].I32)
            ? WasiErrno.NotSeekable
            : WasiFiles.Tell(guest, values);

    /// <summary>
    /// Ends the guest. The exit code then determines the result of the invocation.
    /// </summary>
    private static void Exit(GuestContext guest, Span<RawValue> values)
    {
        guest.ExitCode = values[0].I32;
        throw new GuestFaultException(
            InvocationStatus.Failed,
            $"The guest exited with status {values[0].I32}; expected 0."
        );
    }
}

/// <summary>Implementation of a WASI preview 1 function. It returns an error number.</summary>
internal delegate WasiErrno WasiCall(GuestContext guest, ReadOnlySpan<RawValue> values);

/// <summary>WASI function that returns random bytes from the operating system.</summary>
internal static class WasiRandom
{
    private const uint ChunkBytes = 1 << 20;

    internal static WasiErrno Get(GuestContext guest, ReadOnlySpan<RawValue> values)
    {
        var memory = guest.Memory;
        var (address, count) = ((uint)values[0].I32, (uint)values[1].I32);
        if (!memory.Contains(address, count))
        {
            return WasiErrno.BadAddress;
        }

        for (uint done = 0; done < count; done += ChunkBytes)
        {
            guest.ThrowIfInterrupted();
            var part = Math.Min(ChunkBytes, count - done);
            RandomNumberGenerator.Fill(memory.Slice(address + done, part));
        }

        return WasiErrno.Success;
    }
}
