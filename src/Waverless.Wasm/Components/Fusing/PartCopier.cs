using Waverless.Wasm.Binary;

namespace Waverless.Wasm.Components.Fusing;

/// <summary>Adds the definitions of a core instance with resolved imports to the fused module.</summary>
internal sealed class PartCopier(FusedPart part, FusedSections fused, bool isOutline)
{
    private readonly CodeRelocator _code = new(part, fused);
    private readonly WasmWriter _body = new();
    private readonly int _importedFunctions = part[IndexKind.Function].Count;
    private int _elements;
    private int _data;

    /// <summary>Whether an earlier start function exists, which must not see later segments.</summary>
    private bool IsDeferred => !fused.Initializer.Span.IsEmpty;

    /// <summary>Copies the instance, which has the given number in stack traces.</summary>
    internal void Copy(int number)
    {
        Define(SectionId.Function, IndexKind.Function);
        Define(SectionId.Table, IndexKind.Table);
        Define(SectionId.Memory, IndexKind.Memory);
        Define(SectionId.Tag, IndexKind.Tag);
        Define(SectionId.Global, IndexKind.Global);
        Number(SectionId.Element, IndexKind.Element);
        Number(SectionId.Data, IndexKind.Data);
        FusedPart.Require(part.CountOf(SectionId.Function) == part.CountOf(SectionId.Code));
        part.ForEach(SectionId.Export, ReadExport);
        part.ForEach(SectionId.Element, CopyElements);
        part.ForEach(SectionId.Data, CopyData);
        if (part.Open(SectionId.Start) is { IsAtEnd: false } start)
        {
            fused.Initializer.Op(Opcode.Call, part.At(IndexKind.Function, start.ReadU32()).Index);
        }

        if (!isOutline)
        {
            part.ForEach(SectionId.Code, CopyFunction);
            CopyNames(number);
        }
    }

    private void Define(SectionId id, IndexKind space) =>
        part.ForEach(id, (ref WasmReader reader) => Define(space, ref reader, fused.Add(id)));

    private void Define(IndexKind space, ref WasmReader reader, WasmWriter entry)
    {
        var before = reader;
        var entity = part.ReadType(space, ref reader) with { Index = fused.NextIndex(space) };
        if (space is IndexKind.Function or IndexKind.Tag)
        {
            entry.Bytes(space == IndexKind.Tag ? [0] : []);
            entry.Unsigned(entity.Type);
        }
        else
        {
            entry.Bytes(before.ReadBytes(reader.Position - before.Position));
        }

        if (space == IndexKind.Global)
        {
            var start = entry.Span.Length;
            _code.CopyConstant(ref reader, entry);
            var isMutable = (entity.Type & 1) != 0;
            entity = entity with { Constant = isMutable ? null : entry.Span[start..].ToArray() };
            entry.End();
        }

        part[space].Add(entity);
    }

    private void Number(SectionId id, IndexKind space)
    {
        for (var count = part.CountOf(id); count > 0; count--)
        {
            part[space].Add(new Entity(space, fused.NextIndex(space)));
        }
    }

    private void ReadExport(ref WasmReader reader)
    {
        var name = reader.ReadName();
        var space = (IndexKind)reader.ReadByte();
        FusedPart.Require(
            space <= IndexKind.Tag && part.Exports.TryAdd(name, part.At(space, reader.ReadU32()))
        );
    }

    private void CopyElements(ref WasmReader reader)
    {
        var flags = reader.ReadU32();
        FusedPart.Require(flags <= 7);
        var entry = fused.Add(SectionId.Element);
        var deferred = CopyMode(flags, IndexKind.Table, ref reader, entry);
        var hasExpressions = (flags & 4) != 0;
        entry.Bytes(
            flags switch
            {
                0 => (byte)0,
                4 => (byte)0x70,
                _ => hasExpressions ? FusedPart.ReadValueType(ref reader) : reader.ReadByte(),
            }
        );
        var count = reader.ReadU32();
        entry.Unsigned(count);
        for (var index = 0U; index < count; index++)
        {
            if (hasExpressions)
            {
                _code.CopyConstant(ref reader, entry);
                entry.End();
            }
            else
            {
                entry.Unsigned(part.At(IndexKind.Function, reader.ReadU32()).Index);
            }
        }

        Initialize(deferred, part.At(IndexKind.Element, _elements++), (int)count);
    }

    private void CopyData(ref WasmReader reader)
    {
        var flags = reader.ReadU32();
        FusedPart.Require(flags <= 2);
        var entry = fused.Add(SectionId.Data);
        var deferred = CopyMode(flags, IndexKind.Memory, ref reader, entry);
        var bytes = reader.ReadSized();
        entry.Sized(isOutline ? [] : bytes);
        Initialize(deferred, part.At(IndexKind.Data, _data++), bytes.Length);
    }

    /// <summary>Copies a segment's target and offset. Returns the target of a deferred segment.</summary>
    private Entity? CopyMode(uint flags, IndexKind space, ref WasmReader reader, WasmWriter entry)
    {
        const uint Passive = 1;
        const uint HasTarget = 2;
        if ((flags & Passive) != 0)
        {
            entry.Unsigned(flags);
            return null;
        }

        var target = part.At(space, (flags & HasTarget) == 0 ? 0 : reader.ReadU32());
        if (IsDeferred)
        {
            entry.Unsigned((flags & ~HasTarget) | Passive);
            _code.CopyConstant(ref reader, fused.Initializer);
            return target;
        }

        entry.Unsigned(flags | HasTarget);
        entry.Unsigned(target.Index);
        _code.CopyConstant(ref reader, entry);
        entry.End();
        return null;
    }

    /// <summary>Writes <c>table.init</c> or <c>memory.init</c> for a deferred segment.</summary>
    private void Initialize(Entity? target, Entity segment, int length)
    {
        if (target is null)
        {
            return;
        }

        var isData = segment.Space == IndexKind.Data;
        fused
            .Initializer.Const(0)
            .Const(length)
            .Op(isData ? Opcode.MemoryInit : Opcode.TableInit, segment.Index, target.Index)
            .Op(isData ? Opcode.DataDrop : Opcode.ElemDrop, segment.Index);
    }

    private void CopyFunction(ref WasmReader reader)
    {
        _body.Clear();
        _code.CopyFunction(reader.ReadSized(), _body);
        fused.Add(SectionId.Code).Sized(_body.Span);
    }

    /// <summary>Keeps the name of each function for stack traces, or else its original index.</summary>
    private void CopyNames(int number)
    {
        var names = ReadNames();
        for (var index = _importedFunctions; index < names.Length; index++)
        {
            fused
                .Add(SectionId.Custom)
                .Unsigned(part.At(IndexKind.Function, index).Index)
                .Name(names[index] ?? $"<function {index} of instance {number}>");
        }
    }

    private string?[] ReadNames()
    {
        var names = new string?[part[IndexKind.Function].Count];
        try
        {
            var section = part.Open(SectionId.Custom);
            while (!section.IsAtEnd)
            {
                var isOfFunctions = section.ReadByte() == 1;
                var entries = new WasmReader(section.ReadSized());
                for (var count = isOfFunctions ? entries.ReadU32() : 0; count > 0; count--)
                {
                    var (index, name) = (entries.ReadU32(), entries.ReadName());
                    if (index < names.Length)
                    {
                        names[index] = name;
                    }
                }
            }
        }
        catch (InvalidDataException)
        {
            // A malformed custom section does not make a module invalid.
        }

        return names;
    }
}
