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
internal sealed class ModuleLoader(AppPackage package, CheckedGuest guest)
{
    internal required WasmEngine Engine { get; init; }

    internal required ModuleCache Cache { get; init; }

    internal required WasmFeatures DisabledFeatures { get; init; }

    internal required TimeProvider Time { get; init; }

    internal CancellationToken Cancellation { get; init; }

    internal required ILogger Logger { get; init; }

    /// <summary>Creates an app that owns the module and one reference to the engine.</summary>
    internal required Func<CompiledModule, ModuleBinding, LoadedWasmApp> CreateApp { get; init; }

    private bool HasSnapshot => package.Manifest.Snapshot is not null;

    /// <summary>Returns null if the module is not cached and must not be compiled.</summary>
    internal LoadedWasmApp? Load(bool canCompile)
    {
        ModuleInspector.CheckMemory(package.Manifest, guest.Shape);
        var shape = HasSnapshot ? guest.Shape with { IsStartedByHost = true } : guest.Shape;
        var hash = ComputeHash();
        var module = Cache.Find(hash, shape);
        if (module is null && canCompile)
        {
            module = Build();
            Cache.Add(hash, module);
        }

        if (module is null)
        {
            return null;
        }

        var snapshot = HasSnapshot ? new SnapshotState(module.Metadata, guest.Binding, Time) : null;
        var bound = snapshot is null
            ? guest.Binding
            : guest.Binding with
            {
                Snapshot = snapshot,
                Initializer = null,
            };
        foreach (
            var warning in new[]
            {
                EmptyResponses.Find(package.Manifest, shape, guest.Binding.Abi),
                snapshot?.Warning,
            }
        )
        {
            if (warning is not null)
            {
                bound = bound with { Warnings = bound.Warnings.Add(warning) };
            }
        }

        foreach (var warning in bound.Warnings)
        {
            Log.DeploymentWarning(Logger, package.Manifest.Name, warning);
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
            .. SHA256.HashData(guest.Bytes.Span),
            (byte)DisabledFeatures,
            .. Encoding.UTF8.GetBytes(inputs),
        ]);
    }

    private CompiledModule Build()
    {
        if (guest.Module is not { } source)
        {
            return CompiledModule.Compile(Engine, guest.Bytes.Span, guest.Shape);
        }

        Validate();
        return HasSnapshot ? TakeSnapshot(source) : Compile(source);
    }

    private void Validate()
    {
        ModuleValidator.Validate(guest.Bytes.Span, DisabledFeatures);
        if (
            guest.Shape.Exports.Any(export =>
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

    private CompiledModule TakeSnapshot(WasmModule source)
    {
        // A large guest continues after its caller has left, so that a retry finds it in the cache.
        var ct =
            package.Files[WasmFunctionRuntime.Artifact].Length < Compiling.CompileQueue.LargeBytes
                ? Cancellation
                : default;
        var plan = new SnapshotPlan(package.Manifest, source, guest.Binding);
        var probe = new SnapshotProbe(plan);
        var app = Link(Compile(probe.Module), guest.Binding);
        try
        {
            var (initialized, state) = new Initialization(plan, probe, app, Engine).Run(Logger, ct);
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
