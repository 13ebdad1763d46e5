namespace Waverless.Wasm.Binary;

/// <summary>What an index refers to.</summary>
internal enum IndexKind
{
    Function,
    Table,
    Memory,
    Global,
    Tag,
    Type,
    Element,
    Data,

    /// <summary>A type in a block type or a heap type, which is encoded as a signed number.</summary>
    SignedType,

    /// <summary>The memory of a load or store. The operand's bytes begin with the alignment.</summary>
    AlignedMemory,
}

/// <summary>An index, with the reader's positions before and after its bytes.</summary>
internal readonly record struct IndexOperand(IndexKind Kind, uint Value, int Start, int End);

/// <summary>Finds the end and the indexes of each instruction of WebAssembly 3.0.</summary>
/// <remarks>
/// An unknown instruction throws <see cref="InvalidDataException"/>, so that no instruction can hide in the
/// operands of another. The decoder does not check types.
/// </remarks>
internal sealed class InstructionDecoder
{
    /// <summary>The indexes of the last instruction, without labels, locals and fields.</summary>
    internal List<IndexOperand> Operands { get; } = [];

    internal Opcode Read(ref WasmReader reader)
    {
        Operands.Clear();
        int code = reader.ReadByte();
        if (code >= 0xfb)
        {
            code = (code << 16) | (int)Math.Min(reader.ReadU32(), 0xffff);
        }

        foreach (var letter in LayoutOf(code) ?? throw reader.Malformed(Describe(code)))
        {
            ReadOperand(ref reader, letter);
        }

        return (Opcode)code;
    }

    /// <summary>Reads a constant expression, including its <c>end</c>.</summary>
    internal void SkipExpression(ref WasmReader reader)
    {
        while (Read(ref reader) != Opcode.End) { }
    }

    /// <summary>Reads the local variables at the start of a function's body.</summary>
    internal void SkipLocals(ref WasmReader reader)
    {
        for (var left = reader.ReadCount(); left > 0; left--)
        {
            reader.ReadU32();
            ReadType(ref reader);
        }
    }

    /// <summary>
    /// Reads a value, block or heap type and returns its first byte. An index in the type is added to
    /// <see cref="Operands"/>.
    /// </summary>
    internal byte ReadType(ref WasmReader reader)
    {
        var first = reader.PeekByte();
        _ = reader.TryRead(0x63) || reader.TryRead(0x64);
        if (reader.PeekByte() is >= 0x62 and <= 0x65)
        {
            throw reader.Malformed("shared and exact references are not enabled");
        }

        var start = reader.Position;
        if (reader.ReadS64() is >= 0 and var index)
        {
            Operands.Add(
                new(IndexKind.SignedType, uint.CreateSaturating(index), start, reader.Position)
            );
        }

        return first;
    }

    private static string Describe(int code) =>
        code switch
        {
            0x06 or 0x07 or 0x09 or 0x18 or 0x19 => "legacy exceptions support is not enabled",
            >= 0xfe_0000 and < 0xff_0000 => "threads support is not enabled",
            _ => $"unknown instruction 0x{code:x}",
        };

    /// <summary>Returns one letter of <see cref="ReadOperand"/> per operand. Null if unknown.</summary>
    private static string? LayoutOf(int code) =>
        code switch
        {
            0x00 or 0x01 or 0x05 or 0x0a or 0x0b or 0x0f or 0x1a or 0x1b => "",
            (>= 0x45 and <= 0xc4) or 0xd1 or 0xd3 or 0xd4 => "",
            0x02 or 0x03 or 0x04 or 0xd0 => "v",
            0x08 => "X",
            0x0c or 0x0d or 0x20 or 0x21 or 0x22 or 0xd5 or 0xd6 => "u",
            0x0e => "Uu",
            0x10 or 0x12 or 0xd2 => "F",
            0x11 or 0x13 => "YT",
            0x14 or 0x15 => "Y",
            0x1c => "V",
            0x1f => "vC",
            0x23 or 0x24 => "G",
            0x25 or 0x26 => "T",
            >= 0x28 and <= 0x3e => "a",
            0x3f or 0x40 => "M",
            0x41 or 0x42 => "s",
            0x43 => "4",
            0x44 => "8",
            _ => (code >> 16) switch
            {
                0xfb => ObjectLayoutOf(code & 0xffff),
                0xfc => BulkLayoutOf(code & 0xffff),
                0xfd => VectorLayoutOf(code & 0xffff),
                _ => null,
            },
        };

    private static string? ObjectLayoutOf(int code) =>
        code switch
        {
            0 or 1 or 6 or 7 or (>= 11 and <= 14) or 16 => "Y",
            (>= 2 and <= 5) or 8 => "Yu",
            9 or 18 => "YD",
            10 or 19 => "YE",
            17 => "YY",
            >= 20 and <= 23 => "v",
            24 or 25 => "1uvv",
            15 or (>= 26 and <= 30) => "",
            _ => null,
        };

    private static string? BulkLayoutOf(int code) =>
        code switch
        {
            <= 7 or (>= 19 and <= 22) => "",
            8 => "DM",
            9 => "D",
            10 => "MM",
            11 => "M",
            12 => "ET",
            13 => "E",
            14 => "TT",
            15 or 16 or 17 => "T",
            _ => null,
        };

    private static string? VectorLayoutOf(int code) =>
        code switch
        {
            <= 11 or 92 or 93 => "a",
            12 or 13 => "88",
            >= 21 and <= 34 => "1",
            >= 84 and <= 91 => "a1",
            <= 0x113 => "",
            _ => null,
        };

    private void ReadOperand(ref WasmReader reader, char letter)
    {
        var start = reader.Position;
        switch (letter)
        {
            case 'u':
                reader.ReadU32();
                break;
            case 's':
                reader.ReadS64();
                break;
            case 'v':
                ReadType(ref reader);
                break;
            case '1' or '4' or '8':
                reader.ReadBytes(letter - '0');
                break;
            case 'a':
                var memory = (reader.ReadU32() & 0x40) == 0 ? 0 : reader.ReadU32();
                Operands.Add(new(IndexKind.AlignedMemory, memory, start, reader.Position));
                reader.ReadU64();
                break;
            case 'c':
                // A catch clause has a tag, unless it catches everything.
                if (reader.ReadByte() < 2)
                {
                    ReadOperand(ref reader, 'X');
                }

                reader.ReadU32();
                break;
            case 'U' or 'V' or 'C':
                for (var left = reader.ReadCount(); left > 0; left--)
                {
                    ReadOperand(ref reader, char.ToLowerInvariant(letter));
                }

                break;
            default:
                var kind = (IndexKind)"FTMGXYED".IndexOf(letter, StringComparison.Ordinal);
                Operands.Add(new(kind, reader.ReadU32(), start, reader.Position));
                break;
        }
    }
}
