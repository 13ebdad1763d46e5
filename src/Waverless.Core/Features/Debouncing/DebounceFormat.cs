using Waverless.Events;
using Waverless.Invocations;

namespace Waverless.Debouncing;

/// <summary>Keeps debounced events from nodes that would never release them.</summary>
internal sealed class DebounceFormat : IFormatRule
{
    public string? FindInEvent(EventRecord record, FormatLevel level) =>
        record.Timing is DebounceTiming && level < FormatLevel.Carried ? "debounce" : null;
}
