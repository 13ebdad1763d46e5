using Waverless.Wasm.Components.Async;
using Waverless.Wasm.Engine;
using Waverless.Wasm.Modules;

namespace Waverless.Wasm.Loading;

/// <summary>The module of an asynchronous component, in the pool and outside it. Thread-safe.</summary>
internal sealed class SteppedModule(
    WasmEngine engine,
    CompiledModule compiled,
    PrelinkedModule pooled,
    AsyncComponent component
) : IDisposable
{
    private readonly Lock _linking = new();
    private PrelinkedModule? _unpooled;

    internal AsyncComponent Component => component;

    internal EpochTicker Ticker => engine.Ticker;

    /// <summary>Chooses where an invocation runs. The caller must call <see cref="Remove"/>.</summary>
    /// <returns>Whether the invocation runs in the pool.</returns>
    internal bool Place() => engine.WaitingSlots.Place(component.MemoryCount);

    internal PrelinkedModule Get(bool isPooled)
    {
        if (isPooled || !engine.Plan.IsPooled)
        {
            return pooled;
        }

        lock (_linking)
        {
            return _unpooled ??= LinkUnpooled();
        }
    }

    internal void Remove(bool isPooled) =>
        engine.WaitingSlots.Remove(component.MemoryCount, isPooled);

    public void Dispose() => _unpooled?.Dispose();

    private PrelinkedModule LinkUnpooled()
    {
        // The linked module keeps its own reference to the code.
        using var copy = compiled.CopyTo(engine.Overflow);
        using var linker = component.CreateLinker(engine.Overflow);
        return PrelinkedModule.Link(engine.Overflow, copy, linker, mayHaveSpares: false);
    }
}
