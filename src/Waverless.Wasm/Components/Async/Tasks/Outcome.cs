namespace Waverless.Wasm.Components.Async;

/// <summary>The result of a core function, or the wait that must end first.</summary>
/// <param name="Value">Bits of the core result. Ignored if the function has none.</param>
/// <param name="Suspension">Null if the function has returned.</param>
internal readonly record struct Outcome(long Value, Suspension? Suspension = null)
{
    public static implicit operator Outcome(long value) => new(value);

    public static implicit operator Outcome(Suspension suspension) => new(0, suspension);
}

/// <summary>A wait in an import, during which the guest's stack must be kept.</summary>
/// <param name="IsReady">Whether the wait is over. Null to give other tasks one turn.</param>
/// <param name="Finish">Returns the import's result. Receives whether the task was cancelled.</param>
/// <param name="IsCancellable">Whether a cancellation of the task ends the wait.</param>
internal sealed record Suspension(
    Func<bool>? IsReady,
    Func<bool, long> Finish,
    bool IsCancellable = false
);
