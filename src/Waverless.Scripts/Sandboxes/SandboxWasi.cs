using System.Buffers.Binary;
using System.Security.Cryptography;
using Waverless.Wasm.Native;
using Waverless.Wasm.Wasi;

namespace Waverless.Scripts.Sandboxes;

/// <summary>The part of WASI that engines need: clocks, randomness and output. There are no files.</summary>
internal static class SandboxWasi
{
    private const int VectorsMax = 1_024;
    private const int ChunkBytes = 1 << 20;
    private const int StatusBytes = 24;
    private const byte CharacterDevice = 2;

    public static void AddTo(SandboxImports imports)
    {
        Add("clock_time_get", "iIi:i", GetTime);
        Add("random_get", "ii:i", GetRandom);
        Add("fd_write", "iiii:i", Write);
        Add("fd_fdstat_get", "ii:i", GetStatus);
        Add("fd_close", "i:i", (_, _) => WasiErrno.BadDescriptor);
        Add("fd_seek", "iIii:i", (_, _) => WasiErrno.NotSeekable);
        Add("environ_sizes_get", "ii:i", CountVariables);
        Add("environ_get", "ii:i", (_, _) => WasiErrno.Success);
        Add(
            "proc_exit",
            "i:",
            (sandbox, values) =>
                throw SandboxImports.Abort(sandbox, $"exited with code {values[0].I32}")
        );

        void Add(string name, string signature, Func<Sandbox, Span<RawValue>, WasiErrno> run) =>
            imports.Add(
                "wasi_snapshot_preview1",
                name,
                signature,
                (sandbox, values) => values[0].I32 = (int)run(sandbox, values)
            );
    }

    /// <summary>Fills the range whose address and length are the first two values.</summary>
    public static WasiErrno GetRandom(Sandbox sandbox, Span<RawValue> values)
    {
        var bytes = sandbox.Span(values[0].I32, values[1].I32);
        for (; bytes.Length > ChunkBytes; bytes = bytes[ChunkBytes..])
        {
            RandomNumberGenerator.Fill(bytes[..ChunkBytes]);
            sandbox.Checkpoint();
        }

        RandomNumberGenerator.Fill(bytes);
        return WasiErrno.Success;
    }

    public static WasiErrno GetTime(Sandbox sandbox, Span<RawValue> values)
    {
        var clock = (uint)values[0].I32;
        if (clock > WasiClock.Monotonic)
        {
            return WasiErrno.InvalidArgument;
        }

        var now =
            clock == WasiClock.Realtime
                ? sandbox.Time.GetUtcNow() - DateTimeOffset.UnixEpoch
                : sandbox.MonotonicTime;
        BinaryPrimitives.WriteInt64LittleEndian(
            sandbox.Span(values[2].I32, sizeof(long)),
            now.Ticks * TimeSpan.NanosecondsPerTick
        );
        return WasiErrno.Success;
    }

    private static WasiErrno Write(Sandbox sandbox, Span<RawValue> values)
    {
        var (descriptor, vectors, count) = (values[0].I32, values[1].I32, values[2].I32);
        if (descriptor is not (1 or 2))
        {
            return WasiErrno.BadDescriptor;
        }

        if ((uint)count > VectorsMax)
        {
            return WasiErrno.InvalidArgument;
        }

        // A short write returns to the engine, where epochs are checked.
        var written = 0;
        for (; count > 0 && written < ChunkBytes; count--, vectors += 2 * sizeof(int))
        {
            var bytes = sandbox.Span(
                sandbox.ReadInt32(vectors),
                sandbox.ReadInt32(vectors + sizeof(int))
            );
            bytes = bytes[..Math.Min(bytes.Length, ChunkBytes - written)];
            sandbox.Write(descriptor, bytes);
            written += bytes.Length;
        }

        sandbox.WriteInt32(values[3].I32, written);
        return WasiErrno.Success;
    }

    private static WasiErrno GetStatus(Sandbox sandbox, Span<RawValue> values)
    {
        if (values[0].I32 is not (1 or 2))
        {
            return WasiErrno.BadDescriptor;
        }

        var status = sandbox.Span(values[1].I32, StatusBytes);
        status.Clear();
        status[0] = CharacterDevice;
        return WasiErrno.Success;
    }

    private static WasiErrno CountVariables(Sandbox sandbox, Span<RawValue> values)
    {
        sandbox.WriteInt32(values[0].I32, 0);
        sandbox.WriteInt32(values[1].I32, 0);
        return WasiErrno.Success;
    }
}
