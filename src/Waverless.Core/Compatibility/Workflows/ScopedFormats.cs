using Waverless.Events;
using Waverless.Invocations;
using Waverless.Workflows;

namespace Waverless.Compatibility;

/// <summary>Finds the events for which nodes before 1.2.0 ignore <c>CarryScoped</c>.</summary>
internal sealed class ScopedFormats : IFormatRule
{
    public string? FindInEvent(EventRecord record, FormatLevel level) =>
        record.Context.Baggage.Scoped is null ? null
        : record is { Timing: DebounceTiming, Kind: EventKind.Message }
            ? "CarryScoped() with debounce"
        : WorkflowInput.Of(record) is { IsStart: true } ? "CarryScoped() with a workflow"
        : null;
}
