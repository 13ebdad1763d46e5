namespace Waverless.Apps;

/// <summary>An edge of the graph: one function can start another by changing a key.</summary>
/// <param name="From">Function that changes the key.</param>
/// <param name="Change">Pattern of the keys that this function may change.</param>
/// <param name="To">Function that is started.</param>
/// <param name="Trigger">Key pattern of the trigger.</param>
/// <param name="Kind">Kind of change that starts the function.</param>
internal sealed record GraphEdge(
    FunctionAddress From,
    KeyPattern Change,
    FunctionAddress To,
    KeyPattern Trigger,
    KeyTriggerKind Kind
);
