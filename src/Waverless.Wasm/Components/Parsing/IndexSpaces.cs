using Waverless.Wasm.Binary;

namespace Waverless.Wasm.Components.Parsing;

/// <summary>Kinds of items. A core sort has its binary code, and other sorts 0x20 more.</summary>
internal enum Sort
{
    CoreFunction = 0,
    CoreMemory = 2,
    CoreTag = 4,
    CoreModule = 0x11,
    CoreInstance = 0x12,
    Function = 0x21,
    Type = 0x23,
    Component = 0x24,
    Instance = 0x25,
}

/// <summary>The numbered items of a component or an instance type.</summary>
internal sealed class IndexSpaces(IndexSpaces? outer)
{
    private readonly List<object>?[] _spaces = new List<object>?[(int)Sort.Instance + 1];

    private IndexSpaces? Outer => outer;

    internal static Sort ReadSort(ref WasmReader reader) =>
        reader.ReadByte() switch
        {
            0 => ReadCoreSort(ref reader),
            (1 or 3 or 4 or 5) and var code => (Sort)(0x20 + code),
            var code => throw ComponentParser.Unknown("sort", code),
        };

    internal static Sort ReadCoreSort(ref WasmReader reader) =>
        (Sort)reader.ReadByte() switch
        {
            (<= Sort.CoreTag or Sort.CoreModule or Sort.CoreInstance) and var sort => sort,
            var code => throw ComponentParser.Unknown("core sort", (int)code),
        };

    /// <remarks>Items in the wrong space could form chains that are too long for recursion.</remarks>
    internal void Add(Sort sort, object item)
    {
        var fits = item switch
        {
            CoreExport => sort <= Sort.CoreTag,
            LoweredFunction or ResourceFunction or BuiltInFunction => sort == Sort.CoreFunction,
            ImportedFunction or LiftedFunction => sort == Sort.Function,
            CoreInstance => sort == Sort.CoreInstance,
            ItemSet => sort is Sort.CoreInstance or Sort.Instance,
            Definition definition => sort == definition.Sort,
            _ => sort == Sort.Type,
        };
        (_spaces[(int)sort] ??= []).Add(
            fits
                ? item
                : throw new InvalidDataException($"an alias or argument is not of the kind {sort}")
        );
    }

    internal T Get<T>(Sort sort, long index) =>
        _spaces[(int)sort] is { } items
        && (ulong)index < (ulong)items.Count
        && items[(int)index] is T item
            ? item
            : throw new InvalidDataException(
                $"{sort} {index} is not defined, or is of the wrong kind"
            );

    internal object Read(Sort sort, ref WasmReader reader) => Get<object>(sort, reader.ReadU32());

    /// <summary>Reads an item that a core module must supply, so that adapters form no chains.</summary>
    internal CoreExport ReadCore(Sort sort, ref WasmReader reader) =>
        Get<CoreExport>(sort, reader.ReadU32());

    internal void ReadAlias(ref WasmReader reader)
    {
        var sort = ReadSort(ref reader);
        var target = reader.ReadByte();
        if (target == 2)
        {
            var scope = this;
            for (var levels = reader.ReadU32(); levels > 0; levels--)
            {
                scope =
                    scope.Outer ?? throw new InvalidDataException("an alias leaves the component");
            }

            Add(sort, scope.Read(sort, ref reader));
            return;
        }

        var instance =
            target < 2
                ? Read(target == 0 ? Sort.Instance : Sort.CoreInstance, ref reader)
                : throw ComponentParser.Unknown("alias", target);
        Add(
            sort,
            CoreInstance.ExportOf(instance, reader.ReadName())
                ?? throw new InvalidDataException("an alias names an export that does not exist")
        );
    }
}
