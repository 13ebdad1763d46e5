using System.Text;
using Waverless.Invocations;
using Waverless.Scripts.Engine;
using Waverless.Scripts.Sandboxes;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;

namespace Waverless.Scripts.CSharp.Engine;

/// <summary>The functions that Mono expects from a browser. All others end the sandbox.</summary>
internal static class MonoImports
{
    private const int AccessDenied = -2;
    private const int NoSuchFile = -44;
    private const int HeapBytesMax = 0x7fff_0000;
    private const int MessageBytesMax = 2_000;

    public static SandboxImports Create() => new() { Fallback = import => Find(import.Name) };

    private static SandboxImport? Find(string name) =>
        name switch
        {
            "mono_wasm_invoke_js_function" => static (sandbox, values) =>
                RuntimeOf(sandbox).Receive((MessageKind)values[0].I32, values[1].I32),
            "invoke_vi" => static (sandbox, values) =>
                sandbox.Call(sandbox.Engine.TableCall("i:"), values[0].I32, values[1].I32),
            "emscripten_date_now" => static (sandbox, values) =>
                Return(
                    values,
                    (sandbox.Time.GetUtcNow() - DateTimeOffset.UnixEpoch).TotalMilliseconds
                ),
            "emscripten_get_now" => static (sandbox, values) =>
                Return(values, RuntimeOf(sandbox).Now.TotalMilliseconds),
            "emscripten_get_now_res" => static (_, values) => Return(values, 1_000),
            "_emscripten_get_now_is_monotonic" or "mono_wasm_process_current_pid" => Constant(1),
            "mono_wasm_browser_entropy" => static (sandbox, values) =>
                values[0].I32 = (int)SandboxWasi.GetRandom(sandbox, values),
            "emscripten_get_heap_max" => Constant(HeapBytesMax),
            "emscripten_resize_heap" => Grow,
            "mono_wasm_trace_logger" => Trace,
            "abort" or "exit" => static (sandbox, _) =>
                throw SandboxImports.Abort(sandbox, "aborted"),
            "emscripten_force_exit" => Exit,
            "mono_wasm_bind_js_import_ST" => static (_, _) =>
                throw new GuestFaultException(
                    InvocationStatus.Failed,
                    "A script cannot use WebSockets or call JavaScript. Use HttpClient or a grant."
                ),
            MonoModule.OverflowImport => static (_, _) =>
                throw new GuestFaultException(
                    InvocationStatus.StackExhausted,
                    "The script has overflowed its stack. Recurse less."
                ),

            // The guest library runs the thread pool and the timers itself. Finalizers never run.
            "schedule_background_exec"
            or "mono_wasm_schedule_timer"
            or "mono_wasm_asm_loaded"
            or "mono_wasm_free_method_data"
            or "mono_interp_record_interp_entry"
            or "mono_wasm_console_clear"
            or "_tzset_js" => static (_, _) => { },
            "__syscall_getcwd" => GetFolder,
            "__syscall_stat64"
            or "__syscall_lstat64"
            or "__syscall_newfstatat"
            or "__syscall_faccessat"
            or "__syscall_readlinkat" => Constant(NoSuchFile),
            _ => name.StartsWith("__syscall_", StringComparison.Ordinal)
                ? Constant(AccessDenied)
                : null,
        };

    private static MonoRuntime RuntimeOf(Sandbox sandbox) => (MonoRuntime)sandbox.State!;

    private static SandboxImport Constant(int result) => (_, values) => values[0].I32 = result;

    private static void Return(Span<RawValue> values, double result) =>
        values[0].I64 = BitConverter.DoubleToInt64Bits(result);

    private static void Grow(Sandbox sandbox, Span<RawValue> values)
    {
        // Mono does not recover reliably from a refusal: it can loop forever, or use a null pointer.
        values[0].I32 = sandbox.TryGrowTo((uint)values[0].I32)
            ? 1
            : throw sandbox.Settings.OutOfMemory();
    }

    private static void GetFolder(Sandbox sandbox, Span<RawValue> values)
    {
        var root = "/\0"u8;
        root.CopyTo(sandbox.Span(values[0].I32, root.Length));
        values[0].I32 = root.Length;
    }

    private static void Trace(Sandbox sandbox, Span<RawValue> values)
    {
        var isFatal = values[3].I32 != 0;
        if (isFatal)
        {
            var text = sandbox.CString(values[2].I32);
            throw SandboxImports.Abort(
                sandbox,
                $"failed: {Encoding.UTF8.GetString(text[..Math.Min(text.Length, MessageBytesMax)]).Trim()}"
            );
        }
    }

    private static void Exit(Sandbox sandbox, Span<RawValue> values) =>
        throw new GuestFaultException(
            InvocationStatus.Failed,
            $"The script has exited with code {values[0].I32}. Return or throw instead."
        );
}
