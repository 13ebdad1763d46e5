using Waverless.Wasm.Loading;
using Waverless.Wasm.Modules;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Instances;

/// <summary>
/// An instance that a guest context has restored to its initial state, for the next call of the same module.
/// </summary>
/// <remarks>A context keeps one only after two calls of a module in a row.</remarks>
internal sealed class SpareInstance
{
    private static readonly byte[] ResetName = InstanceLimits.NameOf(GlobalReset.Export);

    private GuestInstance _instance;
    private (PrelinkedModule? Module, long MemoryBytesMax, bool IsCounted) _last;
    private bool _isRepeated;
    private ExternHandle _reset;

    internal bool IsPresent => _instance.Store != 0;

    /// <summary>Moves the spare instance to the caller if it equals the one that the call needs.</summary>
    internal bool TryTake(
        PrelinkedModule module,
        long memoryBytesMax,
        GuestContext guest,
        ref GuestInstance instance
    )
    {
        var wanted = (module, memoryBytesMax, guest.InstanceMemory.IsCounted);
        (_isRepeated, _last) = (_last == wanted, wanted);
        if (!_isRepeated || !IsPresent)
        {
            return false;
        }

        (instance, _instance) = (_instance, default);
        StoreNative.SetEpochDeadline(instance.Context, 1);
        instance.Bind(guest);
        return true;
    }

    /// <summary>Prepares to keep a new instance. None of the guest's code may have run.</summary>
    internal void OnCreated(in GuestInstance instance)
    {
        if (_isRepeated && _last.Module!.MayHaveSpares && instance.Find(ResetName, out _reset))
        {
            _last.Module.InitialMemory ??= new(instance.Memory);
        }
    }

    /// <summary>Restores and keeps the instance of a completed call, unless its memory has grown.</summary>
    internal void Keep(ref GuestInstance instance)
    {
        if (
            _reset.Function.StoreId == 0
            || _last.Module!.InitialMemory is not { } initial
            || instance.MemoryLength != initial.Length
        )
        {
            return;
        }

        // The call has ended, so its deadline must not be checked again.
        StoreNative.SetEpochDeadline(instance.Context, uint.MaxValue);
        if (instance.Call(_reset, 0, default, out _))
        {
            initial.CopyTo(instance.Memory);
            (_instance, instance) = (instance, default);
        }
    }

    /// <summary>Frees the spare instance, and keeps none before the next <see cref="OnCreated"/>.</summary>
    internal void Close()
    {
        _instance.Close();
        _reset = default;
    }
}
