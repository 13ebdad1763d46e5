using Waverless.Runtime;
using Waverless.Wasm.Loading;
using Waverless.Wasm.Original;
using Waverless.Wasm.Settings;

namespace Waverless.Wasm.Instances;

/// <summary>What host functions know about the app of an invocation. Thread-safe.</summary>
internal abstract class GuestApp(string name, TimeProvider time)
{
    public abstract AppTraits Traits { get; }

    internal abstract GuestAbi Abi { get; }

    /// <summary>Null if the artifact is a core module without the canonical ABI.</summary>
    internal abstract GuestComponent? Component { get; }

    /// <summary>Ticks that keep the monotonic clock ahead of the times in a snapshot.</summary>
    internal abstract long ClockOffsetTicks { get; }

    internal FilesFolder? Files { get; private protected init; }

    internal int StackBytesMax { get; private protected init; }

    /// <inheritdoc cref="WasmFunctionRuntime.Services"/>
    internal IServiceProvider? Services { get; init; }

    /// <summary>Room for temporary files, which the apps of a host share.</summary>
    internal ByteBudget TempSpace { get; init; } = new(0);

    internal AppSettings Settings =>
        field
        ?? Interlocked.CompareExchange(ref field, new(name, Services, Traits.Secrets), null)
        ?? field;

    internal TimeProvider Time => time;
}

/// <summary>What host functions know about a component.</summary>
internal abstract class GuestComponent
{
    /// <summary>Whether the component expects Spin's request headers.</summary>
    internal bool IsForSpin { get; init; }

    /// <summary>Whether the artifact is a core module.</summary>
    internal bool IsUnwrapped { get; init; }

    /// <summary>Whether Wasmtime's component API runs the component.</summary>
    internal virtual bool UsesApi => false;
}
