using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using Waverless.Wasm.Host;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Components.Async;

/// <summary>Implements a core function for the part that calls it.</summary>
internal delegate Outcome PartCall(Part part, ReadOnlySpan<RawValue> slots);

/// <summary>A function that the fused module of an asynchronous component imports.</summary>
/// <param name="Name">Name for messages.</param>
/// <param name="Part">Index of the part that defines the function.</param>
/// <param name="Signature">Core signature, such as <c>ii:i</c>. Null if any is accepted.</param>
/// <param name="Call">The implementation.</param>
internal sealed unsafe record PartImport(string Name, int Part, string? Signature, PartCall Call)
{
    /// <summary>Whether an allocator or a post-return function may call the function.</summary>
    internal bool StaysInPart { get; init; }

    internal static void SetResult(Span<RawValue> slots, long result)
    {
        if (!slots.IsEmpty)
        {
            slots[0].I64 = result;
        }
    }

    [UnmanagedCallersOnly]
    [SuppressMessage("Design", "CA1031", Justification = "Exceptions must not reach native code.")]
    internal static nint OnCall(nint state, nint caller, RawValue* values, nuint count)
    {
        ComponentRun? run = null;
        var import = (PartImport)CallbackState.TargetOf(state);
        try
        {
            if (SideThread.Current is { } side)
            {
                return side.Forward(import, values, (int)count) ? 0 : HostEntry.NewTrap();
            }

            var guest = GuestContext.From(StoreNative.State(InstanceNative.CallerContext(caller)));
            run = guest.States.Get<ComponentRun>();
            var slots = new Span<RawValue>(values, (int)count);
            var (result, suspension) = run.Serve(import, slots);
            SetResult(slots, suspension is null ? result : run.Current!.Task!.Block(suspension));
            return 0;
        }
        catch (Exception e)
        {
            run?.Fail(e is AbiException abi ? abi.In(import.Name) : e);
            return HostEntry.NewTrap();
        }
    }
}
