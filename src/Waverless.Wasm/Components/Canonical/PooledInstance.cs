using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Components.Canonical;

/// <summary>A function or memory that the fused module exports.</summary>
/// <param name="Index">Number of the export, without gaps.</param>
/// <param name="Name">Name of the export in UTF-8.</param>
internal sealed record FusedExport(int Index, byte[] Name);

/// <summary>A function with the canonical options of its <c>canon lift</c> or <c>canon lower</c>.</summary>
internal sealed record CanonicalFunction(WitFunction Function, bool HasMemory, FusedExport? Realloc)
{
    internal FusedExport? Export { get; init; }

    internal FusedExport? PostReturn { get; init; }

    public override string ToString() => Function.ToString();
}

/// <summary>Makes the calls between the host and an instance of a fused module.</summary>
internal sealed unsafe class PooledInstance : IGuestState, IValueScope, IComponentExport
{
    private GuestContext? _guest;
    private FunctionHandle[] _exports = new FunctionHandle[4];
    private GuestInstance _instance;
    private nint _context;
    private nint _caller;
    private bool _areImportsBlocked;
    private CanonicalFunction? _entry;
    private RawValue? _unreleased;
    private NativeFailure _failure;

    public ValueArena Values { get; } = new();

    internal HandleTable Handles { get; private set; } = null!;

    public GuestMemory Memory => _guest!.Memory;

    /// <summary>Returns the instance at the beginning of a host call.</summary>
    internal static PooledInstance Enter(GuestContext guest, nint context, nint caller)
    {
        var instance = guest.States.Get<PooledInstance>();
        if (instance._guest is null)
        {
            (instance._guest, instance.Handles) = (guest, guest.States.Get<HandleTable>());
        }

        (instance._context, instance._caller) = (context, caller);
        return instance._areImportsBlocked
            ? throw new AbiException("the component called the host from realloc or post-return")
            : instance;
    }

    public ReadOnlySpan<byte> Slice(uint offset, int length) => Memory.Slice(offset, (uint)length);

    public WitValue LiftHandle(WitType type, uint handle) => Handles.Lift(type, handle);

    public uint LowerHandle(WitType type, object value) => Handles.Add(type.Resource!, value);

    internal void CallHost(CanonicalFunction import, Span<RawValue> slots)
    {
        var (parameters, result) = import.Function.Signature;
        var memory = import.HasMemory ? Memory : default;
        var isStored = result is { Flat.Length: > 1 };
        if (isStored)
        {
            Lifter.Check(memory, (uint)slots[^1].I32, result!.Size, result.Alignment);
        }

        Values.Reset();
        var arguments = new Lifter(this, memory).Lift(parameters, slots, WitType.FlatMax);
        Handles.EndLift();
        var value = import.Function.Call!(_guest!, arguments.Items);
        var lowerer = new Lowerer(this, memory, import.Realloc);
        if (isStored)
        {
            lowerer.Store(result!, value, (uint)slots[^1].I32);
        }
        else if (result is not null)
        {
            lowerer.Lower(result, value, slots);
        }
    }

    /// <summary>Sets the function that <see cref="IComponentExport.TryCall"/> calls.</summary>
    internal void Select(in GuestInstance instance, CanonicalFunction entry) =>
        (_instance, _entry) = (instance, entry);

    public bool TryCall(ReadOnlySpan<WitValue> arguments, out WitValue result)
    {
        result = default;
        var entry = _entry!;
        try
        {
            if (!TryFinish(out _))
            {
                return false;
            }

            Span<RawValue> slots = stackalloc RawValue[WitType.FlatMax];
            LowerArguments(entry, arguments, slots);
            if (!TryCall(entry.Export!, slots))
            {
                return false;
            }

            if (entry.Function.Signature.Result is { } type)
            {
                Values.Reset();
                result = new Lifter(this, entry.HasMemory ? Memory : default).Lift(type, slots, 1);
                Handles.EndLift();
            }

            _unreleased = entry.PostReturn is null ? null : slots[0];
            return true;
        }
        catch (AbiException e)
        {
            throw e.In(entry.Function);
        }
        catch (NativeWasmException)
        {
            return false;
        }
    }

    /// <summary>Runs the post-return function of the last call. Returns false if that fails.</summary>
    /// <param name="failure">The last failure of any call.</param>
    internal bool TryFinish(out NativeFailure failure)
    {
        var isFinished = true;
        _caller = 0;
        if (_unreleased is { } result)
        {
            (_unreleased, _areImportsBlocked) = (null, true);
            isFinished = TryCall(_entry!.PostReturn!, new Span<RawValue>(ref result));
            _areImportsBlocked = !isFinished;
        }

        failure = _failure;
        return isFinished;
    }

    public void CallWithoutImports(FusedExport export, Span<RawValue> slots)
    {
        _areImportsBlocked = true;
        _areImportsBlocked = TryCall(export, slots)
            ? false
            : throw new NativeWasmException(_failure);
    }

    public void Attach(GuestAccount account) => Values.Account = account;

    public void Clear()
    {
        Values.Reset();
        Array.Clear(_exports);
        (_guest, _entry, _unreleased, _areImportsBlocked) = (null, null, null, false);
        (_instance, _failure) = (default, default);
    }

    private void LowerArguments(
        CanonicalFunction entry,
        ReadOnlySpan<WitValue> arguments,
        Span<RawValue> slots
    )
    {
        var parameters = entry.Function.Signature.Parameters;
        var tuple = Values.Allocate(arguments.Length, out var items);
        arguments.CopyTo(items);
        new Lowerer(this, default, entry.Realloc).LowerParameters(parameters, tuple, slots);
    }

    private bool TryCall(FusedExport export, Span<RawValue> slots)
    {
        var function = Find(export);
        nint trap = 0;
        fixed (RawValue* values = slots)
        {
            var error = InstanceNative.Call(
                _context,
                &function,
                values,
                (nuint)slots.Length,
                &trap
            );
            if (error == 0 && trap == 0)
            {
                return true;
            }

            _failure = NativeFailure.Take(error, trap);
            return false;
        }
    }

    private FunctionHandle Find(FusedExport export)
    {
        if (export.Index >= _exports.Length)
        {
            Array.Resize(ref _exports, export.Index + 1);
        }

        ref var function = ref _exports[export.Index];
        if (function.StoreId != 0)
        {
            return function;
        }

        ExternHandle found;
        fixed (byte* name = export.Name)
        {
            var length = (nuint)export.Name.Length;
            var isFound =
                _caller == 0
                    ? _instance.Find(export.Name, out found)
                    : InstanceNative.CallerExport(_caller, name, length, &found) == NativeBool.True;
            return function = isFound
                ? found.Function
                : throw new AbiException("an export is missing");
        }
    }
}
