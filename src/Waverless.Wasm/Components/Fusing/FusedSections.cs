using Waverless.Wasm.Binary;

namespace Waverless.Wasm.Components.Fusing;

/// <summary>The fused module while it is written.</summary>
internal sealed class FusedSections
{
    internal static readonly SectionId[] Order =
    [
        SectionId.Type,
        SectionId.Import,
        SectionId.Function,
        SectionId.Table,
        SectionId.Memory,
        SectionId.Tag,
        SectionId.Global,
        SectionId.Export,
        SectionId.Start,
        SectionId.Element,
        SectionId.DataCount,
        SectionId.Code,
        SectionId.Data,
    ];

    // The letters of WitType.Flat, in the descending order of the types' codes.
    private const string Letters = "iIfF";

    private readonly (uint Count, WasmWriter? Entries)[] _sections = new (uint, WasmWriter?)[
        Order.Length + 1
    ];
    private readonly Dictionary<string, Entity> _types = new(StringComparer.Ordinal);
    private readonly uint[] _counts = new uint[(int)IndexKind.Data + 1];

    internal static ReadOnlySpan<byte> NameSection => "\u0004name"u8;

    /// <summary>The types by index, as <c>ii:i</c>. Other than number types appear as their codes.</summary>
    internal List<string> Signatures { get; } = [];

    /// <summary>Instructions that do what instantiation does from the first start function on.</summary>
    internal WasmWriter Initializer { get; set; } = new();

    /// <summary>Functions that <c>ref.func</c> names. The module must declare them.</summary>
    internal SortedSet<uint> Referenced { get; } = [];

    internal static char LetterOf(byte type) =>
        type > 0x7b ? Letters[0x7f - type] : (char)(type + 0x100);

    internal uint CountOf(IndexKind space) => _counts[(int)space];

    internal uint NextIndex(IndexKind space)
    {
        FusedPart.Require(CountOf(space) < WasmModule.ItemsMax, "it has too many definitions");
        return _counts[(int)space]++;
    }

    /// <summary>Begins an entry. The entries of the custom section are the names of functions.</summary>
    internal WasmWriter Add(SectionId id)
    {
        _sections[(int)id].Count++;
        return _sections[(int)id].Entries ??= new WasmWriter();
    }

    internal Entity TypeOf(string signature)
    {
        if (_types.TryGetValue(signature, out var type))
        {
            return type;
        }

        var entry = Add(SectionId.Type);
        entry.Bytes(0x60);
        foreach (var list in signature.Split(':'))
        {
            entry.Sized([.. list.Select(CodeOf)]);
        }

        Signatures.Add(signature);
        return _types[signature] = new Entity(IndexKind.Type, NextIndex(IndexKind.Type));

        static byte CodeOf(char letter) =>
            (byte)(
                letter > 0xff ? letter : 0x7f - Letters.IndexOf(letter, StringComparison.Ordinal)
            );
    }

    internal void Export(string name, Entity entity)
    {
        var entry = Add(SectionId.Export);
        entry.Name(name);
        entry.Bytes((byte)entity.Space);
        entry.Unsigned(entity.Index);
    }

    internal ReadOnlyMemory<byte> Finish()
    {
        if (Referenced.Count > 0)
        {
            var declaration = Add(SectionId.Element);
            declaration.Bytes([3, 0]);
            declaration.Unsigned((uint)Referenced.Count);
            foreach (var index in Referenced)
            {
                declaration.Unsigned(index);
            }
        }

        _sections[(int)SectionId.DataCount] = (CountOf(IndexKind.Data), new WasmWriter());
        var module = new WasmWriter();
        module.Bytes(WasmModule.Header);
        foreach (var id in Order)
        {
            Write(module, (byte)id, id);
        }

        var names = new WasmWriter();
        names.Bytes(NameSection);
        Write(names, 1, SectionId.Custom);
        module.Bytes((byte)SectionId.Custom);
        module.Sized(names.Span);
        return module.Memory;
    }

    private void Write(WasmWriter into, byte code, SectionId id)
    {
        if (_sections[(int)id] is (> 0 and var count, { } entries))
        {
            var head = new WasmWriter();
            head.Unsigned(count);
            into.Bytes(code);
            into.Unsigned((uint)(head.Span.Length + entries.Span.Length));
            into.Bytes(head.Span);
            into.Bytes(entries.Span);
        }
    }
}
