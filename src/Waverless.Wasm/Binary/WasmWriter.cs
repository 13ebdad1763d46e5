using System.Buffers;
using System.Text;

namespace Waverless.Wasm.Binary;

/// <summary>Writes the values of the WebAssembly binary format. Each method returns the writer.</summary>
internal sealed class WasmWriter(int capacity = 64)
{
    private readonly ArrayBufferWriter<byte> _buffer = new(capacity);

    internal ReadOnlyMemory<byte> Memory => _buffer.WrittenMemory;

    internal ReadOnlySpan<byte> Span => _buffer.WrittenSpan;

    internal void Clear() => _buffer.ResetWrittenCount();

    internal WasmWriter Bytes(params ReadOnlySpan<byte> bytes)
    {
        _buffer.Write(bytes);
        return this;
    }

    internal WasmWriter Unsigned(long value)
    {
        var rest = (ulong)value;
        for (; rest >= 0x80; rest >>= 7)
        {
            Bytes((byte)(rest | 0x80));
        }

        return Bytes((byte)rest);
    }

    internal WasmWriter Signed(long value)
    {
        for (; value is < -64 or > 63; value >>= 7)
        {
            Bytes((byte)(value | 0x80));
        }

        return Bytes((byte)(value & 0x7f));
    }

    /// <summary>Writes bytes after their length.</summary>
    internal WasmWriter Sized(ReadOnlySpan<byte> bytes) => Unsigned(bytes.Length).Bytes(bytes);

    internal WasmWriter Name(string name) => Sized(Encoding.UTF8.GetBytes(name));

    internal WasmWriter Section(SectionId id, ReadOnlySpan<byte> content) =>
        Bytes((byte)id).Sized(content);

    /// <summary>Writes an instruction with unsigned operands.</summary>
    internal WasmWriter Op(Opcode opcode, params ReadOnlySpan<long> operands)
    {
        var code = (int)opcode;
        _ =
            code <= byte.MaxValue
                ? Bytes((byte)code)
                : Bytes((byte)(code >> 16)).Unsigned(code & 0xffff);
        foreach (var operand in operands)
        {
            Unsigned(operand);
        }

        return this;
    }

    /// <summary>Writes <c>i32.const</c> or <c>i64.const</c>.</summary>
    internal WasmWriter Const(long value, bool is64Bit = false) =>
        is64Bit ? Op(Opcode.I64Const).Signed(value) : Op(Opcode.I32Const).Signed((int)value);

    /// <summary>Writes <c>if</c> for a block without results.</summary>
    internal WasmWriter If() => Op(Opcode.If).Bytes(0x40);

    internal WasmWriter End() => Op(Opcode.End);
}
