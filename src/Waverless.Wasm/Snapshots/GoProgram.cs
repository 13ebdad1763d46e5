using System.Text;
using Waverless.Wasm.Binary;
using Waverless.Wasm.Wasi;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Waverless.Wasm.Snapshots;

/// <summary>The parts of Go's runtime that a snapshot must know.</summary>
/// <remarks>
/// Functions are found in the table that Go uses for stack traces, which a stripped module also has. The
/// results only change the guest's own code and memory, so a forged table harms nothing else.
/// </remarks>
internal sealed class GoProgram
{
    internal const string Main = "main.main";
    internal const string Now = "time.Now";
    internal const string Seed = "math/rand.(*rngSource).Seed";

    /// <summary>The functions through which a program draws from the runtime's generator.</summary>
    internal static readonly string[] Draws =
    [
        "math/rand.(*runtimeSource).Int63",
        "math/rand.(*runtimeSource).Uint64",
        "math/rand/v2.runtimeSource.Uint64",
        "math/rand/v2.(*runtimeSource).Uint64",
    ];

    private const string Scheduler = "wasm_pc_f_loop";
    private const string Generator = "runtime.mrandinit";
    private const int NameBytesMax = 64;

    // The third global holds the current goroutine, whose field g.m points to the only thread.
    private const int GoroutineGlobal = 2;
    private const int ThreadAt = 48;
    private const int ThreadBytesMax = 2_048;

    // m.chacha8 consists of buffered output, a key and three counters. m.cheaprand follows it.
    private const int SecretBytes = 256 + 32;
    private const int StateBytes = SecretBytes + 16;

    private readonly WasmModule _module;

    private GoProgram(WasmModule module) => _module = module;

    /// <summary>Indexes of the functions that this class names.</summary>
    internal Dictionary<string, int> Functions { get; } = [];

    private static ReadOnlySpan<byte> TableHeader => [0xf1, 0xff, 0xff, 0xff, 0, 0, 1, 8];

    /// <summary>Returns null if the module was not built by Go 1.22 or later.</summary>
    internal static GoProgram? Find(WasmModule module)
    {
        var segments = DataSegment
            .ReadAll(module)
            .Where(segment => segment.Address is not null)
            .ToList();
        var length = segments.Max(segment => segment.Address + segment.Bytes.Length);
        if (length is null or > SnapshotWriter.BytesMax || FindRandom(module) < 0)
        {
            return null;
        }

        var data = new byte[length.Value];
        segments.ForEach(segment => segment.Bytes.CopyTo(data.AsMemory((int)segment.Address!)));
        var program = new GoProgram(module);
        try
        {
            program.ReadFunctions(data);
        }
        catch (Exception e) when (e is ArgumentOutOfRangeException or InvalidDataException)
        {
            return null;
        }

        return program.Functions.ContainsKey(Generator) && program.Functions.ContainsKey(Scheduler)
            ? program
            : null;
    }

    /// <summary>
    /// Writes code that gives the runtime's generators new secrets. They serve both math/rand packages, maps
    /// and select. crypto/rand has no state. Returns false if the generators are not where Go keeps them.
    /// </summary>
    internal bool TryWriteReseed(ProbedInstance instance, WasmWriter code)
    {
        if (_module.Globals.ElementAtOrDefault(GoroutineGlobal) is not { IsMutable: true })
        {
            return false;
        }

        var memory = instance.ReadMemory(0);
        var thread = Load(memory, instance.ReadGlobal(GoroutineGlobal).I64 + ThreadAt);
        if (
            thread <= 0
            || thread > memory.Length - ThreadBytesMax - StateBytes
            || Load(memory, Load(memory, thread) + ThreadAt) != thread
        )
        {
            return false;
        }

        var found = 0;
        for (var address = (int)thread; address < thread + ThreadBytesMax; address += sizeof(long))
        {
            if (IsGenerator(memory.Slice(address, StateBytes)))
            {
                found++;
                WriteFill(code, address, SecretBytes);
                WriteFill(code, address + StateBytes, sizeof(long));
            }
        }

        return found == 1;
    }

    /// <summary>
    /// Returns code that continues a command which was stopped at the start of <c>main.main</c>. Go keeps its
    /// stacks in memory, and its scheduler loop resumes the callers.
    /// </summary>
    internal WasmWriter ResumeMain() =>
        new WasmWriter()
            .Const(0)
            .Op(Opcode.Call, Functions[Main])
            .Op(Opcode.Drop)
            .Op(Opcode.Call, Functions[Scheduler]);

    private static int FindRandom(WasmModule module) =>
        module
            .Shape.Imports.ToList()
            .FindIndex(import => import is { Module: WasiFunctions.Module, Name: "random_get" });

    private static long Load(ReadOnlySpan<byte> memory, long address) =>
        address >= 0 && address <= memory.Length - sizeof(long)
            ? ReadInt64LittleEndian(memory[(int)address..])
            : 0;

    private static bool IsGenerator(ReadOnlySpan<byte> state)
    {
        var used = ReadUInt32LittleEndian(state[SecretBytes..]);
        var buffered = ReadUInt32LittleEndian(state[(SecretBytes + 4)..]);
        var block = ReadUInt32LittleEndian(state[(SecretBytes + 8)..]);
        return (buffered, block) is (32, 0 or 4 or 8) or (28, 12)
            && used <= buffered
            && state[..SecretBytes].Count((byte)0) < 32;
    }

    private void WriteFill(WasmWriter code, int address, int length) =>
        code.Const(address)
            .Const(length)
            .Op(Opcode.Call, FindRandom(_module))
            .If()
            .Op(Opcode.Unreachable)
            .End();

    private void ReadFunctions(ReadOnlySpan<byte> data)
    {
        // The table follows the constants, which can contain embedded files with the same header.
        var start = data.LastIndexOf(TableHeader);
        var elements = _module.Open(SectionId.Element);
        if (
            start < 0
            || elements.ReadCount() != 1
            || !elements.TryRead(0)
            || !elements.TryRead((byte)Opcode.I32Const)
        )
        {
            return;
        }

        var first = (int)elements.ReadS64();
        elements.ReadByte();
        List<int> indexes = [];
        for (var left = elements.ReadCount(); left > 0; left--)
        {
            indexes.Add((int)elements.ReadU32());
        }

        var table = data[start..];
        var names = table[(int)Load(table, 32)..];
        var entries = table[(int)Load(table, 64)..];
        for (var number = 0; number < Math.Min(Load(table, 8), indexes.Count); number++)
        {
            var function = entries[ReadInt32LittleEndian(entries[((number * 8) + 4)..])..];
            var text = names[ReadInt32LittleEndian(function[4..])..];
            text = text[..Math.Min(text.Length, NameBytesMax)];
            var name = Encoding.UTF8.GetString(text[..Math.Max(text.IndexOf((byte)0), 0)]);
            if (name is Main or Now or Seed or Scheduler or Generator || Draws.Contains(name))
            {
                // Older versions of Go keep the position in the function table in the upper half.
                var entry = ReadUInt32LittleEndian(function);
                Functions[name] = indexes[
                    (int)(entry >> 16 >= first ? entry >> 16 : entry) - first
                ];
            }
        }
    }
}
