using Waverless.Wasm.Binary;
using Waverless.Wasm.Components.Parsing;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Components.Fusing;

/// <summary>Finds nested components that do nothing at instantiation, and trap at every call.</summary>
/// <remarks>Tools such as componentize-qjs compose a component with a stub to remove an import.</remarks>
internal sealed class StubComponents
{
    private const string Composed = "it is composed of several components";

    // For each exported function, whether it traps. The others are empty.
    private readonly Dictionary<CoreExport, bool> _traps = [];

    /// <summary>Returns the core instances outside of stubs.</summary>
    /// <exception cref="NotFusableException">A 0.2 component calls a part that is no stub.</exception>
    internal static List<CoreInstance> Remove(ComponentGraph graph)
    {
        var called = graph.Callees.Select(callee => callee.Instance.Scope).ToHashSet();
        try
        {
            var stubs = new StubComponents();
            graph.Instances.FindAll(instance => called.Contains(instance.Scope)).ForEach(stubs.Add);
            FusedPart.Require(graph.Callees.TrueForAll(stubs.Traps), Composed);
        }
        catch (NotFusableException) when (graph.IsAsync)
        {
            return graph.Instances;
        }

        return graph.Instances.FindAll(instance => !called.Contains(instance.Scope));
    }

    private bool Traps(object? function) =>
        function is CoreExport export && _traps.TryGetValue(export, out var traps)
            ? traps
            : throw new NotFusableException(Composed);

    private void Add(CoreInstance instance)
    {
        var module = WasmModule.Read(instance.Module);
        FusedPart.Require(
            !module.Sections.Exists(section =>
                section.Id
                    is SectionId.Table
                        or SectionId.Global
                        or SectionId.Element
                        or SectionId.Data
            ),
            Composed
        );
        var traps = module
            .Shape.Imports.Select(import => Traps(instance.FindImport(import.Module, import.Name)))
            .ToList();
        var code = module.Open(SectionId.Code);
        for (var count = code.ReadCount(); count > 0; count--)
        {
            traps.Add(
                code.ReadSized() switch
                {
                    [0, (byte)Opcode.Unreachable, (byte)Opcode.End] => true,
                    [0, (byte)Opcode.End] => false,
                    _ => throw new NotFusableException(Composed),
                }
            );
        }

        FusedPart.Require(traps.Count == module.Functions.Count);
        FusedPart.Require(module.Start is not { } start || !traps[start], Composed);
        foreach (
            var export in module.Shape.Exports.Where(export =>
                export.Kind == ExternTypeKind.Function
            )
        )
        {
            _traps[new(instance, export.Name)] = traps[export.Index];
        }
    }
}
