using System.Collections.Immutable;
using System.Security.Cryptography;
using Waverless.Invocations;
using Waverless.Wasm.Host;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Wasi;

/// <summary>Host functions of WASI preview 1. Guests have no sockets or signals.</summary>
/// <remarks>
/// Wasmtime's own implementation is not used, because it needs a context per store, and because its
/// sleep and write functions ignore deadlines and cancellation.
/// </remarks>
internal static class WasiFunctions
{
    internal const string Module = "wasi_snapshot_preview1";

    internal static ImmutableArray<HostFunction> All { get; } =
    [
        Define("args_get", "ii:i", WasiEnvironment.GetArguments),
        Define("args_sizes_get", "ii:i", WasiEnvironment.GetArgumentSizes),
        Define("clock_res_get", "ii:i", WasiClock.GetResolution),
        Define("clock_time_get", "iIi:i", WasiClock.GetTime),
        Define("environ_get", "ii:i", WasiEnvironment.GetVariables),
        Define("environ_sizes_get", "ii:i", WasiEnvironment.GetVariableSizes),
        Define("fd_advise", "iIIi:i", WasiFiles.Advise),
        Define("fd_allocate", "iII:i", WasiFiles.Allocate),
        Define("fd_close", "i:i", static call => call.Descriptors.Close(call.I32(0))),
        Define("fd_datasync", "i:i", static call => WasiFiles.Check(call, WasiRights.DataSync)),
        Define("fd_fdstat_get", "ii:i", WasiFiles.GetDescriptorStatus),
        Define("fd_fdstat_set_flags", "ii:i", WasiFiles.SetFlags),
        Define("fd_fdstat_set_rights", "iII:i", WasiFiles.SetRights),
        Define("fd_filestat_get", "ii:i", WasiFiles.GetStatus),
        Define("fd_filestat_set_size", "iI:i", WasiFiles.Resize),
        Define("fd_filestat_set_times", "iIIi:i", WasiFiles.SetTimes),
        Define("fd_pread", "iiiIi:i", WasiStreams.ReadAt),
        Define("fd_prestat_dir_name", "iii:i", WasiFolders.GetPrestatName),
        Define("fd_prestat_get", "ii:i", WasiFolders.GetPrestat),
        Define("fd_pwrite", "iiiIi:i", WasiStreams.WriteAt),
        Define("fd_read", "iiii:i", WasiStreams.Read),
        Define("fd_readdir", "iiiIi:i", WasiFolders.List),
        Define(
            "fd_renumber",
            "ii:i",
            static call => call.Descriptors.Renumber(call.I32(0), call.I32(1))
        ),
        Define("fd_seek", "iIii:i", WasiStreams.Seek),
        Define("fd_sync", "i:i", static call => WasiFiles.Check(call, WasiRights.Sync)),
        Define("fd_tell", "ii:i", WasiStreams.Tell),
        Define("fd_write", "iiii:i", WasiStreams.Write),
        Define("path_create_directory", "iii:i", WasiFolders.CreateFolder),
        Define("path_filestat_get", "iiiii:i", WasiFiles.GetPathStatus),
        Define("path_filestat_set_times", "iiiiIIi:i", WasiFiles.SetPathTimes),
        Define("path_link", "iiiiiii:i", WasiFolders.CreateHardLink),
        Define("path_open", "iiiiiIIii:i", WasiFolders.Open),
        Define("path_readlink", "iiiiii:i", WasiFolders.ReadLink),
        Define("path_remove_directory", "iii:i", WasiFolders.RemoveFolder),
        Define("path_rename", "iiiiii:i", WasiFolders.Rename),
        Define("path_symlink", "iiiii:i", WasiFolders.CreateSymbolicLink),
        Define("path_unlink_file", "iii:i", WasiFolders.RemoveFile),
        Define("poll_oneoff", "iiii:i", WasiPoll.Poll),
        Define("proc_raise", "i:i", static _ => WasiErrno.NotSupported),
        Define("random_get", "ii:i", WasiRandom.Get),
        Define("sched_yield", ":i", static _ => WasiErrno.Success),
        Define("sock_accept", "iii:i", RefuseSocket),
        Define("sock_recv", "iiiiii:i", RefuseSocket),
        Define("sock_send", "iiiii:i", RefuseSocket),
        Define("sock_shutdown", "ii:i", RefuseSocket),
        HostFunction.Define(
            Module,
            "proc_exit",
            "i:",
            static (guest, values) => guest.Fail(Exit(guest, values[0].I32))
        ) with
        {
            EndsGuest = true,
        },
    ];

    /// <summary>Returns the exception that ends the guest. The exit code determines the result.</summary>
    internal static GuestFaultException Exit(GuestContext guest, int code)
    {
        guest.ExitCode = code;
        return new(InvocationStatus.Failed, $"The guest exited with status {code}; expected 0.");
    }

    private static HostFunction Define(string name, string signature, WasiCall call) =>
        HostFunction.Define(
            Module,
            name,
            signature,
            (guest, values) =>
            {
                try
                {
                    values[0].I32 = (int)call(new WasiArguments(guest, values));
                }
                catch (WasiArgumentException e)
                {
                    values[0].I32 = (int)e.Errno;
                }
            }
        );

    /// <summary>
    /// A program that expects an inherited socket as descriptor 3 finds a preopened folder there. It gets the
    /// same error as if the descriptor were missing.
    /// </summary>
    private static WasiErrno RefuseSocket(WasiArguments call) =>
        call.Descriptors[call.I32(0)].Preopen is null
            ? WasiErrno.NotSocket
            : WasiErrno.BadDescriptor;
}

/// <summary>Implementation of a WASI preview 1 function. It returns an error number.</summary>
internal delegate WasiErrno WasiCall(WasiArguments call);

/// <summary>WASI function that returns random bytes from the operating system.</summary>
internal static class WasiRandom
{
    private const int ChunkBytes = 1 << 20;

    internal static WasiErrno Get(WasiArguments call)
    {
        Fill(call.Guest, call.Buffer(0));
        return WasiErrno.Success;
    }

    internal static void Fill(GuestContext guest, Span<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            guest.ThrowIfInterrupted();
            var part = Math.Min(ChunkBytes, buffer.Length);
            RandomNumberGenerator.Fill(buffer[..part]);
            buffer = buffer[part..];
        }
    }
}
