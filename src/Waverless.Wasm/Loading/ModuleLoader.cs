using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Apps.Packaging;
using Waverless.Runtime;
using Waverless.Wasm.Binary;
using Waverless.Wasm.Compiling;
using Waverless.Wasm.Engine;
using Waverless.Wasm.Modules;
using Waverless.Wasm.Snapshots;

namespace Waverless.Wasm.Loading;

/// <summary>Turns the checked module of one app version into a loaded app.</summary>
internal sealed class ModuleLoader(AppVersion version, CheckedGuest guest)
{
    internal required CompileQueue Compilations { get; init; }

    internal required ModuleCache Cache { get; init; }

    internal required WasmFeatures DisabledFeatures { get; init; }

    internal required TimeProvider Time { get; init; }

    internal CancellationToken Cancellation { get; init; }

    internal required ILogger Logger { get; init; }

    /// <summary>Creates an app that owns the module and one reference to the engine.</summary>
    internal required Func<
        CompiledModule,
        ModuleBinding,
        AppVersion,
        LoadedWasmApp
    > CreateApp { get; init; }

    private AppPackage Package => version.Package;

    private WasmEngine Engine => Cache.Engine;

    private bool IsLarge =>
        Package.Files[WasmFunctionRuntime.Artifact].Length >= CompileQueue.LargeBytes;

    private bool HasSnapshot => Package.Manifest.Snapshot is not null;

    /// <summary>Returns null if the module is not cached and must not be compiled.</summary>
    internal LoadedWasmApp? Load(bool canCompile)
    {
        ModuleInspector.CheckMemory(Package.Manifest, guest.Shape);
        CheckLimit(guest.Shape.TableElements, WasmEngine.TableElementsMax, "elements in a table");
        CheckLimit((ulong?)guest.Module?.Tables.Count, WasmEngine.TablesMax, "tables");
        CheckLimit((ulong?)guest.Module?.Memories.Count, WasmEngine.MemoriesMax, "memories");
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
                EmptyResponses.Find(Package.Manifest, shape, guest.Binding.Abi),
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
            Log.DeploymentWarning(Logger, Package.Manifest.Name, warning);
        }

        return Link(module, bound, version);
    }

    private static void CheckLimit(ulong? count, ulong limit, string items)
    {
        if (count > limit)
        {
            throw new NotSupportedException(
                $"it exceeds a limit of the node: it has {count} {items}; at most {limit} are allowed."
            );
        }
    }

    /// <summary>
    /// A snapshot also depends on what its initialization can read: the manifest and the files.
    /// </summary>
    private byte[] ComputeHash()
    {
        var inputs = HasSnapshot
            ? $"{Package.ContentHash} {ManifestText.Describe(Package.Manifest)}"
            : "";
        return SHA256.HashData([
            .. SHA256.HashData(guest.Bytes.Span),
            .. guest.Source.IsEmpty ? [] : SHA256.HashData(guest.Source.Span),
            (byte)DisabledFeatures,
            .. Encoding.UTF8.GetBytes(inputs),
        ]);
    }

    private CompiledModule Build()
    {
        if ((guest.Complete?.Invoke() ?? guest.Module) is not { } source)
        {
            return Compile(guest.Bytes.Span, guest.Shape);
        }

        Validate(source);
        return HasSnapshot ? TakeSnapshot(source) : Compile(source);
    }

    private void Validate(WasmModule source)
    {
        ModuleValidator.Validate(source.Bytes.Span, DisabledFeatures);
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
        Compile(GrowthGuard.Apply(module).Span, module.Shape);

    private CompiledModule Compile(ReadOnlySpan<byte> wasm, ModuleShape shape) =>
        IsLarge || Compilations.List() is []
            ? CompiledModule.Compile(Engine, wasm, shape)
            : CompiledModule.CompileSerially(Engine, wasm, shape);

    private CompiledModule TakeSnapshot(WasmModule source)
    {
        var (initialized, state) = Initialize(
            new SnapshotPlan(Package.Manifest, source, guest.Binding)
        );
        var module = Compile(initialized);
        module.Metadata = state;
        return module;
    }

    private (WasmModule Module, byte[] State) Initialize(SnapshotPlan plan)
    {
        var probe = new SnapshotProbe(plan);
        using var module = Compile(probe.Module);
        using var files = new InitializationFiles(Cache.Folder);
        var app = Link(module, guest.Binding, files.Provide(version));
        try
        {
            // A large guest continues after its caller has left, so that a retry finds it in the cache.
            return new Initialization(plan, probe, app, Engine).Run(
                Logger,
                IsLarge ? default : Cancellation
            );
        }
        finally
        {
            app.Free();
        }
    }

    private LoadedWasmApp Link(CompiledModule module, ModuleBinding bound, AppVersion source)
    {
        Engine.Share();
        try
        {
            return CreateApp(module, bound, source);
        }
        catch
        {
            module.Dispose();
            Engine.Release();
            throw;
        }
    }
}
