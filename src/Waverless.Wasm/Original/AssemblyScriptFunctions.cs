using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Waverless.Invocations;
using Waverless.Wasm.Host;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;
using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Original;

/// <summary>
/// Host functions that the AssemblyScript compiler imports. A string is passed as the address of
/// its UTF-16 data. The 4 bytes before this address contain the length in bytes.
/// </summary>
internal static class AssemblyScriptFunctions
{
    private const string Module = OriginalFunctions.Module;
    private const int LengthBytes = sizeof(int);
    private const int TraceValuesMax = 5;
    private const double NanosecondsPerMillisecond = 1_000_000;

    internal static ImmutableArray<HostFunction> All { get; } =
    [
        HostFunction.Define(Module, "abort", "iiii:", Abort),
        HostFunction.Define(Module, "trace", "iiFFFFF:", Trace),
        HostFunction.Define(Module, "seed", ":F", Seed),
        HostFunction.Define(Module, "Date.now", ":F", (guest, values) => Now(guest, values, 0)),
        HostFunction.Define(
            Module,
            "performance.now",
            ":F",
            (guest, values) => Now(guest, values, WasiClock.Monotonic)
        ),
        Console("log", isError: false),
        Console("debug", isError: false),
        Console("info", isError: false),
        Console("warn", isError: true),
        Console("error", isError: true),
        HostFunction.Define(Module, "console.assert", "ii:", Assert),
    ];

    private static HostFunction Console(string name, bool isError) =>
        HostFunction.Define(
            Module,
            $"console.{name}",
            "i:",
            (guest, values) => Log(guest, Text(guest, values[0].I32), isError)
        );

    private static void Abort(GuestContext guest, Span<RawValue> values)
    {
        var reason = Text(guest, values[0].I32);
        var file = Text(guest, values[1].I32);

        // The compiler's stack check reports 1:1. Its texts are in the heap, which overwrites them.
        if (file.Length == 0 && values[1].I32 != 0 && values[2].I32 == 1 && values[3].I32 == 1)
        {
            reason = "stack overflow; recurse less deeply, or compile with a larger --stackSize";
        }

        throw new GuestFaultException(
            InvocationStatus.Trapped,
            $"{guest.Call.Address} aborted: {(reason.Length == 0 ? "no reason given" : reason)} "
                + $"({file}:{values[2].I32}:{values[3].I32})."
        );
    }

    private static void Trace(GuestContext guest, Span<RawValue> values)
    {
        var line = new StringBuilder("trace: ").Append(Text(guest, values[0].I32));
        var count = Math.Clamp(values[1].I32, 0, TraceValuesMax);
        for (var index = 0; index < count; index++)
        {
            line.Append(index == 0 ? " " : ", ");
            line.Append(values[index + 2].F64.ToString(CultureInfo.InvariantCulture));
        }

        Log(guest, line.ToString(), isError: false);
    }

    private static void Assert(GuestContext guest, Span<RawValue> values)
    {
        if (values[0].I32 == 0)
        {
            Log(guest, $"Assertion failed: {Text(guest, values[1].I32)}", isError: true);
        }
    }

    private static void Seed(GuestContext guest, Span<RawValue> values)
    {
        Span<byte> random = stackalloc byte[sizeof(uint)];
        RandomNumberGenerator.Fill(random);
        values[0].F64 = BinaryPrimitives.ReadUInt32LittleEndian(random);
    }

    private static void Now(GuestContext guest, Span<RawValue> values, uint clock) =>
        values[0].F64 = Math.Floor(WasiClock.Now(guest, clock)!.Value / NanosecondsPerMillisecond);

    private static void Log(GuestContext guest, string line, bool isError) =>
        guest.Output.AppendLog(guest.Host, Encoding.UTF8.GetBytes(line + "\n"), isError);

    /// <summary>
    /// Reads a string of the guest, truncated to the maximum length of a log line. Address 0 is an
    /// empty string.
    /// </summary>
    private static string Text(GuestContext guest, int address)
    {
        if (address == 0)
        {
            return "";
        }

        var memory = guest.Memory;
        var before = memory.Range(address - LengthBytes, LengthBytes, "env", "a text");
        var length = BinaryPrimitives.ReadInt32LittleEndian(before);
        var units = memory.Range(address, length, "env", "a text");
        return Encoding.Unicode.GetString(units[..Math.Min(length, GuestOutput.LineBytesMax)]);
    }
}
