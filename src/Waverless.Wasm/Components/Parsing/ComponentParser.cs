using System.Diagnostics.CodeAnalysis;
using Waverless.Wasm.Binary;
using Waverless.Wasm.Modules;

namespace Waverless.Wasm.Components.Parsing;

/// <summary>Reads a component and follows its instantiation, without running any code.</summary>
/// <remarks>
/// The parser also protects Wasmtime, which ends the process on some features that its C API lacks, and
/// expands nested components without a bound. Wasmtime therefore gets only bytes that were accepted here.
/// </remarks>
internal sealed class ComponentParser
{
    /// <summary>Maximum nesting of components and of types.</summary>
    internal const int DepthMax = 32;

    /// <summary>Maximum number of definitions, counted for each instance of a nested component.</summary>
    internal const int DefinitionsMax = 500_000;

    /// <summary>Maximum number of instances of core modules.</summary>
    internal const int CoreInstancesMax = 256;

    /// <summary>Maximum number of instances of nested components.</summary>
    internal const int InstancesMax = 1_000;

    /// <summary>Maximum number of parts of all types, counted for each use of a type.</summary>
    internal const int TypePartsMax = 5_000_000;

    /// <summary>Maximum number of functions through which the parts call each other.</summary>
    internal const int AdaptersMax = 4_096;

    /// <summary>Maximum length of the name of an import or export.</summary>
    internal const int NameCharsMax = 512;

    internal const byte ModuleSection = 1;
    internal const byte ComponentSection = 4;

    private readonly ComponentGraph _graph = new();
    private readonly HashSet<ReadOnlyMemory<byte>> _defined = [];
    private readonly HashSet<ReadOnlyMemory<byte>> _instantiated = [];
    private long _definitions;
    private long _bytes;
    private long _parts;
    private int _instances;

    private ComponentParser() { }

    internal static ReadOnlySpan<byte> Header => "\0asm\r\0\u0001\0"u8;

    /// <summary>The interfaces of the worlds that have been read. Null in a component.</summary>
    internal List<(string, ItemSet)>? Worlds { get; private init; }

    /// <exception cref="InvalidDataException">The component is malformed.</exception>
    /// <exception cref="NotSupportedException">The component exceeds a limit, or WASI 0.3.</exception>
    internal static ComponentGraph Parse(ReadOnlyMemory<byte> component)
    {
        var parser = new ComponentParser();
        parser._graph.Exports = parser.Instantiate(
            new Definition(Sort.Component, component, null),
            null,
            null
        );
        return parser._defined.IsSubsetOf(parser._instantiated) ? parser._graph : throw OpenParts();
    }

    /// <summary>Returns the interfaces that wit-bindgen describes in a module's custom sections.</summary>
    internal static List<(string Name, ItemSet Members)> ParseWorlds(WasmModule module)
    {
        var parser = new ComponentParser { Worlds = [] };
        foreach (var section in module.Sections.Where(section => section.Id == SectionId.Custom))
        {
            var reader = module.Open(section);
            if (!reader.ReadSized().StartsWith("component-type"u8))
            {
                continue;
            }

            // Version 3 begins with the encoding of strings and the world's name. Version 4 has a section.
            var isThird = reader.TryRead(3);
            var isUtf8 = !isThird || reader.ReadByte() == 0;
            if (isThird)
            {
                reader.ReadSized();
            }

            var bytes = module.Bytes[reader.Position..section.End];
            if (!isUtf8 || (!isThird && bytes.Span.IndexOf("wit-component-encoding\u0004\0"u8) < 0))
            {
                throw new NotSupportedException(
                    "its 'component-type' section has an unknown version, or strings that are not UTF-8. "
                        + "Wrap it with 'jco new app.wasm --wasi-reactor -o app.wasm'."
                );
            }

            parser.Instantiate(new Definition(Sort.Component, bytes, null), null, null);
        }

        return parser.Worlds;
    }

    internal static void Limit(long count, int limit, string what)
    {
        if (count > limit)
        {
            throw new NotSupportedException($"it has more than {limit} {what}.");
        }
    }

