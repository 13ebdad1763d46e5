using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Loading;
using Waverless.Wasm.Native;
using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Snapshots;

/// <summary>
/// Checks the host calls of a guest before its snapshot. Other invocations do not have this state.
/// </summary>
/// <remarks>
/// A call is allowed only if its result is the same for all invocations of the app's version. Clocks and
/// random numbers are recorded, and judged at the end. A function that is not listed here is refused.
/// </remarks>
internal sealed class InitializationCalls : IGuestState
{
    private static readonly string[] Harmless =
    [
        $"{WasiFunctions.Module}.",
        "env.abort",
        "env.trace",
        "env.console.",
        "env.performance.now",
        "env.open_file",
        "env.read_file_at",
        "waverless.log",
        "waverless.sleep",
        "waverless.fail",
        "waverless.error_read",
        "waverless.result_read",
        "wasi:io/",
        "wasi:clocks/",
        "wasi:cli/",
        "wasi:filesystem/",
        "wasi:logging/",
        "wasi:http/types",
    ];

    internal AppManifest? Manifest { get; set; }

    internal int RandomCalls { get; private set; }

    internal bool HasReadDate { get; private set; }

    /// <summary>The reason for which a call has stopped the guest. Null if there is none.</summary>
    internal SnapshotException? Refusal { get; private set; }

    /// <param name="guest">The calling guest.</param>
    /// <param name="function"><c>module.name</c> or <c>interface#name</c>.</param>
    /// <param name="values">The arguments of a module's call.</param>
    internal void Observe(GuestContext guest, string function, ReadOnlySpan<RawValue> values)
    {
        if (FindObstacle(guest, function, values) is { } reason)
        {
            Refusal = new($"the initialization {reason}");
            throw new GuestFaultException(InvocationStatus.Failed, Refusal.Message);
        }
    }

    public void Clear() => (Manifest, RandomCalls, HasReadDate, Refusal) = (null, 0, false, null);

    private string? FindObstacle(GuestContext guest, string function, ReadOnlySpan<RawValue> values)
    {
        bool IsOf(string prefix) => function.StartsWith(prefix, StringComparison.Ordinal);

        var first = guest.Call.Function;
        var all = Manifest!.Functions;
        switch (function[(function.AsSpan().LastIndexOfAny('.', '#') + 1)..])
        {
            case var name
                when name is "random_get" or "random_fill" or "seed" || IsOf("wasi:random/"):
                RandomCalls++;
                return null;
            case "clock_time_get" or "clock_now":
                HasReadDate |= values[0].I32 == WasiClock.Realtime;
                return null;
            case "now" when IsOf("env.Date") || IsOf("wasi:clocks/wall-clock"):
                HasReadDate = true;
                return null;
            case "environ_get" or "environ_sizes_get" or "get-environment":
                var isCommand = guest.App.Abi == GuestAbi.Command;
                return isCommand && all.Any(other => !other.Secrets.IsEmpty)
                        ? "read the environment, which contains the secrets of a command. Remove 'secrets'"
                    : isCommand && all.Any(other => other.Wasi?.HasCleanEnvironment != true)
                        ? "read the environment, which holds the request of a command. If the program needs "
                            + "only standard input, set 'wasi: {clean_env: true}'. Otherwise, export its "
                            + "functions (in Go: go:wasmexport and -buildmode=c-shared)"
                    : all.Any(other => !other.Env.SequenceEqual(first.Env))
                        ? "read 'env', which differs between functions. Set 'env' on the app"
                    : null;
            case "args_get" or "args_sizes_get" or "get-arguments":
                return guest.App.Abi != GuestAbi.Original && all.Length > 1
                        ? "read the arguments, which begin with the function's name. Declare one function"
                    : all.Any(other =>
                        !(other.Wasi?.Arguments ?? []).SequenceEqual(first.Wasi?.Arguments ?? [])
                    )
                        ? "read 'wasi: args', which differs between functions. Set 'wasi' on the app"
                    : null;
            case "fd_prestat_get" or "get-directories":
                return
                    guest.App.Files?.Root is null
                    && all.Any(other => (other.Wasi is null) != (first.Wasi is null))
                    ? "listed the folders, which only functions with 'wasi' have. Set 'wasi' on the app"
                    : null;
            default:
                return Array.Exists(Harmless, IsOf)
                    ? null
                    : $"called {function}, which needs an invocation. Make the call in the function";
        }
    }
}
