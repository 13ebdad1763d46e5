using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Apps.Packaging;
using Waverless.Wasm.Binary;
using Waverless.Wasm.Engine;
using Waverless.Wasm.Modules;
using Waverless.Wasm.Snapshots;

namespace Waverless.Wasm.Loading;

/// <summary>Turns the checked module of one app version into a loaded app.</summary>
internal sealed class ModuleLoader(AppPackage package, WasmModule source, ModuleBinding binding)
{
    internal required WasmEngine Engine { get; init; }

    internal required ModuleCache Cache { get; init; }

    internal required WasmFeatures DisabledFeatures { get; init; }

    internal required TimeProvider Time { get; init; }

    internal required ILogger Logger { get; init; }

    /// <summary>Creates an app that owns the module and one reference to the engine.</summary>
    internal required Func<CompiledModule, ModuleBinding, LoadedWasmApp> CreateApp { get; init; }

    private bool HasSnapshot => package.Manifest.Snapshot is not null;

    /// <summary>Returns null if the module is not cached and must not be compiled.</summary>
    internal LoadedWasmApp? Load(bool canCompile)
    {
        ModuleInspector.CheckMemory(package.Manifest, source.Shape);
        var shape = HasSnapshot ? source.Shape with { IsStartedByHost = true } : source.Shape;
        var hash = ComputeHash();
        var module = Cache.Find(hash, shape);
        if (module is null && canCompile)
        {
            Validate();
            module = HasSnapshot ? TakeSnapshot() : Compile(source);
            Cache.Add(hash, module);
        }

        if (module is null)
        {
            return null;
        }

        var snapshot = HasSnapshot ? new SnapshotState(module.Metadata, binding, Time) : null;
        var bound = snapshot is null
            ? binding
            : binding with
            {
                Snapshot = snapshot,
                Initializer = null,
            };
        foreach (
            var warning in new[]
            {
                EmptyResponses.Find(package.Manifest, shape, binding.Abi),
                snapshot?.Warning,
            }
        )
        {
            if (warning is not null)
            {
                Log.DeploymentWarning(Logger, package.Manifest.Name, warning);
                bound = bound with { Warnings = bound.Warnings.Add(warning) };
            }
        }

        return Link(module, bound);
    }

    /// <summary>
    /// A snapshot also depends on what its initialization can read: the manifest and the files.
    /// </summary>
    private byte[] ComputeHash()
    {
        var inputs = HasSnapshot
            ? $"{package.ContentHash} {ManifestText.Describe(package.Manifest)}"
            : "";
        return SHA256.HashData([
            .. SHA256.HashData(source.Bytes.Span),
            (byte)DisabledFeatures,
            .. Encoding.UTF8.GetBytes(inputs),
        ]);
    }

    private void Validate()
    {
        ModuleValidator.Validate(source.Bytes.Span, DisabledFeatures);
        if (
            source.Shape.Exports.Any(export =>
                export.Name.StartsWith(ModuleEditor.Reserved, StringComparison.Ordinal)
            )
        )
        {
            throw new NotSupportedException(
                $"names that begin with '{ModuleEditor.Reserved}' are reserved; rename the export."
            );
        }
    }

    private CompiledModule Compile(WasmModule module) =>
        CompiledModule.Compile(Engine, GrowthGuard.Apply(module).Span, module.Shape);

    private CompiledModule TakeSnapshot()
    {
        var plan = new SnapshotPlan(package.Manifest, source, binding);
        var probe = new SnapshotProbe(plan);
        var app = Link(Compile(probe.Module), binding);
        try
        {
            var (initialized, state) = new Initialization(plan, probe, app, Engine).Run(Logger);
            var module = Compile(initialized);
            module.Metadata = state;
            return module;
        }
        finally
        {
            app.Free();
        }
    }

    private LoadedWasmApp Link(CompiledModule module, ModuleBinding bound)
    {
        Engine.Share();
        try
        {
            return CreateApp(module, bound);
        }
        catch
        {
            module.Dispose();
            Engine.Release();
            throw;
        }
    }
}
