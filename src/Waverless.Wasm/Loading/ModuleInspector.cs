using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Wasm.Host;
using Waverless.Wasm.Modules;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Loading;

/// <summary>
/// Compares a module with its manifest at deployment. It finds and reports every problem that would
/// make an invocation fail before the guest's own code runs.
/// </summary>
internal sealed class ModuleInspector
{
    internal const string StartExport = "_start";
    internal const string InitializeExport = "_initialize";
    internal const string MemoryExport = "memory";
    internal const string AllocateExport = "allocate";

    private static readonly FunctionSignature VoidSignature = FunctionSignature.Parse(":");
    private static readonly FunctionSignature AllocateSignature = FunctionSignature.Parse("i:i");
    private static readonly FunctionSignature MainSignature = FunctionSignature.Parse(":i");
    private static readonly FunctionSignature MainWithArgsSignature = FunctionSignature.Parse(
        "ii:i"
    );
    private static readonly FunctionSignature PayloadSignature = FunctionSignature.Parse("ii:");

    private readonly AppManifest _manifest;
    private readonly ModuleShape _shape;
    private readonly bool _isRestored;
    private readonly List<string> _reasons = [];
    private AppRejectionCode? _code;

    private ModuleInspector(AppManifest manifest, ModuleShape shape, bool isRestored)
    {
        _manifest = manifest;
        _shape = shape;
        _isRestored = isRestored;
    }

    /// <summary>Determines how to call a module.</summary>
    /// <param name="manifest">Manifest of the app.</param>
    /// <param name="shape">Imports and exports of the module.</param>
    /// <param name="isRestored">Whether to accept settings that have no effect.</param>
    /// <exception cref="AppRejectedException">
    /// The module cannot run. The message lists every reason.
    /// </exception>
    internal static ModuleBinding Inspect(
        AppManifest manifest,
        ModuleShape shape,
        bool isRestored = false
    )
    {
        var inspector = new ModuleInspector(manifest, shape, isRestored);
        var binding = inspector.Inspect();
        return inspector._code is { } code
            ? throw new AppRejectedException(manifest.Name, code, inspector._reasons)
            : binding;
    }

    /// <summary>Checks that the initial memories of a module or fused component fit every function.</summary>
    /// <exception cref="AppRejectedException">A function's limit is too small.</exception>
    internal static void CheckMemory(AppManifest manifest, ModuleShape shape)
    {
        var function = manifest.Functions.MinBy(function => function.Limits.Memory)!;
        var (memory, heap) = GuestMemoryBudget.Of(shape.Heap, function.Limits.Memory);
        if (shape.MemoryBytes > memory)
        {
            var reason =
                $"Its memory starts with {shape.MemoryBytes} bytes, but the function "
                + $"'{function.Name}' is limited to {function.Limits.Memory} bytes (limits: memory)"
                + (heap == 0 ? "." : $", of which {heap} are reserved for objects and exceptions.");
            throw new AppRejectedException(manifest.Name, AppRejectionCode.LimitExceeded, [reason]);
        }
    }

    private ModuleBinding Inspect()
    {
        // The exports of a module for another host would only add more reasons.
        if (ImportCheck.FindProblems(_shape) is [_, ..] problems)
        {
            throw new AppRejectedException(
                _manifest.Name,
                AppRejectionCode.ImportMissing,
                problems
            );
        }

        var abi = FindAbi();
        var functions =
            abi == GuestAbi.Command
                ? _manifest.Functions.Select(BindCommand)
                : _manifest.Functions.Select(BindFunction);
        ImmutableArray<FunctionBinding> bound = [.. functions.OfType<FunctionBinding>()];
        InspectMemory(mustExport: abi == GuestAbi.Original);
        if (abi == GuestAbi.Original && bound.Any(function => function.TakesPayload))
        {
            Expect(AllocateExport, AllocateSignature, "the node needs it to pass payloads");
        }

        var initializer = abi == GuestAbi.Original ? FindInitializer() : null;
        return new ModuleBinding(abi, initializer, bound);
    }

    /// <summary>
    /// Returns the export that initializes an instance, or null if there is none.
    /// </summary>
    /// <remarks>
    /// WASI reactors use <c>_initialize</c>. TinyGo, AssemblyScript (<c>--exportStart</c>) and C
    /// programs with additional exports use <c>_start</c>. However, <c>_start</c> may call
    /// <c>main</c>. If <c>main</c> is a function of the app, the node skips <c>_start</c>, so that
    /// <c>main</c> does not run twice.
    /// </remarks>
    private string? FindInitializer()
    {
        if (_shape.FindFunction(InitializeExport) is not null)
        {
            Expect(
                InitializeExport,
                VoidSignature,
                "the node calls it to initialize a WASI reactor"
            );
            return InitializeExport;
        }

        var hasMain = _manifest.Functions.Any(function =>
            _shape.FindFunction(function.Name) is { } export && IsMain(export)
        );
        return
            !hasMain && _shape.FindFunction(StartExport)?.Signature?.Equals(VoidSignature) == true
            ? StartExport
            : null;
    }

