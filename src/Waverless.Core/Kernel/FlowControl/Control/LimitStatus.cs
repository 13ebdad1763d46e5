namespace Waverless.Flow;

/// <summary>The values and the use of a named limit.</summary>
/// <param name="Name">Name of the limit.</param>
/// <param name="Settings">The values in effect.</param>
/// <param name="Declared">The declared values. Null if the declaration has been removed.</param>
/// <param name="IsChanged">Whether changed values replace the declared ones.</param>
/// <param name="Running">Slots in use.</param>
/// <param name="WaitsFor">The reason why no run can start. Null if there is none.</param>
public sealed record LimitStatus(
    string Name,
    LimitSettings Settings,
    LimitSettings? Declared,
    bool IsChanged,
    int Running,
    FlowWait? WaitsFor
);
