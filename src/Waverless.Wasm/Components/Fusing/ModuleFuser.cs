using System.Globalization;
using System.Text;
using Waverless.Wasm.Binary;
using Waverless.Wasm.Components.Canonical;
using Waverless.Wasm.Components.Parsing;
using Waverless.Wasm.Engine;
using Waverless.Wasm.Loading;

namespace Waverless.Wasm.Components.Fusing;

/// <summary>A function that the fused module imports.</summary>
/// <param name="Name">Name in the module <see cref="ModuleFuser.ImportModule"/>.</param>
/// <param name="Source">The <c>canon</c> definition, such as a <see cref="LoweredFunction"/>.</param>
/// <param name="Signature">Core signature, such as <c>ii:i</c>.</param>
internal sealed record FusedImport(string Name, object Source, string Signature);

/// <summary>Links the core instances of a component statically into one module.</summary>
/// <remarks>
/// The main module, shims, adapters and libraries keep their code and their wiring. Nothing is recognized by
/// its name, so the module behaves like the component.
/// </remarks>
internal sealed class ModuleFuser : ICoreExports
{
    internal const string ImportModule = "component";

    private const int SegmentsAccepted = 100_000;

    // Each instance gets a copy of its module's code, whereas the component API compiles a module once.
    private const int RepeatedBytesAccepted = 64 << 10;

    // An asynchronous component has no other way to run.
    private const int AsyncRepeatedBytesAccepted = 16 << 20;

    private readonly FusedSections _fused = new();
    private readonly Dictionary<CoreInstance, FusedPart> _parts = [];
    private readonly Dictionary<object, Entity> _imports = [];
    private readonly Dictionary<(IndexKind, uint), FusedExport> _exports = [];
    private readonly OrderedDictionary<IndexSpaces, WasmWriter> _initializers = [];
    private readonly bool _isAsync;

    /// <param name="graph">The component.</param>
    /// <param name="isOutline">Omits code, data and names, which a cached module does not need.</param>
    /// <exception cref="NotFusableException">The component has another shape.</exception>
    internal ModuleFuser(ComponentGraph graph, bool isOutline)
    {
        _isAsync = graph.IsAsync;
        var instances = StubComponents.Remove(graph);
        var modules = instances.ConvertAll(instance => instance.Module);
        FusedPart.Require(
            modules.Sum(module => module.Length) - modules.Distinct().Sum(module => module.Length)
                <= (_isAsync ? AsyncRepeatedBytesAccepted : RepeatedBytesAccepted),
            "it has several instances of a large module"
        );

        // Imported functions have the lowest indexes, so all of them are numbered first.
        foreach (var instance in instances)
        {
            var part = _parts[instance] = new FusedPart(instance.Module);
            part.ForEach(
                SectionId.Type,
                (ref WasmReader reader) => part[IndexKind.Type].Add(ReadType(ref reader))
            );
            ForEachImport(instance, AddImport);
        }

        foreach (var (number, instance) in instances.Index())
        {
            ForEachImport(
                instance,
                (source, type) => _parts[instance][type.Space].Add(Resolve(source, type))
            );
            if (_isAsync)
            {
                // Parts share no memory or table, so a start function defers only its own part's segments.
                _initializers.TryAdd(instance.Scope, new());
                _fused.Initializer = _initializers[instance.Scope];
            }

            new PartCopier(_parts[instance], _fused, isOutline).Copy(number);
        }

        FusedPart.Require(
            _isAsync || _fused.CountOf(IndexKind.Memory) <= 1,
            "it has several memories"
        );
        FusedPart.Require(
            _fused.CountOf(IndexKind.Table) <= WasmEngine.TablesMax,
            "it has many tables"
        );
        FusedPart.Require(
            _fused.CountOf(IndexKind.Data) <= SegmentsAccepted
                && _fused.CountOf(IndexKind.Element) < SegmentsAccepted,
            "it has many segments"
        );
    }

    internal List<FusedImport> Imports { get; } = [];

    internal int ExportCount => _exports.Count;

    internal int MemoryCount => (int)_fused.CountOf(IndexKind.Memory);

    public FusedExport? Export(CoreExport? function, string signature)
    {
        if (function is null)
        {
            return null;
        }

        var entity = Resolve(
            function,
            new Entity(IndexKind.Function, 0, _fused.TypeOf(signature).Index)
        );
        FusedPart.Require(_isAsync || entity.Index >= Imports.Count, "it exports an import");
        return Export(entity);
    }

