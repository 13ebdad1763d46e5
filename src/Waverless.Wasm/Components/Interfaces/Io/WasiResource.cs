using Waverless.Invocations;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Interfaces.Io;

/// <summary>A resource whose memory counts toward <see cref="IoState.HeldBytesMax"/>.</summary>
internal abstract class WasiResource : IDisposable
{
    private IoState? _state;
    private long _generation;

    protected long HeldBytes { get; private set; }

    /// <summary>Creates the exception for a call that breaks a rule of its interface.</summary>
    internal static GuestFaultException Trap(string message) =>
        new(InvocationStatus.Trapped, message);

    public virtual void Dispose()
    {
        if (_state?.Generation == _generation)
        {
            _state.Hold(-HeldBytes);
        }

        HeldBytes = 0;
    }

    /// <summary>Adds to the held bytes. A negative number releases bytes.</summary>
    protected void Hold(GuestContext guest, long bytes)
    {
        _state ??= IoState.Of(guest);
        _generation = _state.Generation;
        _state.Hold(bytes);
        HeldBytes += bytes;
    }
}
