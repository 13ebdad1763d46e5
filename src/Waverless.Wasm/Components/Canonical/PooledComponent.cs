using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using Waverless.Invocations;
using Waverless.Wasm.Components.Fusing;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Components.Parsing;
using Waverless.Wasm.Host;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Modules;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Components.Canonical;

/// <summary>A component that runs as one pre-linked module, whose canonical ABI the node serves.</summary>
internal sealed unsafe class PooledComponent : LoadedComponent
{
    private const string NoAllocator = "it exports no 'cabi_realloc'";

    private readonly List<(ModuleImport Import, object Target)> _imports;
    private readonly List<CanonicalFunction> _entries;

    /// <param name="plan">The checked component.</param>
    /// <param name="isOutline">Whether the module has only its declarations.</param>
    /// <param name="module">The core module that replaces the component.</param>
    /// <exception cref="NotFusableException">The component needs the component API.</exception>
    internal PooledComponent(ComponentPlan plan, bool isOutline, out ReadOnlyMemory<byte> module)
        : base(plan)
    {
        var fuser = new ModuleFuser(plan.Graph, isOutline);
        _imports = fuser.Imports.ConvertAll(fused =>
        {
            var signature = FunctionSignature.Parse(fused.Signature);
            var import = new ModuleImport(
                ModuleFuser.ImportModule,
                fused.Name,
                ExternTypeKind.Function,
                signature
            );
            return (import, BindImport(fuser, import, fused.Source));
        });
        _entries = plan.Entries.ConvertAll(entry => BindExport(fuser, entry));
        module = fuser.Finish();
    }

    /// <exception cref="NotFusableException">The module does not follow the canonical ABI.</exception>
    internal PooledComponent(ComponentPlan plan, UnwrappedModule module)
        : base(plan)
    {
        var exports = new CoreExports(module.Shape);
        _imports = module.Imports.ConvertAll(one =>
            (one.Import, BindImport(exports, one.Import, one.Source))
        );
        _entries = plan.Entries.ConvertAll(entry => BindExport(exports, entry));
        IsUnwrapped = true;
    }

    internal override HostLinker CreateLinker(nint engine)
    {
        var linker = HostLinker.Create(engine);
        foreach (var (import, target) in _imports)
        {
            linker.Define(
                (import.Module, import.Name, import.Signature!),
                &Call,
                CallbackState.Keep(target),
                &CallbackState.Free
            );
        }

        return linker;
    }

    protected override InvocationResult? Run(
        GuestContext guest,
        in GuestInstance instance,
        int entry,
        out NativeFailure failure
    )
    {
        var running = PooledInstance.Enter(guest, instance.Context, caller: 0);
        running.Select(instance, _entries[entry]);
        var result = Plan.Entries[entry].Entry.Run(guest, running);
        return running.TryFinish(out failure) ? result : null;
    }

    private static object BindImport(ICoreExports exports, ModuleImport import, object source)
    {
        if (source is ResourceFunction resource)
        {
            FusedPart.Require(resource.Resource.Host is not null, "it defines resources");
            FusedPart.Require(resource.Operation == ResourceOperation.Drop);
            Expect("i:");
            return resource.Resource.Host!;
        }

        var (target, options) = (LoweredFunction)source;
        if (target is not ImportedFunction { Host: { } function } imported)
        {
            return target;
        }

        var (parameters, result) = Flatten(function.Signature);
        Expect(result.Length > 1 ? $"{parameters}i:" : $"{parameters}:{result}");
        FusedPart.Require(
            options.Realloc is not null || imported.Signature.Result?.HasPointers != true,
            NoAllocator
        );
        FusedPart.Require(options.PostReturn is null);
        return Bind(exports, function, imported.Signature, options);

        void Expect(string signature)
        {
            var expected = FunctionSignature.Parse(signature);
            if (!expected.Equals(import.Signature))
            {
                throw new NotFusableException($"its import {import} is not {expected}");
            }
        }
    }

    private static CanonicalFunction BindExport(ICoreExports exports, BoundEntry entry)
    {
        var (core, options, signature) = entry.Lifted;
        var (parameters, result) = Flatten(entry.Function.Signature);
        result = result.Length > 1 ? "i" : result;
        FusedPart.Require(
            options.Realloc is not null || !HasParametersInMemory(entry.Function, signature),
            NoAllocator
        );
        return Bind(exports, entry.Function, signature, options) with
        {
            Export = exports.Export(core, $"{parameters}:{result}"),
            PostReturn = exports.Export(options.PostReturn, $"{result}:"),
        };
    }

    private static CanonicalFunction Bind(
        ICoreExports exports,
        WitFunction function,
        GuestSignature signature,
        CanonicalOptions options
    )
    {
        var hasMemory =
            HasParametersInMemory(function, signature)
            || function.Signature.Result?.Flat.Length > 1;
        FusedPart.Require(options.IsUtf8, "its strings are not UTF-8");
        FusedPart.Require(
            !hasMemory || exports.IsMemory(options.Memory),
            "it exports no 32-bit memory"
        );
        return new CanonicalFunction(
            function,
            hasMemory,
            exports.Export(options.Realloc, "iiii:i")
        );
    }

    private static bool HasParametersInMemory(WitFunction function, GuestSignature signature) =>
        signature.Parameters.HasPointers
        || function.Signature.Parameters.Flat.Length > WitType.FlatMax;

    private static (string Parameters, string Result) Flatten(WitSignature signature) =>
        (
            signature.Parameters.Flat is { Length: <= WitType.FlatMax } flat ? flat : "i",
            signature.Result?.Flat ?? ""
        );

    [UnmanagedCallersOnly]
    [SuppressMessage("Design", "CA1031", Justification = "Exceptions must not reach native code.")]
    private static nint Call(nint state, nint caller, RawValue* values, nuint count)
    {
        GuestContext? guest = null;
        var target = CallbackState.TargetOf(state);
        try
        {
            var context = InstanceNative.CallerContext(caller);
            guest = GuestContext.From(StoreNative.State(context));
            guest.EnterHost(caller, context);
            var instance = PooledInstance.Enter(guest, context, caller);
            switch (target)
            {
                case CanonicalFunction function:
                    guest
                        .States.Find<Snapshots.InitializationCalls>()
                        ?.Observe(guest, function.Function.ToString(), []);
                    instance.CallHost(function, new Span<RawValue>(values, (int)count));
                    return 0;
                case ImportedFunction unserved:
                    throw HostImport.Unserved(unserved);
                case LiftedFunction:
                    // The function belongs to a stub.
                    return TrapNative.NewCode(TrapCode.UnreachableCodeReached);
                default:
                    instance.Handles.Drop(guest, (WitResource)target, (uint)values->I32);
                    return 0;
            }
        }
        catch (NativeWasmException e) when (e.Failure.Code != TrapCode.None)
        {
            // The guest's allocator trapped, which usually means that its memory is full.
            return TrapNative.NewCode(e.Failure.Code);
        }
        catch (Exception e)
        {
            HostImport.RecordFailure(guest, target, e);
            return HostEntry.NewTrap();
        }
    }
}