    /// <summary>
    /// Determines the module's calling convention. A module is a WASI command if it exports
    /// <c>_start</c> and exports none of the functions in the manifest. This check ignores the export
    /// <c>main</c> if that export is the program's entry point.
    /// </summary>
    private GuestAbi FindAbi() =>
        _shape.FindFunction(StartExport) is not null
        && _manifest.Functions.All(function =>
            _shape.FindFunction(function.Name) is not { } export || IsEntryPoint(export)
        )
            ? GuestAbi.Command
            : GuestAbi.Original;

    /// <summary>
    /// Returns whether an export is a program's entry point rather than a function of the app.
    /// </summary>
    /// <remarks>
    /// Only <c>main</c> can be an entry point, and only if the module does not export
    /// <c>allocate</c>. If <c>main</c> has no parameters, the module must also import nothing from
    /// <c>env</c>. With such imports, <c>main</c> is a function of the app: it reports its result
    /// through <c>write_result</c> instead of an exit code.
    /// </remarks>
    private bool IsEntryPoint(ModuleExport export) =>
        IsMain(export)
        && (
            export.Signature!.Equals(MainWithArgsSignature)
            || _shape.Imports.All(import => import.Module != "env")
        )
        && _shape.FindFunction(AllocateExport) is null;

    internal static bool IsMain(ModuleExport export) =>
        export is { Name: "main", Signature: { } signature }
        && (signature.Equals(MainSignature) || signature.Equals(MainWithArgsSignature));

    private FunctionBinding? BindCommand(FunctionManifest function)
    {
        Expect(StartExport, VoidSignature, "a command starts with it");
        if (function.Instance == InstanceMode.Reuse && !_isRestored)
        {
            Reject(
                AppRejectionCode.ManifestInvalid,
                $"The function '{function.Name}' has 'instance: reuse', but the module is a WASI "
                    + $"command: its '{StartExport}' runs once per instance; expected 'instance: "
                    + "fresh', or a module that exports the function itself."
            );
        }

        return new FunctionBinding(StartExport, false, 0, function.Limits.Memory);
    }

    private FunctionBinding? BindFunction(FunctionManifest function)
    {
        if (_shape.FindFunction(function.Name)?.Signature is not { } signature)
        {
            var found = string.Join(", ", ExportedFunctions());
            Reject(
                AppRejectionCode.ExportMissing,
                $"It does not export a function '{function.Name}', which the manifest declares. "
                    + $"Exported functions: {(found.Length == 0 ? "none" : found)}."
                    + (
                        _shape.FindFunction("_gmain") is null
                            ? ""
                            : " Run 'grain compile' without --use-start-section."
                    )
            );
            return null;
        }

        var takesPayload = WideImports.Fits(
            _shape,
            signature with
            {
                Results = [],
            },
            PayloadSignature
        );
        if (!takesPayload && !signature.Parameters.IsEmpty)
        {
            Reject(
                AppRejectionCode.ArtifactInvalid,
                $"Its function '{function.Name}' is {signature}; expected no parameters, or "
                    + $"{PayloadSignature} for the payload's address and length."
            );
        }

        if (signature.Results.Length > FunctionBinding.ResultsMax)
        {
            Reject(
                AppRejectionCode.ArtifactInvalid,
                $"Its function '{function.Name}' returns {signature.Results.Length} values; at "
                    + $"most {FunctionBinding.ResultsMax} are allowed."
            );
        }

        return new FunctionBinding(
            function.Name,
            takesPayload,
            signature.Results.Length,
            function.Limits.Memory
        );
    }

    private IEnumerable<string> ExportedFunctions() =>
        _shape
            .Exports.Where(export => export.Kind == ExternTypeKind.Function)
            .Select(export => ImportCheck.Shorten(export.Name))
            .Take(32);

    private void InspectMemory(bool mustExport)
    {
        if (_shape.FindMemory(MemoryExport) is null && (mustExport || _shape.Imports.Length > 0))
        {
            Reject(
                AppRejectionCode.ExportMissing,
                $"It does not export a memory named '{MemoryExport}', which is needed to pass "
                    + "payloads and results."
            );
        }
    }

    private void Expect(string name, FunctionSignature expected, string reason)
    {
        var found = _shape.FindFunction(name)?.Signature;
        if (found is null)
        {
            Reject(
                AppRejectionCode.ExportMissing,
                $"It does not export the function '{name}' {expected}; {reason}."
            );
        }
        else if (!WideImports.Fits(_shape, found, expected))
        {
            Reject(
                AppRejectionCode.ArtifactInvalid,
                $"Its function '{name}' is {found}; expected {expected}."
            );
        }
    }

    private void Reject(AppRejectionCode code, string reason)
    {
        _code ??= code;
        if (!_reasons.Contains(reason))
        {
            _reasons.Add(reason);
        }
    }
}
