using Waverless.Wasm.Binary;

namespace Waverless.Wasm.Components.Fusing;

/// <summary>A definition in the fused module.</summary>
/// <param name="Space">Kind of the definition.</param>
/// <param name="Index">Index in the fused module.</param>
/// <param name="Type">A number that is equal for equal types, apart from the limits.</param>
internal sealed record Entity(IndexKind Space, uint Index, uint Type = 0)
{
    internal uint Minimum { get; init; }

    internal long Maximum { get; init; } = long.MaxValue;

    /// <summary>Instructions that compute an immutable global. Null for other definitions.</summary>
    internal byte[]? Constant { get; init; }

    internal bool Satisfies(Entity import) =>
        (Space, Type) == (import.Space, import.Type)
        && Minimum >= import.Minimum
        && Maximum <= import.Maximum;
}

/// <summary>Thrown if a component needs the component API, which also decides whether it is valid.</summary>
internal sealed class NotFusableException(string reason) : Exception(reason);

/// <summary>One core instance, with the fused module's definition for each of its indexes.</summary>
internal sealed class FusedPart
{
    private readonly Dictionary<SectionId, ReadOnlyMemory<byte>> _sections = [];
    private readonly List<Entity>[] _spaces =
    [
        [],
        [],
        [],
        [],
        [],
        [],
        [],
        [],
    ];

    internal FusedPart(ReadOnlyMemory<byte> module)
    {
        var reader = new WasmReader(module.Span);
        Require(reader.ReadBytes(8).SequenceEqual(WasmModule.Header));
        var last = -1;
        while (!reader.IsAtEnd)
        {
            var id = (SectionId)reader.ReadByte();
            var content = reader.ReadSized();
            var bytes = module.Slice(reader.Position - content.Length, content.Length);
            if (id != SectionId.Custom)
            {
                Require(last < (last = Array.IndexOf(FusedSections.Order, id)));
                _sections[id] = bytes;
            }
            else if (content.StartsWith(FusedSections.NameSection))
            {
                _sections[id] = bytes[FusedSections.NameSection.Length..];
            }
        }
    }

    internal delegate void EntryReader(ref WasmReader reader);

    internal Dictionary<string, Entity> Exports { get; } = new(StringComparer.Ordinal);

    internal List<Entity> this[IndexKind space] => _spaces[(int)space];

    internal static void Require(bool condition, string reason = "a module is not valid")
    {
        if (!condition)
        {
            throw new NotFusableException(reason);
        }
    }

    /// <summary>Reads a value type that contains no type index.</summary>
    internal static byte ReadValueType(ref WasmReader reader)
    {
        var type = reader.ReadByte();
        Require(type is (>= 0x7b and <= 0x7f) or 0x70 or 0x6f or 0x69, "it uses typed references");
        return type;
    }

    /// <summary>Returns the content of a section. Empty if the module has no such section.</summary>
    internal WasmReader Open(SectionId id) => new(_sections.GetValueOrDefault(id).Span);

    internal uint CountOf(SectionId id) => _sections.ContainsKey(id) ? Open(id).ReadU32() : 0;

    internal void ForEach(SectionId id, EntryReader read)
    {
        Require(CountOf(id) <= WasmModule.ItemsMax);
        var reader = Open(id);
        for (var count = _sections.ContainsKey(id) ? reader.ReadU32() : 0; count > 0; count--)
        {
            read(ref reader);
        }

        Require(reader.IsAtEnd);
    }

    internal Entity At(IndexKind space, long index)
    {
        Require((ulong)index < (ulong)this[space].Count);
        return this[space][(int)index];
    }

    /// <summary>Reads the type of an import or a definition.</summary>
    internal Entity ReadType(IndexKind space, ref WasmReader reader)
    {
        Require(space < IndexKind.Tag || (space == IndexKind.Tag && reader.ReadByte() == 0));
        if (space is IndexKind.Function or IndexKind.Tag)
        {
            return new Entity(space, 0, At(IndexKind.Type, reader.ReadU32()).Index);
        }

        var type = space == IndexKind.Memory ? 0U : ReadValueType(ref reader);
        var flags = reader.ReadByte();
        Require(flags <= 1, "it uses 64-bit or shared definitions");
        return space == IndexKind.Global
            ? new Entity(space, 0, (type << 1) | flags)
            : new Entity(space, 0, type)
            {
                Minimum = reader.ReadU32(),
                Maximum = flags == 0 ? long.MaxValue : reader.ReadU32(),
            };
    }
}
