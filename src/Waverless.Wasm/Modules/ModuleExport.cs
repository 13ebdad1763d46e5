using Waverless.Wasm.Native;

namespace Waverless.Wasm.Modules;

/// <summary>An export of a module.</summary>
/// <param name="Name">Name of the export.</param>
/// <param name="Kind">Kind of the export.</param>
/// <param name="Signature">Signature of a function. Null for other kinds.</param>
/// <param name="Index">Index among the items of its kind.</param>
internal sealed record ModuleExport(
    string Name,
    ExternTypeKind Kind,
    FunctionSignature? Signature,
    int Index
);
