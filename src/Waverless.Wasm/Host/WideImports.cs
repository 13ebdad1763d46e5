using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using Waverless.Invocations;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Modules;
using Waverless.Wasm.Native;
using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Host;

/// <summary>Lets a module with 64-bit memory pass addresses and lengths to host functions as i64.</summary>
/// <remarks>
/// WASI is excluded, because its structures in memory are defined for 32-bit addresses only.
/// </remarks>
internal static unsafe class WideImports
{
    /// <summary>Returns whether a module can use a signature where the host expects another.</summary>
    internal static bool Fits(
        ModuleShape shape,
        FunctionSignature? used,
        FunctionSignature expected
    ) =>
        expected.Equals(used)
        || (
            shape.Is64Bit
            && used is not null
            && Fits(used.Parameters, expected.Parameters)
            && Fits(used.Results, expected.Results)
        );

    internal static bool Fits(ModuleShape shape, ModuleImport import, HostFunction function) =>
        import.Module == WasiFunctions.Module
            ? function.Signature.Equals(import.Signature)
            : Fits(shape, import.Signature, function.Signature);

    /// <summary>Creates a linker for the checked imports of one module.</summary>
    internal static HostLinker CreateLinker(nint engine, ModuleShape shape)
    {
        var linker = HostLinker.CreateEmpty(engine);
        foreach (var import in shape.Imports.DistinctBy(import => (import.Module, import.Name)))
        {
            var function = HostFunctions.All[HostFunctions.Find(import.Module, import.Name)!.Value];
            var target = CallbackState.Keep(new Target(function, import.Signature!));
            linker.Define(
                (import.Module, import.Name, import.Signature!),
                &Call,
                target,
                &CallbackState.Free
            );
        }

        return linker;
    }

    private static bool Fits(
        IReadOnlyList<WasmValueKind> used,
        IReadOnlyList<WasmValueKind> expected
    ) =>
        used.Count == expected.Count
        && used.Zip(expected)
            .All(pair =>
                pair.First == pair.Second || pair is (WasmValueKind.I64, WasmValueKind.I32)
            );

    [UnmanagedCallersOnly]
    [SuppressMessage("Design", "CA1031", Justification = "Exceptions must not reach native code.")]
    private static nint Call(nint state, nint caller, RawValue* values, nuint count)
    {
        GuestContext? guest = null;
        try
        {
            var context = InstanceNative.CallerContext(caller);
            guest = GuestContext.From(StoreNative.State(context));
            guest.EnterHost(caller, context);
            return ((Target)CallbackState.TargetOf(state)).Run(guest, new(values, (int)count));
        }
        catch (Exception e)
        {
            HostEntry.RecordFailure(guest, e);
            return HostEntry.NewTrap();
        }
    }

    private sealed record Target(HostFunction Function, FunctionSignature Used)
    {
        internal nint Run(GuestContext guest, Span<RawValue> values)
        {
            for (var index = 0; index < Used.Parameters.Length; index++)
            {
                if (
                    Used.Parameters[index] != Function.Signature.Parameters[index]
                    && values[index].I64 is < int.MinValue or > uint.MaxValue
                )
                {
                    throw new GuestFaultException(
                        InvocationStatus.Trapped,
                        $"{Function.Name}: argument {index + 1} is {values[index].I64}; "
                            + "expected less than 4 GiB."
                    );
                }
            }

            var trap = Function.Run(guest, values);
            if (Used.Results is [var result] && result != Function.Signature.Results[0])
            {
                values[0].I64 = values[0].I32;
            }

            return trap;
        }
    }
}
