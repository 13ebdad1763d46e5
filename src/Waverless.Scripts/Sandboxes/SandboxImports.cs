using Waverless.Invocations;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Modules;
using Waverless.Wasm.Native;

namespace Waverless.Scripts.Sandboxes;

/// <summary>Implements an import. The results replace the arguments, which are untrusted.</summary>
internal delegate void SandboxImport(Sandbox sandbox, Span<RawValue> values);

/// <summary>The functions that an engine can call. Starts with those of <see cref="SandboxWasi"/>.</summary>
internal sealed class SandboxImports
{
    private readonly Dictionary<
        (string Module, string Name),
        (FunctionSignature Signature, SandboxImport Run)
    > _functions = [];

    public SandboxImports() => SandboxWasi.AddTo(this);

    /// <summary>Supplies imports that were not added. The remaining ones trap when called.</summary>
    public Func<ModuleImport, SandboxImport?>? Fallback { get; set; }

    /// <summary>Adds or replaces a function, with a signature such as <c>iI:F</c>.</summary>
    public SandboxImports Add(string module, string name, string signature, SandboxImport run)
    {
        _functions[(module, name)] = (FunctionSignature.Parse(signature), run);
        return this;
    }

    public SandboxImport Resolve(ModuleImport import)
    {
        if (!_functions.TryGetValue((import.Module, import.Name), out var function))
        {
            return Fallback?.Invoke(import)
                ?? (
                    (sandbox, _) => throw Abort(sandbox, $"called {import}, which is not available")
                );
        }

        return function.Signature == import.Signature
            ? function.Run
            : throw new InvalidOperationException(
                $"The import {import} is {import.Signature}, but was declared as {function.Signature}."
            );
    }

    /// <summary>Returns the failure of an engine that gives up, which it also does without memory.</summary>
    public static GuestFaultException Abort(Sandbox sandbox, string what) =>
        sandbox.WasGrowthRefused
            ? sandbox.Settings.OutOfMemory()
            : new(InvocationStatus.Trapped, $"The script's engine has {what}.");
}
