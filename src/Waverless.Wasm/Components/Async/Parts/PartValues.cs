using Waverless.Wasm.Components.Canonical;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Components.Async;

/// <summary>The canonical options of a function, with the exports of the fused module.</summary>
/// <param name="Part">Index of the part that contains the definition.</param>
/// <param name="Memory">Null if the definition names none.</param>
/// <param name="Realloc">Null if the definition names none.</param>
/// <param name="IsAsync">Whether the function has the asynchronous form.</param>
internal sealed record PartOptions(
    int Part,
    FusedExport? Memory = null,
    FusedExport? Realloc = null,
    bool IsAsync = false
);

/// <summary>A function of a part that the host or another part calls.</summary>
internal sealed record PartExport(PartOptions Options, WitSignature Signature, FusedExport Core)
{
    /// <summary>Null if the core function returns the result itself.</summary>
    internal FusedExport? Callback { get; init; }

    internal FusedExport? PostReturn { get; init; }
}

/// <summary>Moves the values of one call in and out of a part.</summary>
/// <param name="part">The part.</param>
/// <param name="options">The part's memory and allocator.</param>
/// <param name="isLasting">Whether lifted values are copies, which stay valid.</param>
internal sealed class PartValues(Part part, PartOptions options, bool isLasting = false)
    : IValueScope
{
    public ValueArena Values { get; } =
        isLasting ? new(isLasting) { Account = part.Run.Guest.Account } : part.Run.Values;

    public GuestMemory Memory =>
        options.Memory is { } memory ? part.Store.MemoryOf(memory) : default;

    internal Part Part => part;

    internal PartOptions Options => options;

    /// <summary>The call for whose duration lifted handles are lent. Null if the values have none.</summary>
    internal Subtask? Lender { get; init; }

    /// <summary>The task that must drop lowered borrows. Null if the values have none.</summary>
    internal GuestTask? Borrower { get; init; }

    internal Lowerer Lowerer => new(this, Memory, options.Realloc);

    public ReadOnlySpan<byte> Slice(uint offset, int length) => Memory.Slice(offset, (uint)length);

    public WitValue LiftHandle(WitType type, uint handle)
    {
        if (type.Kind is WitKind.Stream or WitKind.Future)
        {
            var channel = part.GetEnd(type, isWritable: false, handle).Release();
            part.Handles.Move(Waitable.HandleType, handle);
            return WitValue.Own(channel);
        }

        var resource = (ResourceHandle)part.Handles.Get(type.Resource!, handle);
        if (type.Kind == WitKind.Borrow)
        {
            Lender!.Lend(resource);
        }
        else if (resource is { Lends: 0, Borrower: null })
        {
            part.Handles.Move(type.Resource!, handle);
        }
        else
        {
            throw new AbiException($"handle {handle} is both borrowed and given away");
        }

        return WitValue.Own(resource.Value);
    }

    public uint LowerHandle(WitType type, object value)
    {
        switch (type.Kind)
        {
            case WitKind.Stream or WitKind.Future:
                return part.Add(new ChannelEnd((Channel)value, type, isWritable: false));
            case WitKind.Own:
                return part.Handles.Add(type.Resource!, new ResourceHandle(value));
            case var _ when (type.Resource as DefinedResource)?.Part == part.Index:
                return (uint)value;
            default:
                Borrower!.Borrows++;
                return part.Handles.Add(type.Resource!, new ResourceHandle(value, Borrower));
        }
    }

    public void CallWithoutImports(FusedExport export, Span<RawValue> slots) =>
        part.CallWithoutImports(
            null,
            export ?? throw new AbiException("the function has no 'realloc'"),
            slots
        );

    internal void Check(uint address, WitType type, uint count) =>
        Lifter.Check(Memory, address, (long)count * type.Size, type.Alignment);

    internal WitValue Lift(WitType type, ReadOnlySpan<RawValue> slots, int flatMax)
    {
        Values.Reset();
        var value = new Lifter(this, Memory).Lift(type, slots, flatMax);
        part.Handles.EndLift();
        return value;
    }

    /// <summary>Reads values of a stream or future as a list.</summary>
    internal WitValue LiftList(WitType type, uint address, uint count)
    {
        Values.Reset();
        var list = new Lifter(this, Memory).LoadList(type, address, count);
        part.Handles.EndLift();
        return list;
    }
}