    /// <summary>Returns whether a function belongs to a stub, which the module omits.</summary>
    internal bool IsOfStub(CoreExport function) => !_parts.ContainsKey(function.Instance);

    /// <summary>Exports a memory. Null if <paramref name="memory"/> is null.</summary>
    internal FusedExport? ExportMemory(CoreExport? memory) =>
        memory is null ? null : Export(Resolve(memory, new Entity(IndexKind.Memory, 0)));

    /// <summary>Exports the start functions of each part of an asynchronous component, in order.</summary>
    internal List<(IndexSpaces Scope, FusedExport Start)> ExportInitializers()
    {
        _fused.Initializer = new();
        return
        [
            .. _initializers
                .Where(part => !part.Value.Span.IsEmpty)
                .Select(part => (part.Key, Export(AddFunction(part.Value)))),
        ];
    }

    public bool IsMemory(CoreExport? item) =>
        item is not null && Find(item)?.Space == IndexKind.Memory;

    internal ReadOnlyMemory<byte> Finish()
    {
        if (_fused.CountOf(IndexKind.Memory) > 0)
        {
            _fused.Export(ModuleInspector.MemoryExport, new Entity(IndexKind.Memory, 0));
        }

        if (!_fused.Initializer.Span.IsEmpty)
        {
            _fused.Export(ModuleInspector.InitializeExport, AddFunction(_fused.Initializer));
        }

        return _fused.Finish();
    }

    private FusedExport Export(Entity entity)
    {
        if (!_exports.TryGetValue((entity.Space, entity.Index), out var export))
        {
            var name = _exports.Count.ToString(CultureInfo.InvariantCulture);
            _fused.Export(name, entity);
            export = new FusedExport(_exports.Count, Encoding.UTF8.GetBytes(name));
            _exports.Add((entity.Space, entity.Index), export);
        }

        return export;
    }

    private Entity AddFunction(WasmWriter code)
    {
        _fused.Add(SectionId.Function).Unsigned(_fused.TypeOf(":").Index);
        _fused.Add(SectionId.Code).Sized([0, .. code.Span, (byte)Opcode.End]);
        return new Entity(IndexKind.Function, _fused.NextIndex(IndexKind.Function));
    }

    private Entity ReadType(ref WasmReader reader)
    {
        FusedPart.Require(reader.ReadByte() == 0x60, "it uses garbage-collected types");
        return _fused.TypeOf($"{ReadList(ref reader)}:{ReadList(ref reader)}");

        static string ReadList(ref WasmReader reader)
        {
            var letters = new StringBuilder();
            for (var count = reader.ReadU32(); count > 0; count--)
            {
                letters.Append(FusedSections.LetterOf(FusedPart.ReadValueType(ref reader)));
            }

            return letters.ToString();
        }
    }

    private void ForEachImport(CoreInstance instance, Action<object?, Entity> use)
    {
        var part = _parts[instance];
        part.ForEach(
            SectionId.Import,
            (ref WasmReader reader) =>
                use(
                    instance.FindImport(reader.ReadName(), reader.ReadName()),
                    part.ReadType((IndexKind)reader.ReadByte(), ref reader)
                )
        );
    }

    private void AddImport(object? source, Entity type)
    {
        if (
            source is not (LoweredFunction or ResourceFunction or BuiltInFunction)
            || _imports.ContainsKey(source)
        )
        {
            return;
        }

        FusedPart.Require(
            type.Space == IndexKind.Function && Ascii.IsValid(_fused.Signatures[(int)type.Type])
        );
        var name = Imports.Count.ToString(CultureInfo.InvariantCulture);
        Imports.Add(new FusedImport(name, source, _fused.Signatures[(int)type.Type]));
        _imports[source] = type with { Index = _fused.NextIndex(IndexKind.Function) };
        var entry = _fused.Add(SectionId.Import);
        entry.Name(ImportModule);
        entry.Name(name);
        entry.Bytes((byte)IndexKind.Function);
        entry.Unsigned(type.Type);
    }

    private Entity? Find(object source) =>
        source is CoreExport export
            ? _parts.GetValueOrDefault(export.Instance)?.Exports.GetValueOrDefault(export.Name)
            : _imports.GetValueOrDefault(source);

    private Entity Resolve(object? source, Entity type) =>
        source is not null && Find(source) is { } entity && entity.Satisfies(type)
            ? entity
            : throw new NotFusableException("the types of its modules do not agree");
}