    internal static void LimitName(string name) =>
        Limit(name.Length, NameCharsMax, "characters in one name");

    internal static void Expect(ref WasmReader reader, byte expected, string what)
    {
        if (reader.ReadByte() is var code && code != expected)
        {
            throw Unknown(what, code);
        }
    }

    internal static InvalidDataException Unknown(string what, int code) =>
        new($"unknown {what} 0x{code:x2}");

    internal static NotSupportedException OpenParts() =>
        new(
            "it declares modules or components that it does not instantiate itself, as a WIT package or an "
                + "unfinished composition does. Deploy a complete component."
        );

    internal int ReadCount(ref WasmReader reader)
    {
        var count = reader.ReadU32();
        Count(count);
        return (int)count;
    }

    internal void Add(ItemSet items, string name, object item)
    {
        // A component that leaves its parent could nest deeper than its instances do.
        if (item is Definition)
        {
            throw OpenParts();
        }

        Count(1);
        items.Parts += CountUse(item) + CountUse(name);
        if (!items.TryAdd(name, item))
        {
            throw new InvalidDataException("two imports, exports or arguments have the same name");
        }
    }

    /// <summary>Adds a function or type to an interface.</summary>
    internal void AddMember(ItemSet items, string name, object item) =>
        Add(
            items,
            name,
            item is ItemSet or InstanceType
                ? throw new NotSupportedException("it nests interfaces, which WASI does not allow.")
                : item
        );

    /// <summary>Counts and returns the parts of an item's type, which Wasmtime visits at each use.</summary>
    internal long CountUse(object item)
    {
        var parts = item switch
        {
            string name => GuestType.PartsOf(name),
            GuestType type => type.Parts,
            GuestSignature signature => signature.Parts,
            ImportedFunction function => function.Signature.Parts,
            LiftedFunction function => function.Signature.Parts,
            InstanceType type => type.Exports.Parts,
            ItemSet items => items.Parts,
            _ => 1,
        };
        Limit(_parts += parts, TypePartsMax, "parts when its types are expanded");
        return parts;
    }

    internal void Count(long count) => Limit(_definitions += count, DefinitionsMax, "definitions");

    private void CountBytes(int count) =>
        Limit(_bytes += count, WasmBinary.BytesMax, "bytes when its instances are expanded");

    private ItemSet Instantiate(Definition component, ItemSet? arguments, Frame? parent)
    {
        var depth = parent?.Depth + 1 ?? 0;
        Limit(depth, DepthMax, "levels of nesting");
        Limit(_instances++, InstancesMax, "instances of components");
        _instantiated.Add(component.Bytes);
        var reader = new WasmReader(component.Bytes.Span);
        if (!reader.ReadBytes(8).SequenceEqual(Header))
        {
            throw new InvalidDataException("its binary format is not version 13");
        }

        var spaces = new IndexSpaces(component.Outer);
        var frame = new Frame(spaces, arguments, [], depth);
        while (!reader.IsAtEnd)
        {
            Count(1);
            var id = reader.ReadByte();
            var length = reader.ReadSized().Length;
            var bytes = component.Bytes.Slice(reader.Position - length, length);
            if (id is ModuleSection or ComponentSection)
            {
                var sort = id == ModuleSection ? Sort.CoreModule : Sort.Component;
                frame.Scope.Add(sort, new Definition(sort, bytes, frame.Scope));
                _defined.Add(id == ComponentSection ? bytes : component.Bytes);
            }
            else if (id != 0)
            {
                ReadSection(id, bytes.Span, frame);
            }
        }

        return frame.Exports;
    }

    private void ReadSection(byte id, ReadOnlySpan<byte> bytes, Frame frame)
    {
        if (id is not (2 or (>= 5 and <= 8) or 10 or 11))
        {
            // Only the built-ins for threads refer to the type of a core function.
            throw (id, bytes is [_, 0x60, ..]) switch
            {
                (3, true) => CanonicalParser.Threads("thread.new-indirect"),
                (3, false) => OpenParts(),
                _ => Unknown("section", id),
            };
        }

        CountBytes(bytes.Length);
        var reader = new WasmReader(bytes);
        var types = new TypeParser(this, frame.Scope, 0);
        for (var count = ReadCount(ref reader); count > 0; count--)
        {
            switch (id)
            {
                case 2:
                    frame.Scope.Add(Sort.CoreInstance, ReadCoreInstance(ref reader, frame.Scope));
                    break;
                case 5:
                    frame.Scope.Add(Sort.Instance, ReadInstance(ref reader, frame));
                    break;
                case 6:
                    frame.Scope.ReadAlias(ref reader);
                    break;
                case 7:
                    frame.Scope.Add(Sort.Type, types.ReadDefinition(ref reader));
                    break;
                case 8:
                    new CanonicalParser(this, _graph, frame.Scope).Read(ref reader);
                    break;
                case 10:
                    ReadImport(ref reader, frame, types);
                    break;
                default:
                    ReadExport(ref reader, frame, types);
                    break;
            }
        }

        if (!reader.IsAtEnd)
        {
            throw new InvalidDataException($"section {id} is longer than its content");
        }
    }

    [SuppressMessage("Performance", "CA1859", Justification = "Returns either of two types.")]
    private object ReadCoreInstance(ref WasmReader reader, IndexSpaces scope)
    {
        var module = TypeParser.ReadPresence(ref reader)
            ? null
            : scope.Get<Definition>(Sort.CoreModule, reader.ReadU32());
        ItemSet items = [];
        for (var count = ReadCount(ref reader); count > 0; count--)
        {
            Add(
                items,
                reader.ReadName(),
                scope.Read(IndexSpaces.ReadCoreSort(ref reader), ref reader)
            );
        }

        if (module is null)
        {
            return items;
        }

        CountBytes(module.Bytes.Length);
        _graph.Instances.Add(new CoreInstance(module.Bytes, items, scope));
        Limit(_graph.Instances.Count, CoreInstancesMax, "core instances");
        return _graph.Instances[^1];
    }

    private ItemSet ReadInstance(ref WasmReader reader, Frame frame)
    {
        var scope = frame.Scope;
        var component = TypeParser.ReadPresence(ref reader)
            ? null
            : scope.Get<Definition>(Sort.Component, reader.ReadU32());
        ItemSet items = [];
        for (var count = ReadCount(ref reader); count > 0; count--)
        {
            var name = component is null
                ? TypeParser.ReadExternName(ref reader)
                : reader.ReadName();
            var item = scope.Read(IndexSpaces.ReadSort(ref reader), ref reader);
            if (component is null)
            {
                AddMember(items, name, item);
            }
            else
            {
                Add(items, name, item);
            }
        }

        return component is null ? items : Instantiate(component, items, frame);
    }

    private void ReadImport(ref WasmReader reader, Frame frame, TypeParser types)
    {
        var name = TypeParser.ReadExternName(ref reader);
        var item = types.ReadExtern(ref reader, out var sort);
        if (frame.Arguments is null)
        {
            Add(_graph.Imports, name, item);
        }
        else if (!frame.Arguments.TryGetValue(name, out item))
        {
            throw new InvalidDataException($"a nested component gets no argument '{name}'");
        }

        frame.Scope.Add(sort, item);
    }

    private void ReadExport(ref WasmReader reader, Frame frame, TypeParser types)
    {
        var name = TypeParser.ReadExternName(ref reader);
        var sort = IndexSpaces.ReadSort(ref reader);
        var item = sort is Sort.Function or Sort.Type or Sort.Instance
            ? frame.Scope.Read(sort, ref reader)
            : throw OpenParts();
        if (TypeParser.ReadPresence(ref reader))
        {
            types.ReadExtern(ref reader, out _);
        }

        frame.Scope.Add(sort, item);
        Add(frame.Exports, name, item);
    }

    /// <summary>A component during its instantiation. The outermost has no arguments.</summary>
    private sealed record Frame(IndexSpaces Scope, ItemSet? Arguments, ItemSet Exports, int Depth);
}
